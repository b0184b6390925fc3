package ship_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/netmodel"
)

// spoil returns a copy of the files in which one byte of one file is changed.
func spoil(files map[string][]byte, name string) map[string][]byte {
	bad := map[string][]byte{}
	for n, b := range files {
		bad[n] = slices.Clone(b)
	}
	bad[name][len(bad[name])/2] ^= 1
	return bad
}

// TestDamagedSource checks that a node with a damaged copy of a file gets a damage report, and that
// the file then comes from another node. The other files must still come from the first node.
func TestDamagedSource(t *testing.T) {
	w := newWorld(t, 30, 3, small)
	files := randomFiles(30, 3000, 2000)
	w.replicate(files)
	ref := w.offer(10)
	w.host(2).files = spoil(files, "0000.log")
	w.mustStage(ref, files)
	if got := w.host(2).suspects; len(got) != 1 || got[0] != "0000.log" {
		t.Errorf("node 2 got damage reports for %v", got)
	}
	if got := w.host(3).reads; got != 10 {
		t.Errorf("%d reads at node 3", got)
	}
}

// TestMixedSources checks a file whose pieces came from two nodes, one of which has a damaged copy.
// It is unknown which copy is damaged, so the file must be fetched again from one node alone.
func TestMixedSources(t *testing.T) {
	w := newWorld(t, 31, 3, small)
	files := randomFiles(31, 6000)
	w.replicate(files)
	ref := w.offer(10)
	w.host(3).files = spoil(files, "0000.log")
	o := w.stage(ref, nil)
	w.until(func() bool { return w.host(1).p.ship.Progress(group) > 1000 })
	w.host(2).files = nil // node 2 does not serve for a while, so node 3 sends the remaining pieces
	w.until(func() bool { return w.host(1).p.ship.Progress(group) > 5000 })
	w.host(2).files = files
	w.until(func() bool { return o.done > 0 })
	// Node 2 was dropped as a source because it did not have the files for a while. Node 3 then
	// sent the whole file, and its copy is damaged.
	if !errors.Is(o.err, ship.ErrSources) || !strings.Contains(o.err.Error(), "node 2: not here") || !strings.Contains(o.err.Error(), "node 3: its copy is damaged") {
		t.Fatalf("got %v", o.err)
	}
	if got := w.host(2).suspects; len(got) != 0 {
		t.Errorf("node 2 got damage reports for %v", got)
	}
	w.mustStage(ref, files)
}

// TestSlowDamagedSource fetches a file from a node that has a damaged copy and is so slow that its
// answers arrive only after the download has switched to another node, which is not reachable. The
// slow node must be asked for the whole file only once, and the transfer must end.
func TestSlowDamagedSource(t *testing.T) {
	for damaged, unreachable := range map[env.NodeID]env.NodeID{2: 3, 3: 2} {
		w := newWorld(t, 44, 3, small)
		files := randomFiles(44, 200)
		w.replicate(files)
		w.host(damaged).files = spoil(files, "0000.log")
		w.net.SetLink(netmodel.Addr(damaged), 1, netmodel.Link{Base: 4 * small.ChunkTimeout})
		w.net.Cut(1, netmodel.Addr(unreachable))
		o := w.fetch(info("0000.log", files["0000.log"]))
		w.until(func() bool { return o.done > 0 })
		if !errors.Is(o.err, ship.ErrSources) || !strings.Contains(o.err.Error(), fmt.Sprintf("node %d: its copy is damaged", damaged)) {
			t.Errorf("node %d is damaged: got %v", damaged, o.err)
		}
		w.pass(time.Minute)
		if got := w.host(damaged).suspects; len(got) != 1 {
			t.Errorf("node %d got %d damage reports", damaged, len(got))
		}
	}
}

// TestMissingFileCostsNoTimeout checks that a download does not wait for a timeout if a source
// answers that it does not have the file.
func TestMissingFileCostsNoTimeout(t *testing.T) {
	w := newWorld(t, 42, 4, small)
	files := randomFiles(42, 3000)
	w.host(2).files, w.host(3).files, w.host(4).files = map[string][]byte{}, nil, files
	begin := w.k.Now()
	o := w.fetch(info("0000.log", files["0000.log"]))
	w.until(func() bool { return o.done > 0 })
	if took := time.Duration(w.k.Now() - begin); o.err != nil || took > small.ChunkTimeout {
		t.Errorf("%v after %v", o.err, took)
	}
}

