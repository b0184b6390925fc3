package requests_test

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/requests"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// counter is a replicated state machine whose state is a sum. A command adds a number and returns
// the new sum.
type counter struct{ sum uint64 }

func (c *counter) Apply(e machine.Entry) machine.Result {
	c.sum += binary.LittleEndian.Uint64(e.Data)
	return c.read()
}

func (c *counter) read() machine.Result {
	return machine.Result{Data: binary.LittleEndian.AppendUint64(nil, c.sum)}
}
func (c *counter) Save(dst []byte) []byte { return append(dst, c.read().Data...) }
func (c *counter) Load(b []byte) error    { c.sum = binary.LittleEndian.Uint64(b); return nil }
func (c *counter) Fingerprint() uint64    { return c.sum }

func newCounter(s engine.MachineSpec) machine.StateMachine {
	return memstate.New(s.Env, s.Tasks, memstate.Config[*counter]{Dir: s.Dir, New: func() *counter { return &counter{} }}, s.Fail)
}

// add is a request to add this number to the sum. The request add(0) only reads the sum.
type add uint64

func serve(n *engine.Node, g env.GroupID, q add, done func(engine.ProposeResponse)) {
	if q != 0 {
		n.Propose(g, binary.LittleEndian.AppendUint64(nil, uint64(q)), time.Second, done)
		return
	}
	n.ReadBarrier(g, time.Second, func(code engine.Code) {
		answer := engine.ProposeResponse{Err: code}
		if code == engine.None {
			answer.Result = n.Machine(g).(*memstate.Machine[*counter]).State().read()
		}
		done(answer)
	})
}

// service returns a Service with a single key, so that every request depends on all others.
func service() requests.Service[uint64, add] {
	return requests.Service[uint64, add]{
		Next:  func(draw *sim.Rand, number int) add { return add(draw.Pick(2) * (number + 1)) },
		Serve: serve,
		Model: func(sum uint64, q add) (uint64, machine.Result) {
			c := counter{sum + uint64(q)}
			return c.sum, c.read()
		},
		ReadOnly: func(q add) bool { return q == 0 },
	}
}

// both returns two variants of the service. Without Service.Command, porcupine has to search for an
// order of the requests. With it, the order of the log is used.
func both() map[string]requests.Service[uint64, add] {
	alone, helped := service(), service()
	helped.Command = func(q add) []byte { return binary.LittleEndian.AppendUint64(nil, uint64(q)) }
	return map[string]requests.Service[uint64, add]{"searched": alone, "by the log": helped}
}

// troubled returns a schedule in which the leader is cut off for a while, and later
// all nodes lose power.
func troubled(seed uint64) cluster.Schedule {
	s := cluster.Defaults(seed)
	s.DurationNs = int64(10 * time.Second)
	s.Partitions = 2 // the second partition gets no requests
	s.Faults = []cluster.Fault{
		{AtNs: int64(2 * time.Second), ForNs: int64(3 * time.Second), Kind: cluster.Partition, Role: schedule.RoleLeader, Group: 1},
		{AtNs: int64(7 * time.Second), ForNs: int64(time.Second), Kind: cluster.PowerLoss, Role: schedule.RoleAll, Mode: "any"},
	}
	return s
}

func run(t *testing.T, s cluster.Schedule, service requests.Service[uint64, add]) *cluster.Result {
	t.Helper()
	r, err := cluster.Run(s, cluster.Options{NewMachine: newCounter, NewWorkload: requests.Load(service)})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func verdict(r *cluster.Result) (v checker.Verdict) {
	for _, one := range r.Oracles {
		if one.Oracle == checker.Linearizability {
			v = one
		}
	}
	return v
}

func TestASoundServicePasses(t *testing.T) {
	for how, service := range both() {
		unknown := 0
		for seed := range shorttest.Choose[uint64](2, 10) {
			s := troubled(seed)
			r := run(t, s, service)
			for _, v := range r.Violations {
				t.Errorf("%s, seed %d: %v", how, seed, v)
			}
			if n := verdict(r).Checked; r.Ops.OK < 50 || n < uint64(r.Ops.OK) {
				t.Errorf("%s, seed %d: %+v, %d judged", how, seed, r.Ops, n)
			}
			unknown += r.Ops.Unknown
			if again := run(t, s, service); again.Hash != r.Hash {
				t.Errorf("%s, seed %d: two hashes", how, seed)
			}
		}
		if unknown == 0 {
			t.Error("no request had an unknown outcome: the faults did nothing")
		}
	}
}

// TestBugsAreNamed checks that runs report a violation if the service has a bug, such as an answer that
// is sent too early.
func TestBugsAreNamed(t *testing.T) {
	shorttest.Skip(t)
	for name, serveIt := range map[string]func(n *engine.Node, g env.GroupID, q add, done func(engine.ProposeResponse)){
		"an answer too early": func(n *engine.Node, g env.GroupID, q add, done func(engine.ProposeResponse)) {
			serve(n, g, q, func(engine.ProposeResponse) {})
			done(engine.ProposeResponse{Result: n.Machine(g).(*memstate.Machine[*counter]).State().read()})
		},
		"a read without a barrier": func(n *engine.Node, g env.GroupID, q add, done func(engine.ProposeResponse)) {
			if q != 0 {
				serve(n, g, q, done)
				return
			}
			done(engine.ProposeResponse{Result: n.Machine(g).(*memstate.Machine[*counter]).State().read()})
		},
		"a request done twice": func(n *engine.Node, g env.GroupID, q add, done func(engine.ProposeResponse)) {
			if q%7 == 1 {
				serve(n, g, q, func(engine.ProposeResponse) {})
			}
			serve(n, g, q, done)
		},
	} {
		for how, flawed := range both() {
			flawed.Serve = serveIt
			findBug(t, name+", "+how, flawed)
		}
	}
}

// findBug checks that at least one of several seeds reveals a bug. A repeated run must give the
// same message.
func findBug(t *testing.T, name string, flawed requests.Service[uint64, add]) {
	t.Helper()
	found := 0
	for seed := range uint64(5) {
		r := run(t, troubled(seed), flawed)
		for _, v := range r.Violations {
			if v.Oracle != checker.Linearizability || !strings.HasPrefix(v.Message, "no order of the requests explains the last of these answers:\n") {
				t.Errorf("%s, seed %d: %v", name, seed, v)
			}
		}
		if found += len(r.Violations); verdict(r).Violations != len(r.Violations) {
			t.Errorf("%s, seed %d: %d violations, the verdict has %d", name, seed, len(r.Violations), verdict(r).Violations)
		}
		if again := run(t, troubled(seed), flawed); fmt.Sprint(again.Violations) != fmt.Sprint(r.Violations) {
			t.Errorf("%s, seed %d: another message the second time", name, seed)
		}
	}
	if found == 0 {
		t.Errorf("%s: not found", name)
	}
}
