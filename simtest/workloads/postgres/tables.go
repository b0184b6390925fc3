package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/lockstep-log/lockstep/simtest/workloads/transactions"
)

// tables has no statement that waits for the transactions on other tables, as CREATE INDEX CONCURRENTLY does. One whose
// connection the network has dropped would block the final read.
var tables = []transactions.TableKind{{
	Create: "create table {table} (v text not null, n int default 0)",
	Insert: "insert into {table} (v) values ('{value}')",
	Select: "select v from {table}",
	Rename: "alter table {table} rename to {new}",
	Drop:   "drop table {table}",
	Changes: []string{
		"update {table} set n = n + 1",
		"alter table {table} add column {new} int default 1",
		"create index {new} on {table} (n)",
		"reindex table {table}",
		"vacuum full {table}",
		"vacuum freeze {table}",
		"analyze {table}",
		"checkpoint",
	},
	Clears: []string{"truncate {table}", "delete from {table}"},
}}

func (c *conn) Exec(ctx context.Context, statement string) error {
	_, err := c.pg.Exec(ctx, statement)
	return classifyStatement(err)
}

func (c *conn) Query(ctx context.Context, statement string) ([]string, error) {
	rows, _ := c.pg.Query(ctx, statement, pgx.QueryExecModeExec) // CollectRows returns the error.
	values, err := pgx.CollectRows(rows, pgx.RowTo[string])
	return values, classifyStatement(err)
}

func classifyStatement(err error) error {
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	switch {
	case !ok:
		return err
	case refusal.Code == "42P01":
		return fmt.Errorf("%w: %w", transactions.ErrNoTable, err)
	case strings.HasPrefix(refusal.Code, "42"), refusal.Code == "0A000", refusal.Code == "55000": // syntax or privileges, a feature, a prerequisite
		return fmt.Errorf("%w: %w", transactions.ErrUnsupported, err)
	}
	return err
}
