package page

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// unpacked is the decoded data of a page.
type unpacked struct {
	From, To      int64
	Before, After int
	Fields, Texts []string
	Names, Kinds  []string
	Groups        []group
	Violations    []violation
	Lines         []line
	Replicas      [][2]int64
	Events        struct{ At, Kind, Lane, Group, Text, Causes []int64 }
	Changes       struct{ Event, Replica, Field, Value []int64 }
	Requests      struct{ Sent, Answered, Outcome, Node []int64 }
	Messages      struct{ At, Took []int64 }
}

func unpack(t *testing.T, packed string) *unpacked {
	t.Helper()
	r, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(packed)))
	if err != nil {
		t.Fatal(err)
	}
	plain, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	var d unpacked
	if err := json.Unmarshal(plain, &d); err != nil {
		t.Fatal(err)
	}
	for _, column := range [][]int64{d.Events.At, d.Events.Text, d.Changes.Event, d.Requests.Sent, d.Messages.At} {
		for i := 1; i < len(column); i++ {
			column[i] += column[i-1]
		}
	}
	return &d
}

func packed(t *testing.T, s *story.Story, most int) (string, *unpacked) {
	t.Helper()
	text, err := pack(&Page{Story: s}, most)
	if err != nil {
		t.Fatal(err)
	}
	return text, unpack(t, text)
}

// states returns the state of each replica after an event, by group and node.
func (d *unpacked) states(event int64) map[[2]uint64][]int64 {
	out := map[[2]uint64][]int64{}
	for i, e := range d.Changes.Event {
		if e > event {
			break
		}
		r := d.Replicas[d.Changes.Replica[i]]
		key := [2]uint64{d.Groups[r[0]].ID, uint64(r[1])}
		if out[key] == nil {
			out[key] = make([]int64, len(d.Fields))
		}
		out[key][d.Changes.Field[i]] += d.Changes.Value[i]
	}
	return out
}

// checkStates compares the states of the replicas on the page with those in the story, after some of
// the events.
func (d *unpacked) checkStates(t *testing.T, s *story.Story) {
	t.Helper()
	texts := newTexts()
	for _, text := range d.Texts {
		texts.of(text)
	}
	for i := 0; i < len(d.Events.At); i += len(d.Events.At)/10 + 1 {
		got := d.states(int64(i))
		for _, r := range s.StatesAt(i + d.Before) {
			want, have := fields(&r, texts), got[[2]uint64{r.Group, r.Node}]
			if have == nil {
				have = make([]int64, len(d.Fields)) // no change so far: all fields are 0
			}
			if !slices.Equal(have, want) {
				t.Errorf("event %d, group %d on node %d: %v is %v, want %v", i, r.Group, r.Node, d.Fields, have, want)
			}
		}
	}
}

func TestThePageHasTheWholeStory(t *testing.T) {
	s := failedRun()
	_, d := packed(t, s, mostBytes)
	if len(d.Events.At) != len(s.Events) || len(d.Messages.At) != len(s.Messages) || d.Before+d.After != 0 {
		t.Fatalf("%d events and %d messages, want %d and %d", len(d.Events.At), len(d.Messages.At), len(s.Events), len(s.Messages))
	}
	if d.Violations[0].Event < 0 || len(d.Lines) == 0 {
		t.Errorf("the violation is %+v with %d lines", d.Violations[0], len(d.Lines))
	}
	at := 0
	for i := range s.Events {
		e := &s.Events[i]
		if d.Events.At[i] != micros(e.AtNs) || kindNames[d.Events.Kind[i]] != kindNames[kindOf(e)] {
			t.Fatalf("event %d differs", i)
		}
		count := int(d.Events.Causes[at])
		for _, back := range d.Events.Causes[at+1 : at+1+count] {
			if !slices.Contains(e.Causes, int32(i)-int32(back)) {
				t.Fatalf("event %d: %d is no cause", i, i-int(back))
			}
		}
		if (count == 0) != (len(e.Causes) == 0) {
			t.Fatalf("event %d has %d causes, want %v", i, count, e.Causes)
		}
		at += 1 + count
	}
	d.checkStates(t, s)
}

