// Postgres is the workload for PostgreSQL and for servers that speak its protocol. The constant about describes it, and
// package transactions has the part that does not depend on the database.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"net/url"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/lockstep-log/lockstep/simtest/workloads/transactions"
)

const about = `This workload runs transactions on the table lockstep, which it creates, and checks them against the promise.
After the faults, every server must catch up, and no acknowledged write may be missing.
In some runs, it also creates, changes and drops tables whose names begin with lockstep_.

A server is HOST or HOST:PORT, without TLS, or a URL such as postgres://user:password@host/database. Each connection
finds out whether its server accepts writes, so list the standbys too.

PostgreSQL's REPEATABLE READ is snapshot-isolation. It allows write skew, which the promise repeatable-read forbids.
`

var (
	user      = flag.String("user", "postgres", "the user")
	password  = flag.String("password", "", "the user's password")
	database  = flag.String("database", "postgres", "the database, which must exist")
	isolation transactions.Isolation
)

func main() {
	flag.Var(&isolation, "isolation", "the isolation `level` of SQL (default: the one for the promise)")
	w := transactions.ParseFlags(about, expect.Serializable)
	configs := map[string]*pgx.ConnConfig{}
	for _, server := range w.Servers {
		config, err := configure(server)
		if err != nil {
			log.Fatalf("%v: %v", transactions.ErrSetup, err)
		}
		configs[server] = config
	}
	w.Run(transactions.Driver{Tables: tables, Connect: func(ctx context.Context, server string) (transactions.Conn, bool, error) {
		return connect(ctx, configs[server], w.Promise)
	}})
}

// configure parses the address of a server. The flags supply what it leaves out.
func configure(server string) (*pgx.ConnConfig, error) {
	if !strings.Contains(server, "://") {
		server = "postgres://" + server + "?sslmode=disable" // otherwise each connection takes two attempts
	}
	u, err := url.Parse(server)
	if err != nil {
		return nil, err
	}
	if u.User == nil {
		u.User = url.User(*user)
	}
	if _, has := u.User.Password(); !has && *password != "" {
		u.User = url.UserPassword(u.User.Username(), *password)
	}
	if strings.Trim(u.Path, "/") == "" {
		u.Path = "/" + *database
	}
	return pgx.ParseConfig(u.String())
}

// conn is one connection. Unlike a pool, pgx.Conn never reconnects or repeats a request.
type conn struct {
	pg    *pgx.Conn
	begin string
}

func connect(ctx context.Context, config *pgx.ConnConfig, promise expect.Level) (_ transactions.Conn, standby bool, err error) {
	pg, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return nil, false, classify(err)
	}
	c := &conn{pg: pg}
	var readOnly string
	err = pg.QueryRow(ctx, "show transaction_read_only", pgx.QueryExecModeExec).Scan(&readOnly)
	if standby = readOnly == "on"; err == nil && !standby {
		const create = "create table if not exists lockstep (k text primary key, v text not null)"
		if err = c.exec(ctx, create); err != nil && !pg.IsClosed() { // it fails if another client is just as fast
			err = c.exec(ctx, create)
		}
	}
	if err != nil {
		c.Close()
		return nil, false, err
	}
	c.begin = "begin isolation level " + isolation.For(promise, standby)
	return c, standby, nil
}

func (c *conn) Begin(ctx context.Context) error    { return c.exec(ctx, c.begin) }
func (c *conn) Commit(ctx context.Context) error   { return c.exec(ctx, "commit") }
func (c *conn) Rollback(ctx context.Context) error { return c.exec(ctx, "rollback") }

// Do keeps a list in one row, with spaces between its elements.
func (c *conn) Do(ctx context.Context, step transactions.Step, found func(...string)) error {
	const upsert = "insert into lockstep values ($1, $2) on conflict (k) do update set v = "
	switch step.Kind {
	case transactions.Append:
		return c.exec(ctx, upsert+"lockstep.v || ' ' || excluded.v", step.Key, step.Value)
	case transactions.Put:
		return c.exec(ctx, upsert+"excluded.v", step.Key, step.Value)
	default:
		var text string
		err := c.pg.QueryRow(ctx, "select v from lockstep where k = $1", step.Key).Scan(&text)
		switch {
		case errors.Is(err, pgx.ErrNoRows):
			found()
		case err != nil:
			return classify(err)
		default:
			found(strings.Split(text, " ")...)
		}
		return nil
	}
}

func (c *conn) Maintain(ctx context.Context) error {
	return c.Exec(ctx, expect.OneOf("checkpoint", "vacuum lockstep"))
}

func (c *conn) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = c.pg.Close(ctx) // the socket is closed in any case
}

func (c *conn) exec(ctx context.Context, sql string, args ...any) error {
	_, err := c.pg.Exec(ctx, sql, args...)
	return classify(err)
}

// classify marks the errors whose meaning is certain. After any other, such as a shutdown, a commit may have happened.
func classify(err error) error {
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return err
	}
	switch refusal.Code {
	case "40001", "40P01": // a serialization failure, a deadlock
		return fmt.Errorf("%w: %w", transactions.ErrAborted, refusal)
	case "28000", "28P01", "3D000", "42501": // the user, the password, the database, a privilege
		return fmt.Errorf("%w: %w", transactions.ErrSetup, refusal)
	default:
		return refusal
	}
}
