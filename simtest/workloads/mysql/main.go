// Mysql is the workload for MySQL, MariaDB and servers that speak their protocol. The constant about describes it, and
// package transactions has the part that does not depend on the database.
package main

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"flag"
	"fmt"
	"log"
	"strings"

	"github.com/go-sql-driver/mysql"
	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/lockstep-log/lockstep/simtest/workloads/transactions"
)

const about = `This workload runs transactions on the table lockstep, which it creates, and checks them against the promise.
After the faults, every server must catch up, and no acknowledged write may be missing.
In some runs, it also creates, changes and drops tables whose names begin with lockstep_.

A server is HOST, HOST:PORT or a DSN such as user:password@tcp(host:3306)/database. Each connection finds out whether
its server accepts writes, so list the replicas too. They must have read_only set.

InnoDB's REPEATABLE READ loses updates, and so only keeps the promise read-committed. With innodb_snapshot_isolation,
MariaDB's is meant to be snapshot-isolation.
`

var (
	user      = flag.String("user", "root", "the user")
	password  = flag.String("password", "", "the user's password")
	database  = flag.String("database", "lockstep", "the database, which is created if it is missing")
	isolation transactions.Isolation
)

func main() {
	flag.Var(&isolation, "isolation", "the isolation `level` of SQL (default: the one for the promise)")
	w := transactions.ParseFlags(about, expect.Serializable)
	servers := map[string]server{}
	for _, address := range w.Servers {
		s, err := configure(address)
		if err != nil {
			log.Fatalf("%s: %v: %v", address, transactions.ErrSetup, err)
		}
		servers[address] = s
	}
	w.Run(transactions.Driver{Tables: tables, Connect: func(ctx context.Context, address string) (transactions.Conn, bool, error) {
		return servers[address].connect(ctx, w.Promise)
	}})
}

type server struct {
	db       *sql.DB
	database string // quoted
}

// configure parses the address of a server. The flags supply what it leaves out.
func configure(address string) (server, error) {
	if strings.Contains(address, "://") {
		return server{}, errors.New("in place of a URL, write user:password@tcp(host:3306)/database")
	}
	if !strings.Contains(address, "/") {
		address = "tcp(" + transactions.WithPort(address, "3306") + ")/"
	}
	config, err := mysql.ParseDSN(address)
	if err != nil {
		return server{}, err
	}
	name := cmp.Or(config.DBName, *database)
	config.User, config.Passwd, config.DBName = cmp.Or(config.User, *user), cmp.Or(config.Passwd, *password), ""
	config.InterpolateParams = true // one round trip for a statement
	config.Logger = &mysql.NopLogger{}
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return server{}, err
	}
	db := sql.OpenDB(connector)
	db.SetMaxIdleConns(0) // so that closing a connection ends its transaction
	return server{db: db, database: "`" + strings.ReplaceAll(name, "`", "``") + "`"}, nil
}

// conn is one connection. Unlike sql.DB, sql.Conn never reconnects or repeats a request.
type conn struct{ sql *sql.Conn }

// limits makes the server end a connection that the network has dropped in the middle of a transaction. Its locks would
// otherwise block the final read for hours. With the second limit, such connections do not expire one after the other.
const limits = "set session wait_timeout = 10, innodb_lock_wait_timeout = 5"

func (s server) connect(ctx context.Context, promise expect.Level) (_ transactions.Conn, standby bool, err error) {
	one, err := s.db.Conn(ctx)
	if err != nil {
		return nil, false, classify(err)
	}
	c := conn{one}
	var readOnly string
	err = one.QueryRowContext(ctx, "select @@global.read_only").Scan(&readOnly)
	standby = readOnly != "0" && readOnly != "OFF"
	if err == nil {
		if err = c.exec(ctx, limits); number(err) == 1193 { // a compatible server need not know these variables
			err = nil
		}
	}
	if err == nil {
		err = c.exec(ctx, "set session transaction isolation level "+isolation.For(promise, standby))
	}
	if err == nil {
		err = c.exec(ctx, "set autocommit = 1") // for Exec and Query
	}
	if err == nil {
		err = c.use(ctx, s.database, standby)
	}
	if err != nil {
		c.Close()
		return nil, false, err
	}
	return c, standby, nil
}

// use chooses the database. It only creates what is missing, because even a needless CREATE is replicated.
func (c conn) use(ctx context.Context, database string, standby bool) error {
	err := c.exec(ctx, "select 1 from "+database+".lockstep limit 0")
	if n := number(err); !standby && (n == 1049 || n == 1146) { // no such database, no such table
		err = c.exec(ctx, "create database if not exists "+database)
		if err == nil || number(err) == 1044 { // the user may only create tables
			err = c.exec(ctx, "create table if not exists "+database+".lockstep (k varchar(100) primary key, v longtext not null)")
		}
	}
	if err != nil {
		return err
	}
	return c.exec(ctx, "use "+database)
}

func (c conn) Begin(ctx context.Context) error    { return c.exec(ctx, "start transaction") }
func (c conn) Commit(ctx context.Context) error   { return c.exec(ctx, "commit") }
func (c conn) Rollback(ctx context.Context) error { return c.exec(ctx, "rollback") }
func (c conn) Maintain(ctx context.Context) error { return c.Exec(ctx, "flush local logs") }
func (c conn) Close()                             { _ = c.sql.Close() } // the socket is closed in any case

// Do keeps a list in one row, with spaces between its elements.
func (c conn) Do(ctx context.Context, step transactions.Step, found func(...string)) error {
	const upsert = "insert into lockstep values (?, ?) on duplicate key update v = "
	switch step.Kind {
	case transactions.Append:
		return c.exec(ctx, upsert+"concat(v, ' ', ?)", step.Key, step.Value, step.Value)
	case transactions.Put:
		return c.exec(ctx, upsert+"?", step.Key, step.Value, step.Value)
	default:
		var text string
		err := c.sql.QueryRowContext(ctx, "select v from lockstep where k = ?", step.Key).Scan(&text)
		switch {
		case errors.Is(err, sql.ErrNoRows):
			found()
		case err != nil:
			return classify(err)
		default:
			found(strings.Split(text, " ")...)
		}
		return nil
	}
}

func (c conn) exec(ctx context.Context, statement string, args ...any) error {
	_, err := c.sql.ExecContext(ctx, statement, args...)
	return classify(err)
}

// classify marks the errors whose meaning is certain. After any other, such as a shutdown, a commit may have happened.
func classify(err error) error {
	switch number(err) {
	case 1020, 1213: // the row has changed since the snapshot, a deadlock
		return fmt.Errorf("%w: %w", transactions.ErrAborted, err)
	case 1044, 1045, 1130, 1142, 1698: // access is denied
		return fmt.Errorf("%w: %w", transactions.ErrSetup, err)
	default:
		return err
	}
}

// number returns the number of the server's error, or 0.
func number(err error) uint16 {
	if refusal, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return refusal.Number
	}
	return 0
}
