package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"

	"github.com/lockstep-log/lockstep/test/realbugs/badger/api"
)

// operation is a kind of request. Its attempt may work on the keys, and records all that it does, so it can be repeated.
type operation struct {
	attempt  func(c *caller, ctx context.Context, keys []string) error
	succeeds func(bool)
}

var (
	updating = operation{(*caller).update, expect.Sometimes("a transaction is committed")}
	deleting = operation{(*caller).delete, expect.Sometimes("keys are deleted")}
	requests = []operation{
		deleting,
		{(*caller).get, expect.Sometimes("a transaction only reads")},
		{(*caller).batch, expect.Sometimes("a batch is written")},
		{(*caller).scan, expect.Sometimes("an iterator reaches its end")},
		{(*caller).transfer, expect.Sometimes("an amount is transferred")},
		{(*caller).audit, expect.Sometimes("the accounts are summed")},
		{(*caller).count, expect.Sometimes("a sequence gives numbers")},
	}
	maintenance = []operation{
		{method("CollectGarbage", 1, 50), expect.Sometimes("a value log is rewritten")},
		{method("Flatten", 1, 2), expect.Sometimes("the tree is flattened")},
		{method("Reopen", true), expect.Sometimes("the store is reopened")},
		{(*caller).dropPrefix, expect.Sometimes("a prefix is dropped")},
	}
	expired = expect.Sometimes("a key expires")

	values  atomic.Int64 // each is written once
	numbers sync.Map     // that the sequence has given
)

// method returns an attempt that calls a method with one of the arguments.
func method(name string, arguments ...any) func(*caller, context.Context, []string) error {
	return func(c *caller, ctx context.Context, _ []string) error {
		_, err := c.call(ctx, name, expect.OneOf(arguments...))
		return err
	}
}

func keyName(group, i int) string { return fmt.Sprintf("group-%d/%d", group, i) }

// groupOf returns the prefix of a key, and all keys with that prefix.
func groupOf(key string) (prefix string, keys []string) {
	prefix = key[:strings.Index(key, "/")+1]
	for i := range groupKeys {
		keys = append(keys, fmt.Sprint(prefix, i))
	}
	return prefix, keys
}

