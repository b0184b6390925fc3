package main

import (
	"context"
	"fmt"

	"github.com/lockstep-log/lockstep/simtest/workloads/transactions"
)

var tables = []transactions.TableKind{{
	Create: "create table {table} (id bigint auto_increment primary key, v text not null, n int default 0)",
	Insert: "insert into {table} (v) values ('{value}')",
	Select: "select v from {table}",
	Rename: "rename table {table} to {new}",
	Drop:   "drop table {table}",
	Changes: []string{
		"update {table} set n = n + 1",
		"alter table {table} add column {new} int default 1",
		"create index {new} on {table} (n)",
		"optimize table {table}",
		"analyze table {table}",
		"flush local tables {table}",
		"flush local logs",
	},
	Clears: []string{"truncate table {table}", "delete from {table}"},
}}

func (c conn) Exec(ctx context.Context, statement string) error {
	_, err := c.sql.ExecContext(ctx, statement)
	return classifyStatement(err)
}

func (c conn) Query(ctx context.Context, statement string) (values []string, err error) {
	rows, err := c.sql.QueryContext(ctx, statement)
	if err != nil {
		return nil, classifyStatement(err)
	}
	defer func() { _ = rows.Close() }() // Err returns what matters.
	for rows.Next() {
		var value string
		if err := rows.Scan(&value); err != nil {
			return nil, err
		}
		values = append(values, value)
	}
	return values, rows.Err()
}

func classifyStatement(err error) error {
	switch number(err) {
	case 1146, 1932: // The server does not know the table, or its engine does not.
		return fmt.Errorf("%w: %w", transactions.ErrNoTable, err)
	case 1044, 1142, 1227, 1064, 1105, 1178, 1235, 8200: // privileges, syntax, and features that a compatible server lacks
		return fmt.Errorf("%w: %w", transactions.ErrUnsupported, err)
	default:
		return err
	}
}
