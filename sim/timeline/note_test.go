package timeline

import (
	"slices"
	"testing"
)

func TestNotesCombineRelatedMarks(t *testing.T) {
	got := Notes([]Mark{
		{AtNs: 1, Kind: MarkRecovered, Node: 1, Group: 1},
		{AtNs: 1, Kind: MarkServes, Node: 1},
		{AtNs: 2, Kind: MarkServes, Node: 2}, // node 2 is the last node to start
		{AtNs: 2, Kind: MarkLoad},
		{AtNs: 3, Kind: MarkLeader, Node: 1, Group: 1, Term: 1},
		{AtNs: 3, Kind: MarkISR, Node: 1, Group: 1, Nodes: []uint64{1, 3}},
		{AtNs: 4, Kind: MarkFault, Text: "crash of node 1, for 1s"},
		{AtNs: 5, Kind: MarkOver, Text: "crash of node 1 is over"},
		{AtNs: 6, Kind: MarkRecovered, Node: 1, Group: 1, Term: 7},
		{AtNs: 7, Kind: MarkServes, Node: 1, Term: 2},
		{AtNs: 8, Kind: MarkISR, Node: 1, Group: 1, Nodes: []uint64{1, 2, 3}},
	}, 2)
	want := []Note{
		{2, "", "all nodes serve, the load begins"},
		{3, "", "group 1: node 1 leads in term 1, in-sync set {1 3}"},
		{4, "!", "crash of node 1, for 1s"},
		{5, "<", "crash of node 1 is over"},
		{7, "", "node 1 serves (boot 2), group 1 recovered up to index 7"},
		{8, "", "group 1: in-sync set {1 2 3}"},
	}
	if !slices.Equal(got, want) {
		t.Errorf("%+v", got)
	}
}
