package transactions

import (
	"context"
	"errors"
)

// Driver is what a workload knows about its kind of database.
type Driver struct {
	// Connect opens a connection, and finds out whether the server is a standby. If it is not, Connect creates what is
	// missing there, such as a table.
	Connect func(ctx context.Context, server string) (conn Conn, standby bool, err error)

	// Discover, if not nil, asks one of the addresses in -servers for the real servers.
	Discover func(ctx context.Context, address string) (primary string, standbys []string, err error)

	// Batches says that Do only collects the steps, and that Commit sends them.
	Batches bool

	// Tables has the kinds of tables that the workload creates, changes and drops beside its transactions.
	Tables []TableKind
}

// Conn is one connection. It must neither reconnect nor repeat a request. After an error other than ErrAborted, it is
// closed.
type Conn interface {
	Begin(ctx context.Context) error

	// Do carries out a step. If that reads, it calls found with the elements of the list or the value of the register,
	// or with nothing if the key is missing.
	Do(ctx context.Context, step Step, found func(values ...string)) error

	Commit(ctx context.Context) error
	Rollback(ctx context.Context) error

	// Exec and Query run a statement of a TableKind, outside of a transaction.
	Exec(ctx context.Context, statement string) error
	Query(ctx context.Context, statement string) (values []string, err error)

	// Maintain does what an operator might do at any time, such as a checkpoint.
	Maintain(ctx context.Context) error

	Close()
}

// A Driver and its connections wrap these errors.
var (
	// ErrAborted means that the server has refused the transaction, which therefore never commits.
	ErrAborted = errors.New("aborted")

	// ErrRefused is like ErrAborted, but the connection is closed, because another server may have taken over.
	ErrRefused = errors.New("refused")

	// ErrUnsupported means that the server does not offer a statement, or not to this user.
	ErrUnsupported = errors.New("skipped")

	// ErrNoTable means that the table of a statement does not exist.
	ErrNoTable = errors.New("no such table")

	// ErrSetup means that no later attempt will succeed, as with a wrong password.
	ErrSetup = errors.New("check the workload's servers and args")
)
