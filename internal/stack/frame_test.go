package stack

import (
	"strings"
	"testing"
)

// TestRelevantFrames checks which frames of a stack remain. Each stack is written as a list of
// functions, innermost first. The frames between the two bars must remain.
func TestRelevantFrames(t *testing.T) {
	for name, stack := range map[string]string{
		"a user's function": "| main.(*Store).Apply | L/engine/memstate.(*Machine).Apply L/engine/replica.(*Replica).guard L/sim/eventloop.(*Loop).turn main.main",
		"called by an example": "| L/examples/kv/store.(*Store).Apply | " +
			"L/engine/replica.(*Replica).guard L/sim.(*Scheduler).Step",
		"calls a library":             "std:strings.Repeat | example.com/kv.pad example.com/kv.Apply | L/engine/replica.(*Replica).guard",
		"is called back by a library": "| example.com/kv/store.less std:sort.Slice example.com/kv/store.Apply | std:iter.Pull L/engine/env.(*Tasks).Go",
		"calls the engine":            "L/engine/record.Decode | example.com/kv/store.Apply | L/engine/replica.(*Replica).guard",
		"the engine alone":            "| std:strings.Repeat L/engine/replica.(*Replica).step L/engine.(*Node).Receive | L/adapter/osenv.(*Loop).run main.main",
		"a library of the engine":     "| go.etcd.io/raft/v3.(*raftLog).commitTo L/engine/replica.(*Replica).step | L/sim/eventloop.(*Loop).Do main.main",
	} {
		var all []frame
		for word := range strings.FieldsSeq(stack) {
			if word == "|" {
				continue
			}
			f := frame{function: strings.Replace(word, "L/", module, 1), file: "/src/x.go"}
			if function, standard := strings.CutPrefix(word, "std:"); standard {
				f = frame{function: function, file: standardRoot + "x.go"}
			}
			all = append(all, f)
		}
		_, rest, _ := strings.Cut(stack, "|")
		want, _, _ := strings.Cut(rest, "|")
		var got []string
		for _, f := range relevant(all) {
			got = append(got, f.function)
		}
		want = strings.NewReplacer("L/", module, "std:", "").Replace(want)
		if strings.Join(got, " ") != strings.TrimSpace(want) {
			t.Errorf("%s:\n got  %s\n want %s", name, strings.Join(got, " "), want)
		}
	}
}

func TestLongStacksAreCut(t *testing.T) {
	lines := strings.Split(text(make([]frame, 1000)), "\n")
	if len(lines) != maxFrames+1 || lines[maxFrames] != "... and 976 further calls" {
		t.Errorf("%d lines, the last is %q", len(lines), lines[len(lines)-1])
	}
}
