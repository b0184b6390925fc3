package main

import (
	"fmt"
	"net/url"
	"os"
	"testing"

	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// TestReleasedIDsAreForgottenAlike kills the nodes of the fourth release after loads that have pushed ids out. Today's
// version must apply the entries of their journals as that release did, and then follow the new rules.
func TestReleasedIDsAreForgottenAlike(t *testing.T) {
	onlyLive(t)
	t.Parallel()
	today := buildProgram(t, "payments", "../..")
	c := payments{startPrograms(t, buildProgram(t, "payments", releasedSource(t, fourthRelease)))}
	c.followTheRelease("released")
	before := c.ask(0, "all")
	c.replaceAll(today, os.Kill)
	c.awaitEqualCopies()
	if after := c.ask(0, "all"); after != before {
		t.Errorf("there were %d payments, and there are %d", before, after)
	}
	for node := range c.processes {
		c.pay(node, "released", 3)
		c.pay(node, "upgraded", 1)
	}
	c.largeResults(1, "upgraded")
	c.pay(2, "upgraded", 1)
	c.awaitEqualCopies()
}

// TestReleasedIDsAreKept checks that today's version and the previous release read each other's states and
// commands until the last node is upgraded. Then the ids of the release are kept for a time, also across restarts.
func TestReleasedIDsAreKept(t *testing.T) {
	onlyLive(t)
	t.Parallel()
	old := buildProgram(t, "payments", releasedSource(t, newestRelease))
	today := buildProgram(t, "payments", "../..")
	c := payments{startPrograms(t, old)}
	c.awaitEqualCopies()
	for step, next := range []string{today, old, today} {
		id := fmt.Sprint("step ", step)
		for node := range c.processes {
			c.pay(node, id, 1)
		}
		c.largeResults(1, id)
		c.replace(next, os.Interrupt, 0) // it reads the saved state
		c.pay(0, id+", mixed", 1)
		c.replace(next, os.Kill, 1) // it applies the entries of its journal
		for node := range c.processes {
			c.pay(node, id, 1)
			c.pay(node, id+", mixed", 1)
		}
		c.awaitEqualCopies()
	}
	c.replace(today, os.Kill, 2)
	for node := range c.processes { // the leader has heard all others, so its call begins the new rules
		c.pay(node, "upgraded", 1)
	}
	c.pay(0, "step 0", 1)
	c.ask(1, "load?id=many&count=70000")
	c.replace(today, os.Interrupt, 0)
	c.replace(today, os.Kill, 1)
	for node := range c.processes {
		c.pay(node, "step 0", 1)
		c.pay(node, "upgraded", 1)
	}
	c.awaitEqualCopies()
}

// payments is a cluster of the program testdata/payments.
type payments struct{ *programs }

// replace restarts nodes with another program, one after the other.
func (c payments) replace(binary string, signal os.Signal, nodes ...int) {
	c.t.Helper()
	for _, i := range nodes {
		c.end(i, signal)
		c.start(i, binary)
		c.awaitEqualCopies()
	}
}

// pay proposes the payment with an id. Its result must say that it has been applied so many times.
func (c payments) pay(node int, id string, times int) {
	c.t.Helper()
	if got := c.ask(node, "pay?id="+url.QueryEscape(id)); got != times {
		c.t.Fatalf("on node %d, the payment %q has been applied %d times, want %d", node+1, id, got, times)
	}
}

// largeResults has more results than the release keeps together with older ids.
func (c payments) largeResults(node int, prefix string) {
	c.t.Helper()
	for i := range 17 {
		c.ask(node, fmt.Sprintf("load?id=%s-large-%d&count=1&bytes=%d", url.QueryEscape(prefix), i, 1<<20))
	}
}

// followTheRelease lets large results push an id out, and then 70,000 other ids. A new call with such an id must be
// applied again on every copy, whichever node proposes it.
func (c payments) followTheRelease(phase string) {
	c.t.Helper()
	c.pay(0, phase, 1)
	c.largeResults(1, phase)
	c.pay(0, phase, 2)
	c.awaitEqualCopies()
	for i := range 35 {
		c.ask(i%len(c.processes), fmt.Sprintf("load?id=%s-%d&count=2000", url.QueryEscape(phase), i))
	}
	c.pay(2, phase, 3)
	c.pay(1, phase, 3)
	c.awaitEqualCopies()
}

// awaitEqualCopies waits until the copy on each node has as many payments as the cluster.
func (c payments) awaitEqualCopies() {
	c.t.Helper()
	for node := range c.processes {
		var all, own int
		if !livetest.Eventually(func() bool { all, own = c.ask(0, "all"), c.ask(node, "own"); return own == all }) {
			c.t.Fatalf("the copy on node %d has %d payments, and that on node 1 has %d", node+1, own, all)
		}
	}
}