// TestAnUnthrottledSnapshotSoonGivesUpASilentSource lets the leader lack a file of its snapshot, while the other
// source is down.
func TestAnUnthrottledSnapshotSoonGivesUpASilentSource(t *testing.T) {
	w := newWorld(t, 42, 3, small)
	w.replicate(randomFiles(42, 3000))
	ref := w.offer(10)
	w.host(2).files = map[string][]byte{}
	w.host(3).crash(true, diskmodel.LoseAll)
	p := w.host(1).p
	p.Do(func() { p.ship.Unthrottle(group, time.Hour) })
	begin := w.k.Now()
	o := w.stage(ref, nil)
	w.until(func() bool { return o.done > 0 })
	if took := time.Duration(w.k.Now() - begin); !errors.Is(o.err, ship.ErrSources) || took > small.ChunkTimeout {
		t.Errorf("%v after %v", o.err, took)
	}
}

func TestARepairStopsWaitingForARemovedNode(t *testing.T) {
	w := newWorld(t, 43, 2, small)
	files := randomFiles(43, 3000)
	w.host(2).crash(true, diskmodel.LoseAll)
	o := w.fetch(info("0000.log", files["0000.log"]))
	w.pass(small.ChunkTimeout / 2)
	w.host(2).removed = true
	w.pass(small.ChunkTimeout)
	if !errors.Is(o.err, ship.ErrSources) || errors.Is(o.err, ship.ErrGone) {
		t.Errorf("got %v", o.err)
	}
}

func TestDamageIsReportedBesideAMissingFile(t *testing.T) {
	w := newWorld(t, 45, 3, small)
	files := randomFiles(45, 3000)
	w.host(2).files = spoil(files, "0000.log")
	w.host(3).files = map[string][]byte{}
	o := w.fetch(info("0000.log", files["0000.log"]))
	w.until(func() bool { return o.done > 0 })
	if !errors.Is(o.err, ship.ErrDamaged) || !errors.Is(o.err, ship.ErrGone) {
		t.Errorf("got %v", o.err)
	}
}

// TestAllSourcesBad checks that the error says for each node why it could not deliver the file.
func TestAllSourcesBad(t *testing.T) {
	w := newWorld(t, 32, 5, small)
	files := randomFiles(32, 3000)
	w.replicate(spoil(files, "0000.log"))
	w.host(3).readErr = errors.New("checksum mismatch")
	w.host(4).files = nil
	w.host(5).files = map[string][]byte{"0000.log": files["0000.log"][:2000]}
	o := w.fetch(info("0000.log", files["0000.log"]))
	w.until(func() bool { return o.done > 0 })
	for _, why := range []string{"node 2: its copy is damaged", "node 3: damaged", "node 4: not here", "node 5: gone"} {
		if !errors.Is(o.err, ship.ErrSources) || !strings.Contains(o.err.Error(), why) {
			t.Errorf("%q is missing in %v", why, o.err)
		}
	}
	w.host(5).files = files
	again := w.fetch(info("0000.log", files["0000.log"]))
	w.until(func() bool { return again.done > 0 })
	if b, _ := w.host(1).disk.ReadRaw(dir + "/stage.repair.file.0000.log"); again.err != nil || !bytes.Equal(b, files["0000.log"]) {
		t.Fatalf("%v, %d bytes", again.err, len(b))
	}
}

// TestSourceServesLonger checks that a node whose copy of a file has grown can still serve the
// shorter version that a manifest lists.
func TestSourceServesLonger(t *testing.T) {
	w := newWorld(t, 33, 2, small)
	files := randomFiles(33, 3000)
	w.replicate(files)
	f := machine.FileInfo{Name: "0000.log", Bytes: 1234, Sum: sum(files["0000.log"][:1234])}
	o := w.fetch(f)
	w.until(func() bool { return o.done > 0 })
	if b, _ := w.host(1).disk.ReadRaw(dir + "/stage.repair.file.0000.log"); o.err != nil || !bytes.Equal(b, files["0000.log"][:1234]) {
		t.Fatalf("%v, %d bytes", o.err, len(b))
	}
}

