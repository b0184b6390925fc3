package checker_test

import (
	"bytes"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
)

// compacted returns a legal history of a compacted log. The log has lost the records at the offsets
// 0, 2, 4 and 5. The record at offset 4 was a tombstone of key x. Nobody has seen the record at
// offset 5, whose produce has an unknown outcome.
func compacted() *book {
	b := newBook()
	keyed := func(o *checker.Op, keys ...string) *checker.Op {
		o.Keys = keys
		return o
	}
	keyed(b.produce(0, "x1"), "x")                           // operation 1
	keyed(b.produce(1, "y1", "z1"), "y", "z")                // operation 2
	keyed(b.produce(3, "w1", "x-gone"), "w", "x")            // operation 3
	b.at(3).Tombstones = []int{1}                            //
	keyed(b.produce(0, "y-gone"), "y").Tombstones = []int{0} // operation 4, at offset 5
	b.at(4).Outcome, b.at(4).Return, b.at(4).UnknownAttempts = checker.Unknown, 0, 1
	keyed(b.produce(6, "z2"), "z") // operation 5
	keyed(b.produce(7, "v1"), "v") // operation 6
	b.list(8)                      // operation 7
	b.store("1 y1", "3 w1", "6 z2", "7 v1")
	// Operation 8 gets the record at offset 2, which is removed later. The records at the offsets 4
	// and 5 are already removed.
	f := b.fetch(8, 2)
	f.Fetched = []checker.FetchedRecord{{Offset: 2, Value: "z1"}, {Offset: 3, Value: "w1"}, {Offset: 6, Value: "z2"}}
	b.h.Logs[0].CompactedTo, b.h.Logs[0].CleanTo = 7, 7
	return b
}

// store sets the agreed log to the given records. In "3 w1", for example, 3 is the offset and w1
// the value.
func (b *book) store(records ...string) {
	b.h.Logs[0].Records = nil
	for _, r := range records {
		b.h.Logs[0].Records = append(b.h.Logs[0].Records, checker.LogRecord{Offset: int64(r[0] - '0'), Value: r[2:]})
	}
}

func TestCompactedHistory(t *testing.T) {
	for name, change := range map[string]func(b *book){
		"some records are gone":                                func(*book) {},
		"a key is deleted by a tombstone that nobody has seen": func(b *book) { b.store("3 w1", "6 z2", "7 v1") },
		"tombstones are within their limits": func(b *book) {
			b.at(6).Tombstones = []int{0}
			b.h.Logs[0].Tombstones = &checker.TombstoneLimits{KeptFromNs: b.at(3).CallNs, GoneBelow: 7}
		},
		"the log begins later": func(b *book) { b.h.Logs[0].StartOffset = 2; b.store("3 w1", "6 z2", "7 v1") },
		"an answer ends before the offset that was requested": func(b *book) {
			b.fetch(8, 4).Fetched = []checker.FetchedRecord{{Offset: 3, Value: "w1"}}
		},
		"a replica that is behind has other segments": func(b *book) {
			b.h.Logs[0].Replicas = digests(30, 30, 30)
			b.h.Logs[0].Replicas[2].Segments[0].Sum++
			b.h.Logs[0].Replicas[2].AppliedIndex--
		},
		"size and age": func(b *book) {
			b.h.Logs[0].StartOffset = 4
			b.store("6 z2", "7 v1")
			b.keeps(1000, 0)
			// The records z1 and x-gone are too young for retention to delete them, but compaction
			// may have removed them.
			b.expires(20_000, 3, b.at(2).CallNs-1)
			b.at(2).Keys[0] = "x"
		},
		"a young record was replaced by a produce that nobody has seen": func(b *book) {
			b.h.Logs[0].StartOffset = 6
			b.store("6 z2", "7 v1")
			b.keeps(0, 1)
			b.expires(20_000, 3, b.at(2).CallNs-1) // y1 is too young, but operation 4 may have replaced it
			b.expires(30_000, 6, 25_000)
		},
	} {
		b := compacted()
		change(b)
		report := check(t, b.h, checker.Options{Porcupine: true})
		if name == "a replica that is behind has other segments" {
			if violations(t, report, checker.ReplicasEqual) > 0 {
				t.Errorf("%s: %v", name, report.Violations)
			}
			continue
		}
		if !report.Passed() {
			t.Errorf("%s: %v", name, report.Violations)
		}
		if v, _ := report.Verdict(checker.Compaction); v.Checked == 0 {
			t.Errorf("%s: nothing was judged", name)
		}
	}
}

