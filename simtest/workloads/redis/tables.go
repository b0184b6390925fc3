package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/lockstep-log/lockstep/simtest/workloads/transactions"
)

// tables has a key of each type, because each is saved and replicated in its own way.
var tables = []transactions.TableKind{
	keyKind("rpush {table} {value}", "lrange {table} 0 -1", "rpoplpush {table} {table}", "ltrim {table} 1 0"),
	keyKind("sadd {table} {value}", "smembers {table}", "sunionstore {table} {table}", "spop {table} 1000000"),
	keyKind("hset {table} {value} 1", "hkeys {table}", "copy {table} {new}", "unlink {table}"),
	keyKind("zadd {table} 1 {value}", "zrange {table} 0 -1", "zunionstore {table} 1 {table} weights 2", "zremrangebyrank {table} 0 -1"),
	keyKind("xadd {table} * v {value}", "xrange {table} - +", "xgroup create {table} {new} 0", "xtrim {table} maxlen 0"),
}

// keyKind sets no expiry, which would let a server with a volatile eviction policy remove the key.
func keyKind(insert, read, change, empty string) transactions.TableKind {
	return transactions.TableKind{
		Insert: insert, Select: read, Rename: "rename {table} {new}", Drop: "del {table}",
		Changes: []string{change, change, "bgsave"}, Clears: []string{empty},
	}
}

func arguments(statement string) (args []any) {
	for word := range strings.FieldsSeq(statement) {
		args = append(args, word)
	}
	return args
}

func (c *conn) Exec(ctx context.Context, statement string) error {
	defer c.watch(ctx)()
	err := c.client.Do(ctx, arguments(statement)...).Err()
	if err == nil && *wait > 0 {
		return c.waitForReplicas(ctx)
	}
	return classifyStatement(err)
}

func (c *conn) Query(ctx context.Context, statement string) (values []string, err error) {
	defer c.watch(ctx)()
	elements, err := c.client.Do(ctx, arguments(statement)...).Slice()
	for _, element := range elements {
		values = append(values, lastString(element))
	}
	return values, classifyStatement(err)
}

// lastString returns a string as it is, and the value of a stream's entry.
func lastString(element any) string {
	if parts, _ := element.([]any); len(parts) > 0 {
		return lastString(parts[len(parts)-1])
	}
	return fmt.Sprint(element)
}

func classifyStatement(err error) error {
	if hasPrefix(err, "unknown", "Unknown", "unsupported", "syntax", "wrong number", "NOPERM", "CROSSSLOT") {
		reason, _, _ := strings.Cut(err.Error(), ", with args")
		return fmt.Errorf("%w: %s", transactions.ErrUnsupported, reason)
	}
	return err
}

// saveAgain does what an operator does when a fault has hit a BGSAVE: Redis refuses writes until another one succeeds.
func (c *conn) saveAgain(ctx context.Context, info string) {
	if strings.Contains(info, "rdb_last_bgsave_status:err") {
		c.client.BgSave(ctx) // If this fails, the next connection tries again.
	}
}