// TestManyRepairs checks that several files of one directory are repaired concurrently, while a
// snapshot is staged there.
func TestManyRepairs(t *testing.T) {
	w := newWorld(t, 34, 3, small)
	files := randomFiles(34, 3000, 2000, 2500)
	w.replicate(files)
	s := w.stage(w.offer(10), nil)
	var all []*outcome
	for _, name := range []string{"0000.log", "0001.log", "0002.log"} {
		all = append(all, w.fetch(info(name, files[name])))
	}
	w.until(func() bool {
		return s.done > 0 && !slices.ContainsFunc(all, func(o *outcome) bool { return o.done == 0 })
	})
	w.check(s, files)
	for i, o := range all {
		name := o.staged.Manifest.Files[0].Name
		if b, _ := w.host(1).disk.ReadRaw(dir + "/stage.repair.file." + name); o.err != nil || !bytes.Equal(b, files[name]) {
			t.Errorf("repair %d: %v", i, o.err)
		}
		discarded := false
		o.staged.Discard(func(err error) { discarded = err == nil })
		w.until(func() bool { return discarded })
	}
	w.check(s, files)
	if got := w.leftovers(); len(got) != 5 {
		t.Errorf("left: %v", got)
	}
}

// keeper is a state machine that already has files.
type keeper struct {
	machine.StateMachine
	claims, intact []bool
	asked          []string
}

func (k *keeper) Keeps(machine.Manifest) []bool { return k.claims }
func (k *keeper) Verify(f machine.FileInfo, done func(bool, error)) {
	k.asked = append(k.asked, f.Name)
	i := len(k.asked) - 1
	if k.intact[i] {
		done(true, nil)
		return
	}
	done(true, env.ErrIO)
}

// TestKeeps checks that files are not fetched if the state machine has them and can verify them.
func TestKeeps(t *testing.T) {
	w := newWorld(t, 35, 2, small)
	files := randomFiles(35, 3000, 2000, 2500)
	w.replicate(files)
	// This stages all files. The next transfer must remove the staged copies of files that the
	// state machine has.
	w.mustStage(w.offer(10), files)
	k := &keeper{claims: []bool{true, false, true}, intact: []bool{true, false}}
	o := w.stage(w.offer(10), k)
	w.until(func() bool { return o.done > 0 })
	if o.err != nil || o.staged.Bytes != 4500 || !slices.Equal(k.asked, []string{"0000.log", "0002.log"}) {
		t.Errorf("%v, %+v, verified %v", o.err, o.staged, k.asked)
	}
	if got := w.leftovers(); slices.Contains(got, "stage.file.0000.log") || !slices.Contains(got, "stage.file.0002.log") {
		t.Errorf("staged: %v", got)
	}
}

// beginner is a state machine that has only the beginnings of files.
type beginner struct {
	machine.StateMachine
	files map[string][]byte
	fails bool
}

func (b *beginner) Begins(f machine.FileInfo) int64 { return int64(len(b.files[f.Name])) }
func (b *beginner) ReadAt(file string, off int64, n int, done func([]byte, error)) {
	if b.fails {
		done(nil, env.ErrIO)
		return
	}
	done(b.files[file][off:][:n], nil)
}

// TestBeginnings checks that a node copies the beginning of a file from its own state machine, and
// fetches only the rest from other nodes. If the copied bytes are wrong or cannot be read, it must
// fetch the whole file.
func TestBeginnings(t *testing.T) {
	files := randomFiles(43, 5000, 3000)
	part := map[string][]byte{"0000.log": files["0000.log"][:4200]}
	for name, c := range map[string]struct {
		own              *beginner
		fetched, resumed int64
	}{
		"right":      {&beginner{files: part}, 800 + 3000, 4200},
		"wrong":      {&beginner{files: spoil(part, "0000.log")}, 800 + 5000 + 3000, 0},
		"unreadable": {&beginner{files: part, fails: true}, 5000 + 3000, 0},
		"longer":     {&beginner{files: map[string][]byte{"0001.log": append(bytes.Clone(files["0001.log"]), 1, 2)}}, 5000, 3000},
	} {
		w := newWorld(t, 43, 3, small)
		w.replicate(files)
		ref := w.offer(10)
		o := w.stage(ref, c.own)
		w.until(func() bool { return o.done > 0 })
		w.check(o, files)
		if got := w.host(1).p.ship.Stats().ReceivedBytes - ref.Bytes; got != c.fetched {
			t.Errorf("%s: %d bytes fetched, want %d", name, got, c.fetched)
		}
		if o.staged.Bytes != 8000 || o.staged.Resumed != c.resumed {
			t.Errorf("%s: %d bytes staged, %d of them resumed, want %d", name, o.staged.Bytes, o.staged.Resumed, c.resumed)
		}
	}
}