// become replaces the history of b by that of another book.
func (b *book) become(other *book) *book { *b = *other; return b }

var compactionPlants = []historyPlant{
	{"the newest record of a key is gone", checker.Compaction, func(b *book) { b.become(compacted()).store("1 y1", "6 z2", "7 v1") }},
	{"the newest record of a key is gone, and others of its batch too", checker.Compaction, func(b *book) {
		b.become(compacted()).at(4).Outcome = checker.Failed // so key y has no tombstone
		b.at(4).Return, b.at(4).UnknownAttempts = b.tick(), 0
		b.store("3 w1", "6 z2", "7 v1")
	}},
	{"a deleted key comes back", checker.Compaction, func(b *book) { b.become(compacted()).store("0 x1", "1 y1", "3 w1", "6 z2", "7 v1") }},
	{"a replaced record stays", checker.Compaction, func(b *book) { b.become(compacted()).store("1 y1", "2 z1", "3 w1", "6 z2", "7 v1") }},
	{"a tombstone is removed before consumers could read it", checker.Compaction, func(b *book) {
		b.become(compacted()).h.Logs[0].Tombstones = &checker.TombstoneLimits{KeptFromNs: b.at(3).CallNs - 1}
	}},
	{"a tombstone stays for ever", checker.Compaction, func(b *book) {
		b.become(compacted()).at(6).Tombstones = []int{0} // the record at offset 7
		b.h.Logs[0].Tombstones = &checker.TombstoneLimits{KeptFromNs: b.at(6).CallNs, GoneBelow: 8}
	}},
	{"a tombstone stays for ever in a batch with other records", checker.Compaction, func(b *book) {
		b.become(compacted()).at(3).Tombstones = []int{0, 1} // the records at the offsets 3 and 4
		b.h.Logs[0].Tombstones = &checker.TombstoneLimits{KeptFromNs: b.at(6).CallNs, GoneBelow: 4}
	}},
	{"a record is gone where nothing was compacted", checker.GaplessOffsets, func(b *book) { b.become(compacted()).h.Logs[0].CompactedTo, b.h.Logs[0].CleanTo = 5, 5 }},
	{"an acknowledged record is gone where nothing was compacted", checker.LostWrite, func(b *book) {
		b.become(compacted()).h.Logs[0].CompactedTo, b.h.Logs[0].CleanTo = 2, 2
	}},
	{"a compacted log goes back", checker.GaplessOffsets, func(b *book) { b.become(compacted()).store("1 y1", "6 z2", "3 w1", "7 v1") }},
	{"a compacted record moves", checker.LostWrite, func(b *book) { b.become(compacted()).store("1 y1", "2 w1", "6 z2", "7 v1") }},
	{"a fetch leaves out a record that was never removed", checker.PollSkip, func(b *book) {
		f := b.become(compacted()).at(8)
		f.Fetched = slices.Delete(f.Fetched, 1, 2)
	}},
	{"a fetch begins after a record that was never removed", checker.PollSkip, func(b *book) {
		f := b.become(compacted()).at(8)
		f.Fetched = f.Fetched[2:]
	}},
	{"a removed record had another value", checker.InconsistentOffsets, func(b *book) { b.become(compacted()).at(8).Fetched[0].Value = "x1" }},
	{"a compacted log was deleted too early", checker.Retention, func(b *book) {
		b.become(compacted()).h.Logs[0].StartOffset = 4
		b.store("6 z2", "7 v1")
		b.keeps(0, 1)
		b.expires(20_000, 4, b.at(2).CallNs) // the record w1 is too young to be deleted
	}},
	{"a batch was deleted too early, and only its end may have been replaced", checker.Retention, func(b *book) {
		b.become(compacted()).h.Logs[0].StartOffset = 5
		b.at(3).Tombstones = nil
		b.at(4).Keys = []string{"x"}
		b.store("6 z2", "7 v1")
		b.keeps(0, 1)
		b.expires(20_000, 5, b.at(2).CallNs)
	}},
	{"a record was deleted too early, before anything could replace it", checker.Retention, func(b *book) {
		b.become(compacted()).h.Logs[0].StartOffset = 4
		b.store("6 z2", "7 v1")
		b.keeps(0, 1)
		b.expires(b.at(8).CallNs, 4, b.at(2).CallNs)
		late := b.produce(0, "w2")
		late.Keys = []string{"w"}
		late.Outcome = checker.Unknown
		late.Return = 0
		late.UnknownAttempts = 1
	}},
	{"a record was deleted too early, and compaction had not reached it", checker.Retention, func(b *book) {
		b.become(newBook())
		b.produce(0, "a0").Keys = []string{"a"}
		b.produce(1, "w1").Keys = []string{"w"}
		b.produce(2, "w2").Keys = []string{"w"}
		b.store("2 w2")
		b.h.Logs[0].StartOffset = 2
		b.h.Logs[0].CompactedTo = 1
		b.keeps(0, 1)
		b.expires(20_000, 2, b.at(1).CallNs)
	}},
	{"a record was deleted too early, and its key was written again later", checker.Retention, func(b *book) {
		b.become(compacted()).h.Logs[0].StartOffset = 4
		b.keeps(0, 1)
		b.expires(b.at(8).CallNs, 4, b.at(2).CallNs)
		b.produce(8, "w2").Keys = []string{"w"}
		b.store("6 z2", "7 v1", "8 w2")
	}},
	{"a record was deleted too early, after a produce of unknown outcome", checker.Retention, func(b *book) {
		b.become(newBook())
		early := b.produce(0, "w0")
		early.Keys = []string{"w"}
		early.Outcome = checker.Unknown
		early.Return = 0
		early.UnknownAttempts = 1
		b.fetch(1, 0).Fetched = []checker.FetchedRecord{{Offset: 0, Value: "w0"}}
		b.produce(1, "w1").Keys = []string{"w"}
		b.produce(2, "z1").Keys = []string{"z"}
		b.store("2 z1")
		b.h.Logs[0].StartOffset = 2
		b.h.Logs[0].CompactedTo = 3
		b.keeps(0, 1)
		b.expires(20_000, 2, early.CallNs)
	}},
}

