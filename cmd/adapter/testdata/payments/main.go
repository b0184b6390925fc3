// Payments is a program for package lockstep that tests build with a release and with today's version.
//
//	payments DIRECTORY NODE HTTP-ADDRESS NODE-ADDRESS...
//
// Each path returns a number:
//
//	/pay?id=ID                      pays ID with this id, and returns how often it has been paid
//	/load?id=PREFIX&count=N&bytes=B makes N payments with new ids, whose results have B bytes
//	/all                            returns the number of all payments, as the cluster has it
//	/own                            returns the same number from this node's copy
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/lockstep-log/lockstep"
)

type payments struct {
	all  int
	paid map[string]int
}

type payment struct {
	To    string
	Bytes int
}

type receipt struct {
	Paid    int
	Padding string
}

type node = lockstep.Node[*payments, payment, receipt]

func (p *payments) Apply(one payment) (receipt, error) {
	p.all++
	p.paid[one.To]++
	return receipt{p.paid[one.To], strings.Repeat("x", one.Bytes)}, nil
}

func main() {
	number, _ := strconv.Atoi(os.Args[2])
	config := lockstep.Config{Dir: os.Args[1], Node: number, Nodes: os.Args[4:]}
	config.Tuning.JournalFileBytes = 8 << 20
	interrupted, _ := signal.NotifyContext(context.Background(), os.Interrupt)
	n, err := lockstep.Start(interrupted, config, func() *payments { return &payments{paid: map[string]int{}} })
	if err != nil {
		log.Fatal(err)
	}
	handle("/pay", func(r *http.Request) (int, error) {
		got, err := n.ProposeOnce(r.Context(), "", r.FormValue("id"), payment{To: r.FormValue("id")})
		return got.Paid, err
	})
	handle("/load", func(r *http.Request) (int, error) { return load(n, r) })
	handle("/all", func(r *http.Request) (all int, err error) {
		err = n.Read(r.Context(), "", func(p *payments) error { all = p.all; return nil })
		return all, err
	})
	handle("/own", func(r *http.Request) (all int, err error) {
		err = n.ReadStale(r.Context(), "", func(p *payments) error { all = p.all; return nil })
		return all, err
	})
	go func() { log.Fatal(http.ListenAndServe(os.Args[3], nil)) }()
	go func() {
		if err := n.Wait(); err != nil {
			log.Fatal(err)
		}
	}()
	<-interrupted.Done()
	if err := n.Stop(context.Background()); err != nil {
		log.Fatal(err)
	}
}

func handle(path string, f func(*http.Request) (int, error)) {
	http.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) {
		value, err := f(r)
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprint(w, value)
	})
}

func load(n *node, r *http.Request) (int, error) {
	prefix := r.FormValue("id")
	count, _ := strconv.Atoi(r.FormValue("count"))
	bytes, _ := strconv.Atoi(r.FormValue("bytes"))
	var next atomic.Int64
	var callers sync.WaitGroup
	errs := make([]error, 256)
	for caller := range errs {
		callers.Go(func() {
			for i := next.Add(1); i <= int64(count) && errs[caller] == nil; i = next.Add(1) {
				_, errs[caller] = n.ProposeOnce(r.Context(), "", fmt.Sprint(prefix, "/", i), payment{Bytes: bytes})
			}
		})
	}
	callers.Wait()
	return count, errors.Join(errs...)
}
