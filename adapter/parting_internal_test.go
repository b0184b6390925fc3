package adapter

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/engine/record"
)

// logOf returns a log with a record for each letter. A space is a deleted record, and a dot a compacted one.
func logOf(node uint64, letters string, reads *int) *stoppedLog {
	l := &stoppedLog{node: node, end: int64(len(letters))}
	l.start = l.end - int64(len(strings.TrimLeft(letters, " ")))
	l.read = func(offset int64) ([]byte, error) {
		*reads++
		for ; offset < l.end; offset++ {
			if letters[offset] != '.' {
				b := record.NewBuilder(1)
				b.Add(1, nil, []byte{letters[offset]})
				return record.AppendStamped(nil, b.Build(), offset, 1), nil
			}
		}
		return nil, nil
	}
	return l
}

func TestWhereLogsPart(t *testing.T) {
	for logs, want := range map[string]string{
		"abcd|abxd|abxde": "true 2: c [] x [3] x [2]",
		"abc|ab|abcd":     "false 2: c [2 3] - [1 3] c [1 2]",
		"abcd|  cx|a":     "true 3: d [3] x [3] - [1 2]",
		"a..de|abcdx":     "true 4: e [] x []",
		"a..d|abcd":       "false 4: - [2] - [1]",
		"abcd|abcx|aycd":  "true 1: b [] b [] y []",
		"ab|":             "false 0: a [2] - [1]",
	} {
		var all []*stoppedLog
		for i, letters := range strings.Split(logs, "|") {
			all = append(all, logOf(uint64(i+1), letters, new(int)))
		}
		p, err := partingOf(all)
		got := fmt.Sprintf("%v %d:", p.Conflict, p.Offset)
		for _, r := range p.Replicas {
			value := "-"
			if r.Record != nil {
				value = string(r.Record.Value)
			}
			got += fmt.Sprintf(" %s %v", value, r.AgreesWith)
		}
		if err != nil || got != want {
			t.Errorf("%s: got %q, %v; want %q", logs, got, err, want)
		}
	}
}

func TestEqualSegmentsAreNotRead(t *testing.T) {
	reads := 0
	a, b := logOf(1, "abcdefg", &reads), logOf(2, "abcdefx", &reads)
	a.segments = []*clientpb.SegmentSum{{End: 3, Sum: 1}, {Base: 3, End: 6, Sum: 2}, {Base: 6, End: 7, Sum: 3}}
	b.segments = []*clientpb.SegmentSum{a.segments[0], a.segments[1], {Base: 6, End: 7, Sum: 4}}
	if at, err := a.conflict(b); at != 6 || err != nil || reads != 2 {
		t.Errorf("conflict at %d after %d reads: %v", at, reads, err)
	}
}

func TestOnlyOneReplicaIsChosen(t *testing.T) {
	s := Status{Nodes: []NodeStatus{{ID: 1, Up: true}, {ID: 2, Up: true}}}
	for want, other := range map[string]ReplicaStatus{
		"<nil>":             {Node: 2, State: "asking"},
		"add --force":       {Node: 2, State: "opening"},
		"was chosen before": {Node: 2, State: "serving", takeovers: 1},
	} {
		p := PartitionStatus{Topic: "t", Replicas: []uint64{1, 2}, Held: []ReplicaStatus{{Node: 1, State: "differs"}, other}}
		if err := s.mayChoose(&p, 1, false); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("beside %+v: %v", other, err)
		}
		if err := s.mayChoose(&p, 1, true); (err != nil) != (other.takeovers > 0) {
			t.Errorf("by force beside %+v: %v", other, err)
		}
	}
}