// TestALargeRunIsCutAroundTheViolation checks a run that is too large for a page. The page must
// stay within its limit, and must show the right states although earlier events are missing.
func TestALargeRunIsCutAroundTheViolation(t *testing.T) {
	s, most := failedRun(), 30_000
	text, d := packed(t, s, most)
	if len(text) > most || len(text) < most/2 {
		t.Errorf("the data has %d bytes, want almost %d", len(text), most)
	}
	if d.Before == 0 || d.After == 0 || d.Before+len(d.Events.At)+d.After != len(s.Events) {
		t.Errorf("%d events, without %d before and %d after them, of %d", len(d.Events.At), d.Before, d.After, len(s.Events))
	}
	if v := d.Violations[0]; v.Event < 0 || v.At < d.From || v.At > d.To {
		t.Errorf("the violation %+v is not between %d and %d", v, d.From, d.To)
	}
	d.checkStates(t, s)
}

// TestPicturesDoNotReplaceEvents checks that a page shows all events of a run even if a picture alone
// exceeds the limit for the data of the run.
func TestPicturesDoNotReplaceEvents(t *testing.T) {
	s := failedRun()
	alone, _ := packed(t, s, mostBytes)
	noise := make([]byte, len(alone))
	draw := rand.New(rand.NewPCG(1, 1))
	for i := range noise {
		noise[i] = byte(draw.Uint32())
	}
	text, err := pack(&Page{Story: s, Pictures: []Picture{{Title: "noise", HTML: hex.EncodeToString(noise)}}}, len(alone)+1000)
	if err != nil {
		t.Fatal(err)
	}
	if d := unpack(t, text); len(d.Events.At) != len(s.Events) {
		t.Errorf("the page has %d of %d events", len(d.Events.At), len(s.Events))
	}
}

// TestProgramsHaveLanes checks that each machine of programs has a lane with its name, the clients after the others.
func TestProgramsHaveLanes(t *testing.T) {
	var r story.Recorder
	_, d := packed(t, r.Story(&cluster.Result{
		Names: timeline.Names{Machines: []string{"web", "db"}, Clients: []string{"customer"}},
		Timeline: []timeline.Mark{
			{AtNs: 1000, Kind: timeline.MarkLogged, Node: 2, Text: "ready"},
			{AtNs: 2000, Kind: timeline.MarkConnection, Node: uint64(netmodel.ClientBase), Text: timeline.ConnectsTo + "web:80"},
		},
	}), mostBytes)
	for i, want := range []string{"db logged ready", "customer connection connects to web:80"} {
		if i >= len(d.Events.At) {
			t.Fatalf("%d events", len(d.Events.At))
		}
		got := strings.Join([]string{d.Names[d.Events.Lane[i]-1], d.Kinds[d.Events.Kind[i]], d.Texts[d.Events.Text[i]]}, " ")
		if got != want {
			t.Errorf("event %d is %q, want %q", i, got, want)
		}
	}
}

// TestAnyGuestHasRequests checks that a client without a name is shown by its requests, and that each causes its answer.
func TestAnyGuestHasRequests(t *testing.T) {
	var r story.Recorder
	r.Observe(runs.Options{}).Observer.Attempt(&runs.Attempt{Node: 1, SentNs: 1000, AnsweredNs: 2000, Request: "ping", Answered: "pong"})
	s := r.Story(&cluster.Result{Names: timeline.Names{Machines: []string{"echo"}}})
	_, d := packed(t, s, mostBytes)
	if len(d.Events.At) != 2 || d.Events.Lane[1] != -1 || d.Texts[d.Events.Text[1]] != "gets an answer from echo: pong" || len(s.Events[1].Causes) != 1 {
		t.Errorf("events %+v with the texts %q", d.Events, d.Texts)
	}
}

func TestTheSameRunGivesTheSamePage(t *testing.T) {
	p := &Page{Title: "a run", Story: failedRun()}
	if !bytes.Equal(pageOf(t, p, mostBytes), pageOf(t, p, mostBytes)) {
		t.Error("two pages differ")
	}
}

// TestAPageNeedsNoStory checks that a page can have pictures alone, without the events of a run.
func TestAPageNeedsNoStory(t *testing.T) {
	b := pageOf(t, &Page{Title: "a history", Pictures: []Picture{{Title: "operations", HTML: "<p>ops</p>"}}}, mostBytes)
	if bytes.Contains(b, []byte("<p>ops</p>")) {
		t.Error("the picture is part of the page itself")
	}
}