// TestWrongStagedBeginning stages a file that is longer than its staged version and begins with other
// bytes. The staged bytes must be discarded, and must not count as resumed.
func TestWrongStagedBeginning(t *testing.T) {
	w := newWorld(t, 45, 3, small)
	files := randomFiles(45, 5000, 3000)
	older := spoil(files, "0000.log")
	older["0000.log"] = older["0000.log"][:4200]
	w.replicate(older)
	w.mustStage(w.offer(10), older)
	w.replicate(files)
	o := w.mustStage(w.offer(20), files)
	if o.staged.Bytes != 8000 || o.staged.Resumed != 3000 {
		t.Errorf("%d bytes staged, %d of them resumed", o.staged.Bytes, o.staged.Resumed)
	}
	last := w.host(1).events[len(w.host(1).events)-2]
	if last.Kind != env.EventSnapshotResumed || last.Length != 3000 {
		t.Errorf("traced %+v", last)
	}
}

// TestServer checks that requests beyond the limits are refused and that invalid requests are
// ignored.
func TestServer(t *testing.T) {
	cfg := small
	cfg.ServeQueue, cfg.PeerQueue, cfg.SendBytes = 5, 3, 1000
	w := newWorld(t, 36, 4, cfg)
	w.replicate(randomFiles(36, 3000))
	s := w.host(2).p
	ask := func(from env.NodeID, o wire.Fetch) {
		s.Do(func() { s.ship.Receive(from, wire.Message{Group: group, Control: &o}) })
	}
	good := wire.Fetch{File: "0000.log", FileBytes: 3000, Length: 1000}
	for _, bad := range []wire.Fetch{
		{File: "0000.log", FileBytes: 3000},                              // no Length
		{File: "0000.log", FileBytes: 3000, Length: 3001},                // beyond the end
		{File: "0000.log", FileBytes: 3000, Offset: 3000, Length: 1},     // beyond the end
		{File: "../journal", FileBytes: 3000, Length: 1},                 // invalid name
		{File: "0000.log", FileBytes: 1 << 40, Length: 1<<32 - 1},        // too many bytes
		{File: "", FileBytes: 1 << 62, Offset: 1 << 62, Length: 1 << 10}, // far beyond the end
	} {
		ask(1, bad)
	}
	s.Do(func() { s.ship.Receive(1, wire.Message{Group: group, Control: &wire.DamageReport{File: "../journal"}}) })
	if got := s.ship.Stats(); w.host(2).reads != 0 || got.Refused != 0 || len(w.host(2).suspects) != 0 {
		t.Fatalf("%d reads, %+v, %v", w.host(2).reads, got, w.host(2).suspects)
	}
	// The first request is served at once. Its repetition and the next two requests wait in the
	// queue. The last three requests are refused.
	for id := range uint64(6) {
		good.ID, good.Offset = id, int64(id)
		ask(1, good)
		good.ID += 10
		// This repeats the request with another id. It must not take another place in the queue.
		ask(1, good)
	}
	if got := s.ship.Stats().Refused; got != 6 { // three requests, each sent twice
		t.Errorf("refused %d", got)
	}
	for id := range uint64(3) {
		good.ID, good.Offset = id, int64(id)
		ask(3, good)
	}
	if got := s.ship.Stats().Refused; got != 7 {
		t.Errorf("refused %d", got)
	}
	s.Do(func() { s.PeerDown(1) })
	w.pass(time.Minute)
	if got := w.host(2).reads; got != 3 {
		t.Errorf("%d reads, although the node that sent the requests is down", got)
	}
}

// TestBusySource checks that a busy node is asked again, and that another node is asked if it stays
// busy.
func TestBusySource(t *testing.T) {
	cfg := small
	cfg.Window = 6
	w := newWorld(t, 37, 3, cfg)
	files := randomFiles(37, 9000)
	w.replicate(files)
	busy := cfg
	busy.ServeQueue, busy.SendBytes = 1, 1
	w.host(2).p.end()
	w.host(2).cfg = busy
	w.host(2).boot()
	w.mustStage(w.offer(10), files)
	if s := w.host(1).p.ship.Stats(); s.Busy == 0 || s.Switched == 0 {
		t.Errorf("%+v", s)
	}
}