// someKeys draws a few different keys.
func someKeys() (keys []string) {
	for range 1 + rand.N(expect.OneOf(3, 3, 3, 20)) {
		keys = append(keys, keyName(rand.N(groups), rand.N(groupKeys)))
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// padded returns the value with this name. A name has a number and a length, so that the rest can be checked.
func padded(name string) string {
	_, length, _ := strings.Cut(name, "+")
	n, _ := strconv.Atoi(length) // a damaged name gives a value that differs
	return name + strings.Repeat(" "+name, min(max(n, 0), mostPadding)/(len(name)+1))
}

// nameOf checks a value, and returns its name.
func nameOf(p api.Pair) string {
	name, _, _ := strings.Cut(p.Value, " ")
	expect.Always(p.Value == padded(name), "a value is read as it was written", p.Key, "has", len(p.Value), "bytes")
	return name
}

// beginWrites records that keys are being deleted, or given new values.
func beginWrites(keys []string, deletes bool) (pairs []api.Pair, ops []expect.Op) {
	for _, key := range keys {
		name := ""
		if !deletes {
			name = fmt.Sprint(values.Add(1), "+", load.Size(usualPadding, mostPadding))
		}
		pairs, ops = append(pairs, api.Pair{Key: key, Value: padded(name)}), append(ops, expect.Put(key, name))
	}
	return pairs, ops
}

func endWrites(ops []expect.Op, err error) {
	for _, op := range ops {
		if errors.Is(err, errNoEffect) {
			op.Failed()
		} else {
			op.Done(err)
		}
	}
}

// beginReads records that keys are being read, and returns the function that records what was found.
func beginReads(keys []string) func([]api.Pair, error) {
	var ops []expect.Op
	for _, key := range keys {
		ops = append(ops, expect.Get(key))
	}
	return func(pairs []api.Pair, err error) {
		found := map[string]string{}
		for _, p := range pairs {
			expect.Always(slices.Contains(keys, p.Key), "only keys that were written are found", p.Key)
			found[p.Key] = nameOf(p)
		}
		for i, op := range ops {
			op.Done(err, found[keys[i]])
		}
	}
}

func (c *caller) get(ctx context.Context, keys []string) error {
	return c.transact(ctx, keys, nil, false)
}

func (c *caller) update(ctx context.Context, keys []string) error {
	return c.transact(ctx, expect.OneOf(nil, someKeys()), keys, false)
}

func (c *caller) delete(ctx context.Context, keys []string) error {
	return c.transact(ctx, nil, keys, true)
}

func (c *caller) transact(ctx context.Context, reads, writes []string, deletes bool) error {
	endReads := beginReads(reads)
	pairs, ops := beginWrites(writes, deletes)
	found, err := c.call(ctx, "Transact", api.Transaction{Reads: reads, Writes: pairs})
	endReads(found, err)
	endWrites(ops, err)
	return err
}

func (c *caller) batch(ctx context.Context, keys []string) error {
	pairs, ops := beginWrites(keys, false)
	_, err := c.call(ctx, "Batch", pairs)
	endWrites(ops, err)
	return err
}

// dropPrefix counts as a deletion of each key by itself.
func (c *caller) dropPrefix(ctx context.Context, keys []string) error {
	prefix, group := groupOf(expect.OneOf(keys...))
	_, ops := beginWrites(group, true)
	_, err := c.call(ctx, "DropPrefix", prefix)
	endWrites(ops, err)
	return err
}

func (c *caller) scan(ctx context.Context, keys []string) error {
	prefix, group := groupOf(expect.OneOf(keys...))
	endReads := beginReads(group)
	pairs, err := c.iterate(ctx, prefix)
	endReads(pairs, err)
	return err
}

func (c *caller) iterate(ctx context.Context, prefix string) ([]api.Pair, error) {
	scan := api.Scan{Prefix: prefix, Reverse: expect.OneIn(2), Prefetch: expect.OneOf(0, 2, 100)}
	pairs, err := c.call(ctx, "Scan", scan)
	if scan.Reverse {
		slices.Reverse(pairs)
	}
	for i := 1; i < len(pairs); i++ {
		expect.Always(pairs[i-1].Key < pairs[i].Key, "an iterator yields each key once and in order", pairs[i-1].Key, pairs[i].Key)
	}
	return pairs, err
}

func (c *caller) transfer(ctx context.Context, _ []string) error {
	account := func() string { return fmt.Sprint("account/", rand.N(accounts)) }
	_, err := c.call(ctx, "Transfer", api.Transfer{
		From: account(), To: account(), Amount: 1 + rand.N(1000), Padding: strings.Repeat(".", load.Size(usualPadding, mostPadding)),
	})
	return err
}

// audit checks that the balances cancel out. They do not if a transfer is torn, or has missed a conflict.
func (c *caller) audit(ctx context.Context, _ []string) error {
	pairs, err := c.iterate(ctx, "account/")
	sum := 0
	for _, p := range pairs {
		number, _, _ := strings.Cut(p.Value, " ")
		balance, err := strconv.Atoi(number)
		expect.Always(err == nil, "a value is read as it was written", p.Key, "has", len(p.Value), "bytes")
		sum += balance
	}
	expect.Always(sum == 0, "transactions are atomic and isolated", "the balances add up to", sum)
	return err
}

func (c *caller) count(ctx context.Context, _ []string) error {
	pairs, err := c.call(ctx, "Count", 1+rand.N(5))
	for _, p := range pairs {
		_, repeated := numbers.LoadOrStore(p.Value, true)
		expect.Always(!repeated, "a sequence gives each number once", p.Value)
	}
	return err
}

// expire overwrites a key with a value that expires. After that time, the key must have neither of its values. No request
// is repeated, because a first attempt that arrives late would undo the overwriting.
func (c *caller) expire(int) {
	const ttl = time.Second
	key := fmt.Sprint("expiring/", values.Add(1))
	var found []api.Pair
	done := func(t api.Transaction) bool {
		return load.Try(func(ctx context.Context) (err error) { found, err = c.call(ctx, "Transact", t); return err }) == nil
	}
	written := done(api.Transaction{Writes: []api.Pair{{Key: key, Value: "lasting"}}}) &&
		done(api.Transaction{Writes: []api.Pair{{Key: key, Value: "expiring"}}, TTL: ttl})
	time.Sleep(2*ttl + rand.N(2*ttl)) // with room for the drift of clocks
	if written && done(api.Transaction{Reads: []string{key}}) {
		expect.Always(found[0].Value == "", "an expired key is gone", key, "has the value", found[0].Value)
		expired(true)
	}
}