func TestCompactedHistoryIsKept(t *testing.T) {
	h := compacted().h
	h.Ops[0].Keys[0] = "\xff"
	h.Ops[4].Keys[0] = "base64:"
	got, err := checker.ReadHistory(bytes.NewReader(encode(t, h)))
	if err != nil || !reflect.DeepEqual(h, got) {
		t.Errorf("%v; read back:\n%s", err, encode(t, got))
	}
}

func TestValidateRefusesKeys(t *testing.T) {
	for says, spoil := range map[string]func(h *checker.History){
		"2 values, 1 keys":     func(h *checker.History) { h.Ops[1].Keys = h.Ops[1].Keys[:1] },
		"the tombstones [2]":   func(h *checker.History) { h.Ops[1].Tombstones = []int{2} },
		"the tombstones [1 0]": func(h *checker.History) { h.Ops[1].Tombstones = []int{1, 0} },
		"the tombstones [0]":   func(h *checker.History) { h.Ops[1].Keys, h.Ops[1].Tombstones = nil, []int{0} },
		"unread ranges":        func(h *checker.History) { h.Logs[0].Unread = []checker.OffsetRange{{Base: 1, End: 2}} },
		"must be compacted up": func(h *checker.History) { h.Logs[0].CleanTo = 8 },
		"up to offset -1":      func(h *checker.History) { h.Logs[0].CompactedTo = -1 },
	} {
		h := compacted().h
		spoil(h)
		if err := h.Validate(); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("want %q, got %v", says, err)
		}
	}
}