// TestSourceWithAShortQueue checks that a piece which a node has refused is requested again as soon as that node
// has delivered another one.
func TestSourceWithAShortQueue(t *testing.T) {
	cfg := small
	cfg.Window, cfg.ServeQueue, cfg.ChunkTimeout = 6, 2, time.Minute
	w := newWorld(t, 37, 2, cfg)
	files := randomFiles(37, 9000, 9000, 9000)
	w.replicate(files)
	began := w.k.Now()
	w.mustStage(w.offer(10), files)
	if took, s := time.Duration(w.k.Now()-began), w.host(1).p.ship.Stats(); s.Busy == 0 || took > cfg.ChunkTimeout/8 {
		t.Errorf("the transfer took %v: %+v", took, s)
	}
}

// TestOffers checks that a manifest is served until Withdraw was called as often as Offer.
func TestOffers(t *testing.T) {
	w := newWorld(t, 38, 2, small)
	w.replicate(randomFiles(38, 300))
	ref := w.offer(10)
	if again := w.offer(10); again != ref {
		t.Errorf("the same snapshot has two references: %v, %v", ref, again)
	}
	s := w.host(2).p.ship
	s.Withdraw(ref)
	w.mustStage(ref, w.host(2).files)
	s.Withdraw(ref)
	s.Withdraw(ref) // a Withdraw without an Offer has no effect
	ref.Sum++
	o := w.stage(ref, nil)
	w.until(func() bool { return o.done > 0 })
	if !errors.Is(o.err, ship.ErrSources) || !strings.Contains(o.err.Error(), "the manifest: node 2: gone") {
		t.Errorf("got %v", o.err)
	}
	if _, err := s.Offer(group, machine.Manifest{Files: []machine.FileInfo{{Name: "a/b"}}}); !errors.Is(err, ship.ErrManifest) {
		t.Errorf("a bad manifest is offered: %v", err)
	}
}

// TestManifestOfAnotherGroup checks that staging fails if the reference has the checksum of another
// group's manifest.
func TestManifestOfAnotherGroup(t *testing.T) {
	w := newWorld(t, 39, 2, small)
	w.replicate(randomFiles(39, 300))
	ref, err := w.host(2).p.ship.Offer(group, manifestOf(10, w.host(2).files))
	if err != nil {
		t.Fatal(err)
	}
	foreign, err := w.host(2).p.ship.Offer(8, manifestOf(10, w.host(2).files))
	if err != nil {
		t.Fatal(err)
	}
	ref.Sum = foreign.Sum // the checksum of another group's manifest, which has the same length
	o := w.stage(ref, nil)
	w.until(func() bool { return o.done > 0 })
	if o.err == nil || len(w.leftovers()) > 0 {
		t.Errorf("got %v, %v", o.err, w.leftovers())
	}
}

// TestClose checks that no callback runs and nothing is sent after Close.
func TestClose(t *testing.T) {
	w := newWorld(t, 40, 2, small)
	w.replicate(randomFiles(40, 9000))
	ref := w.offer(10)
	o := w.stage(ref, nil)
	w.until(func() bool { return w.host(1).p.ship.Progress(group) > 1000 })
	w.host(1).p.ship.Close()
	w.host(2).p.ship.Close()
	w.pass(time.Minute)
	if o.done != 0 || w.host(2).p.ship.Stats().Refused != 0 {
		t.Errorf("done %d times: %v", o.done, o.err)
	}
}

// TestUnrequestedChunks checks that chunks have no effect if they were not requested, come from the
// wrong node or were altered.
func TestUnrequestedChunks(t *testing.T) {
	w := newWorld(t, 41, 3, small)
	files := randomFiles(41, 3000)
	w.replicate(files)
	o := w.stage(w.offer(10), nil)
	p := w.host(1).p
	w.until(func() bool { return len(w.host(1).asked) > 5 })
	for _, id := range append(w.host(1).asked, 0, 1) {
		for _, code := range []wire.Code{wire.OK, wire.Gone, wire.Full} {
			p.Do(func() {
				forged := &wire.Chunk{ID: id, Code: code, Data: []byte("forged")}
				empty := &wire.Chunk{ID: id, Code: code, File: "0000.log"}
				p.ship.Receive(3, wire.Message{Group: group, Control: forged})
				p.ship.Receive(3, wire.Message{Group: group, Control: empty})
				p.ship.Receive(3, wire.Message{Group: group, Control: &wire.SnapshotStatus{Index: id}})
				p.ship.Receive(3, wire.Message{Group: group})
			})
		}
	}
	w.until(func() bool { return o.done > 0 })
	w.check(o, files)
	if s := p.ship.Stats(); s.Switched != 0 || s.ReceivedBytes > 3300 {
		t.Errorf("%+v", s)
	}
}
