// Client writes and reads a few keys of examples/store on all its nodes, and has the history judged.
//
// A put returns the previous value, so the puts of a key form a chain, which is a log: the position of a value is its offset, and a get reads
// the end of the log. Package checker judges these logs. The simulator also checks the puts and gets as those of a map.
//
// Usage: client HOST,HOST,...
package main

import (
	"cmp"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/simtest/expect"
)

var (
	acknowledged = expect.Sometimes("a put is acknowledged during the faults")
	unanswered   = expect.Sometimes("the outcome of a put is unknown")

	hosts  = strings.Split(os.Args[1], ",")
	client = http.Client{Timeout: time.Second << rand.N(3)}
	pace   = 100 * time.Millisecond << rand.N(3)
	clock  atomic.Uint64
)

// call is a put or a get, and the value that it has returned.
type call struct {
	checker.Op
	answer string
}

func main() {
	var keys sync.WaitGroup
	for i := range 1 + rand.N(2) {
		keys.Go(func() { use(fmt.Sprint(hosts[0], "-key-", i)) })
	}
	keys.Wait()
}

// use lets two callers share a key. After the faults, each node must answer again.
func use(key string) {
	var mu sync.Mutex
	var calls []call
	do := func(put bool, node int) bool {
		c := send(key, put, node)
		mu.Lock()
		defer mu.Unlock()
		calls = append(calls, c)
		return c.Outcome == checker.OK
	}
	var callers sync.WaitGroup
	for range 2 {
		callers.Go(func() {
			for ; expect.DuringFaults().Err() == nil; time.Sleep(rand.N(pace)) {
				do(rand.N(2) == 0, rand.N(3))
			}
		})
	}
	callers.Wait()
	for node := range 3 {
		for !do(false, node) || !do(true, node) {
			time.Sleep(time.Second)
		}
	}
	judge(key, calls)
}

func send(key string, put bool, node int) (c call) {
	c.Op = checker.Op{Kind: checker.ListOffsets, Topic: key, Outcome: checker.Unknown, Call: clock.Add(1)}
	c.Seq = c.Call
	url := fmt.Sprintf("http://%s/%s?node=%d", hosts[node%len(hosts)], key, node+1)
	var err error
	if put {
		c.Kind, c.Values = checker.Produce, []string{fmt.Sprint("value-", c.Seq)}
		op := expect.Put(key, c.Values[0])
		c.answer, err = request(http.MethodPut, url+"&value="+c.Values[0])
		op.Done(err)
		acknowledged(err == nil && expect.DuringFaults().Err() == nil)
		unanswered(err != nil)
	} else {
		op := expect.Get(key)
		c.answer, err = request(http.MethodGet, url)
		op.Done(err, c.answer)
	}
	if c.Return = clock.Add(1); err == nil {
		c.Outcome = checker.OK
	} else {
		log.Print(err)
	}
	return c
}

func request(method, url string) (string, error) {
	r, err := http.NewRequest(method, url, nil)
	if err != nil {
		return "", err
	}
	answer, err := client.Do(r)
	if err != nil {
		return "", err
	}
	defer func() { _ = answer.Body.Close() }()
	text, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s: %s", method, url, answer.Status, text)
	}
	return strings.TrimSpace(string(text)), err
}

// chain is a sequence of values of which each has replaced the one before it. A put without an answer begins a new chain.
type chain struct {
	values                []string
	firstReturn, lastCall uint64 // of the calls that have written or read these values
}

// chains returns the values of a key in the order in which they were written, if any order explains the calls.
func chains(key string, calls []call) (all []*chain) {
	following, previous := map[string]string{}, map[string]bool{}
	for _, c := range calls {
		if c.Kind == checker.Produce && c.Outcome == checker.OK {
			other, twice := following[c.answer]
			expect.Always(!twice, "a value is replaced only once", key, c.answer, "is replaced by", other, "and", c.Values[0])
			following[c.answer], previous[c.Values[0]] = c.Values[0], true
		}
	}
	of := map[string]*chain{}
	for _, c := range calls {
		if c.Outcome == checker.OK && of[c.answer] == nil && !previous[c.answer] {
			all = append(all, &chain{firstReturn: c.Return})
			for value, ok := c.answer, true; ok; value, ok = following[value] {
				of[value] = all[len(all)-1]
				of[value].values = append(of[value].values, value)
			}
		}
	}
	for _, c := range calls {
		if in := of[c.answer]; c.Outcome == checker.OK && in != nil {
			in.firstReturn, in.lastCall = min(in.firstReturn, c.Return), max(in.lastCall, c.Call)
		} else if c.Kind == checker.Produce && of[c.Values[0]] != nil {
			of[c.Values[0]].lastCall = max(of[c.Values[0]].lastCall, c.Call)
		}
	}
	if first := of[""]; first != nil {
		first.firstReturn = 0
	}
	// A chain must precede another if its first return is before the other's last call. Unless the reverse holds, too, its sum is smaller.
	slices.SortStableFunc(all, func(a, b *chain) int { return cmp.Compare(a.firstReturn+a.lastCall, b.firstReturn+b.lastCall) })
	return all
}

// judge lets the checker compare the calls with the log of the key.
func judge(key string, calls []call) {
	l, ends := checker.Log{Topic: key}, map[string]int64{}
	for _, c := range chains(key, calls) {
		for _, value := range c.values {
			if value != "" {
				l.Records = append(l.Records, checker.LogRecord{Offset: int64(len(l.Records)), Value: value})
				ends[value] = int64(len(l.Records))
			}
		}
	}
	h := &checker.History{Meta: checker.Meta{Complete: true}, Logs: []checker.Log{l}}
	for _, c := range calls {
		c.Offset = ends[c.answer]
		h.Ops = append(h.Ops, c.Op)
	}
	for _, v := range checker.Check(h, checker.Options{}).Violations {
		expect.Always(false, "checker: "+v.Oracle, v.Message)
	}
}
