package main

import (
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

var (
	committed   = expect.Sometimes("a transaction is committed")
	read        = expect.Sometimes("a transaction only reads")
	batched     = expect.Sometimes("a batch is written")
	scanned     = expect.Sometimes("an iterator reaches its end")
	transferred = expect.Sometimes("an amount is transferred")
	audited     = expect.Sometimes("the accounts are summed")
	counted     = expect.Sometimes("a sequence gives numbers")
	expired     = expect.Sometimes("a key expires")
	collected   = expect.Sometimes("a value log is rewritten")
	flattened   = expect.Sometimes("the tree is flattened")
	dropped     = expect.Sometimes("a prefix is dropped")
	reopened    = expect.Sometimes("the store is reopened")

	deletes bool         // whether some writes of this run are deletions
	values  atomic.Int64 // each is written once
	numbers sync.Map     // that the sequence has given
)

func prefix(group int) string { return fmt.Sprintf("group-%d/", group) }

func keyName(group, i int) string { return fmt.Sprint(prefix(group), i) }

// someKeys draws up to n different keys.
func someKeys(n int) []string {
	var keys []string
	for range 1 + rand.N(n) {
		keys = append(keys, keyName(rand.N(groups), rand.N(groupKeys)))
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// padded returns the value with this name. A name has a number and a length, so that the rest can be checked.
func padded(name string) string {
	_, length, _ := strings.Cut(name, "+")
	n, _ := strconv.Atoi(length) // a damaged name gives a value that differs
	return name + strings.Repeat(" "+name, min(max(n, 0), maxPadding)/(len(name)+1))
}

// nameOf checks a value, and returns its name.
func nameOf(p api.Pair) string {
	name, _, _ := strings.Cut(p.Value, " ")
	expect.Always(p.Value == padded(name), "a value is read as it was written", p.Key, "has", len(p.Value), "bytes")
	return name
}

// beginWrites draws a new value for each key, and records that it is being written.
func beginWrites(keys []string) (pairs []api.Pair, ops []expect.Op) {
	for _, key := range keys {
		name := fmt.Sprint(values.Add(1), "+", rand.N(maxPadding))
		if deletes && rand.N(4) == 0 {
			name = ""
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

func (c *caller) get() { read(c.transact(someKeys(4), nil) == nil) }

func (c *caller) update() {
	committed(c.transact(oneOf(nil, someKeys(2)), someKeys(3)) == nil)
}

func (c *caller) transact(reads, writes []string) error {
	endReads := beginReads(reads)
	pairs, ops := beginWrites(writes)
	found, err := c.call("Transact", api.Transaction{Reads: reads, Writes: pairs})
	endReads(found, err)
	endWrites(ops, err)
	return err
}

func (c *caller) batch() {
	pairs, ops := beginWrites(someKeys(20))
	_, err := c.call("Batch", pairs)
	endWrites(ops, err)
	batched(err == nil)
}

func (c *caller) scan() { scanned(c.scanGroup(rand.N(groups)) == nil) }

func (c *caller) scanGroup(group int) error {
	var keys []string
	for i := range groupKeys {
		keys = append(keys, keyName(group, i))
	}
	endReads := beginReads(keys)
	pairs, err := c.iterate(prefix(group))
	endReads(pairs, err)
	return err
}

func (c *caller) iterate(prefix string) ([]api.Pair, error) {
	scan := api.Scan{Prefix: prefix, Reverse: rand.N(2) == 0, Prefetch: oneOf(0, 2, 100)}
	pairs, err := c.call("Scan", scan)
	if scan.Reverse {
		slices.Reverse(pairs)
	}
	for i := 1; i < len(pairs); i++ {
		expect.Always(pairs[i-1].Key < pairs[i].Key, "an iterator yields each key once and in order", pairs[i-1].Key, pairs[i].Key)
	}
	return pairs, err
}

func (c *caller) transfer() {
	account := func() string { return fmt.Sprint("account/", rand.N(accounts)) }
	_, err := c.call("Transfer", api.Transfer{
		From: account(), To: account(), Amount: 1 + rand.N(1000), Padding: strings.Repeat(".", rand.N(maxPadding)),
	})
	transferred(err == nil)
}

func (c *caller) audit() { audited(c.sumAccounts() == nil) }

// sumAccounts checks that the balances cancel out. They do not if a transfer is torn, or has missed a conflict.
func (c *caller) sumAccounts() error {
	pairs, err := c.iterate("account/")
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

func (c *caller) count() {
	pairs, err := c.call("Count", 1+rand.N(5))
	for _, p := range pairs {
		_, repeated := numbers.LoadOrStore(p.Value, true)
		expect.Always(!repeated, "a sequence gives each number once", p.Value)
	}
	counted(err == nil)
}

// expire overwrites a key with a value that expires. After that time, the key must have neither of its values.
func (c *caller) expire() {
	const ttl = time.Second
	key := fmt.Sprint("expiring/", values.Add(1))
	for _, ttl := range []time.Duration{0, ttl} {
		if _, err := c.call("Transact", api.Transaction{Writes: []api.Pair{{Key: key, Value: ttl.String()}}, TTL: ttl}); err != nil {
			return
		}
	}
	time.Sleep(2*ttl + rand.N(2*ttl)) // with room for the drift of clocks
	if pairs, err := c.call("Transact", api.Transaction{Reads: []string{key}}); err == nil {
		expect.Always(pairs[0].Value == "", "an expired key is gone", key, "has the value", pairs[0].Value)
		expired(true)
	}
}

func (c *caller) collectGarbage() {
	_, err := c.call("CollectGarbage", oneOf(1, 50))
	collected(err == nil)
}

func (c *caller) flatten() {
	_, err := c.call("Flatten", oneOf(1, 2))
	flattened(err == nil)
}

// dropPrefix counts as a deletion of each key by itself.
func (c *caller) dropPrefix() {
	group := rand.N(groups)
	var ops []expect.Op
	for i := range groupKeys {
		ops = append(ops, expect.Put(keyName(group, i), ""))
	}
	_, err := c.call("DropPrefix", prefix(group))
	endWrites(ops, err)
	dropped(err == nil)
}

func (c *caller) reopen() {
	_, err := c.call("Reopen", true)
	reopened(err == nil)
}
