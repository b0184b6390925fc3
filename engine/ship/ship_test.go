package ship_test

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/netmodel"
)

func TestStage(t *testing.T) {
	w := newWorld(t, 1, 3, small)
	files := randomFiles(1, 5000, 0, 300, 2999, 1)
	w.replicate(files)
	o := w.mustStage(w.offer(10), files)
	if o.staged.Bytes != 8300 || o.staged.Resumed != 0 || string(o.staged.Manifest.Body) != "body" || string(o.staged.Manifest.Checkpoint.Meta) != "meta" {
		t.Errorf("got %+v", o.staged)
	}
	last := w.host(1).events[len(w.host(1).events)-1]
	if last.Kind != env.EventSnapshotStaged || last.Index != 10 || last.Length != 8300 || last.Replica != 101 || last.Group != group {
		t.Errorf("traced %+v", last)
	}
	if w.host(2).reads == 0 || w.host(3).reads != 0 {
		t.Errorf("%d reads at the sender, %d at another node", w.host(2).reads, w.host(3).reads)
	}
}

// links are the unreliable networks that the tests use.
var links = map[string]netmodel.Link{
	"good":       netmodel.DefaultLink(),
	"lossy":      {Base: time.Millisecond, Jitter: 5 * time.Millisecond, LossPPM: 100_000},
	"repeating":  {Base: time.Millisecond, Jitter: 5 * time.Millisecond, DuplicatePPM: 300_000},
	"reordering": {Base: time.Millisecond, ReorderPPM: 300_000, ReorderBy: 300 * time.Millisecond},
	"corrupting": {Base: time.Millisecond, CorruptPPM: 100_000},
	"slow":       {Base: 20 * time.Millisecond, BytesPerSecond: 20_000, QueueBytes: 2000},
	"awful": {
		Base: 5 * time.Millisecond, Jitter: 20 * time.Millisecond, LossPPM: 80_000, DuplicatePPM: 80_000, ReorderPPM: 80_000,
		ReorderBy: 300 * time.Millisecond, CorruptPPM: 50_000, TailPPM: 50_000, Tail: 10 * time.Millisecond,
	},
}

func TestBadLinks(t *testing.T) {
	for name, link := range links {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(20) {
				w := newWorld(t, seed, 3, small)
				w.net.SetDefault(link)
				files := randomFiles(seed, 4000, 10, 3333)
				w.replicate(files)
				w.mustStage(w.offer(10), files)
			}
		})
	}
}

// TestDeterminism checks that a run depends only on its seed.
func TestDeterminism(t *testing.T) {
	run := func() uint64 {
		w := newWorld(t, 16, 3, small)
		w.net.SetDefault(links["awful"])
		files := randomFiles(16, 4000, 10, 3333)
		w.replicate(files)
		a, b := w.stage(w.offer(10), nil), w.fetch(info("0000.log", files["0000.log"]))
		w.until(func() bool { return a.done > 0 && b.done > 0 })
		return w.k.Hash()
	}
	if a, b := run(), run(); a != b {
		t.Errorf("%x, then %x", a, b)
	}
}

// TestSenderCrashes makes the sender crash during a transfer, and restart or stay down. The
// transfer must succeed, or fail because the manifest is lost with the sender.
func TestSenderCrashes(t *testing.T) {
	for _, back := range []bool{true, false} {
		for after := 5 * time.Millisecond; after < 100*time.Millisecond; after += 5 * time.Millisecond {
			w := newWorld(t, uint64(after), 3, small)
			files := randomFiles(2, 9000, 4000)
			w.replicate(files)
			o := w.stage(w.offer(10), nil)
			w.pass(after)
			w.host(2).crash(true, diskmodel.LossAny)
			if back {
				w.pass(50 * time.Millisecond)
				w.host(2).boot()
			}
			w.until(func() bool { return o.done > 0 })
			if o.err != nil {
				// Only the sender has the manifest. If the sender was gone before it had sent the
				// manifest, staging must fail with ErrSources.
				if !errors.Is(o.err, ship.ErrSources) || len(w.leftovers()) > 0 {
					t.Fatalf("after %v, back %v: %v, %v", after, back, o.err, w.leftovers())
				}
				continue
			}
			w.check(o, files)
		}
	}
}

// TestSourceSwitches checks that another member sends the files if the first one is gone for good.
func TestSourceSwitches(t *testing.T) {
	w := newWorld(t, 3, 4, small)
	files := randomFiles(3, 9000, 4000)
	w.replicate(files)
	w.host(3).files = nil // node 3 has no replica
	o := w.stage(w.offer(10), nil)
	w.until(func() bool { return w.host(1).p.ship.Progress(group) > 2000 })
	w.host(2).crash(true, diskmodel.LoseAll)
	w.until(func() bool { return o.done > 0 })
	w.check(o, files)
	if s := w.host(1).p.ship.Stats(); s.Switched < 2 || w.host(4).reads == 0 {
		t.Errorf("%+v, %d reads at node 4", s, w.host(4).reads)
	}
}

// TestDeadOfferCostsItsTimeoutsOnce checks a snapshot of many files if the node that has offered it
// stops answering. Only the first file may wait for that node. The others must be requested from the
// node that has delivered the first one.
func TestDeadOfferCostsItsTimeoutsOnce(t *testing.T) {
	w := newWorld(t, 29, 3, small)
	files := randomFiles(29, slices.Repeat([]int{600}, 20)...)
	w.replicate(files)
	o := w.stage(w.offer(10), nil)
	w.until(func() bool { return w.host(1).p.ship.Progress(group) > 0 })
	w.net.Cut(1, 2)
	began := w.k.Now()
	w.until(func() bool { return o.done > 0 })
	w.check(o, files)
	if took := time.Duration(w.k.Now() - began); took > 5*small.ChunkTimeout {
		t.Errorf("20 files took %v; a timeout is %v", took, small.ChunkTimeout)
	}
}

// TestASilentSourceCostsOneTimeout checks that a transfer passes over silent nodes to one that is up. A source that
// sends other messages may just have lost a request, and gets a second one.
func TestASilentSourceCostsOneTimeout(t *testing.T) {
	for _, c := range []struct {
		hears       []env.NodeID
		least, most time.Duration // in timeouts
	}{
		{hears: []env.NodeID{4}, least: 0, most: 2},
		{hears: []env.NodeID{2, 4}, least: 3, most: 5},
	} {
		w := newWorld(t, 30, 4, small)
		files := randomFiles(30, 9000)
		w.replicate(files)
		w.host(1).hears = c.hears
		o := w.stage(w.offer(10), nil)
		w.until(func() bool { return w.host(1).p.ship.Progress(group) > 0 })
		w.net.Cut(1, 2)
		w.net.Cut(1, 3)
		began := w.k.Now()
		w.until(func() bool { return o.done > 0 })
		w.check(o, files)
		if took := time.Duration(w.k.Now() - began); took < c.least*small.ChunkTimeout || took > c.most*small.ChunkTimeout {
			t.Errorf("with messages from %v the file took %v; a timeout is %v", c.hears, took, small.ChunkTimeout)
		}
	}
}

// TestThrottle checks that the sending and the receiving node stay below their limits of bytes per
// second, but come close to them.
func TestThrottle(t *testing.T) {
	for name, cfg := range map[string]ship.Config{
		"asking":  {ChunkBytes: 1000, Window: 8, ReceiveBytes: 50_000},
		"serving": {ChunkBytes: 1000, Window: 8, SendBytes: 50_000},
	} {
		w := newWorld(t, 4, 2, cfg)
		files := randomFiles(4, 60_000, 40_000)
		w.replicate(files)
		begin := w.k.Now()
		o := w.stage(w.offer(10), nil)
		for o.done == 0 {
			w.pass(10 * time.Millisecond)
			passed := time.Duration(w.k.Now() - begin)
			if got, most := w.host(1).p.ship.Stats().ReceivedBytes, int64(passed*50_000/time.Second)+2*1000; got > most {
				t.Fatalf("%s: %d bytes after %v", name, got, passed)
			}
		}
		w.check(o, files)
		if took := time.Duration(w.k.Now() - begin); took > 2300*time.Millisecond {
			t.Errorf("%s: 100,000 bytes at 50,000 a second took %v", name, took)
		}
	}
}

// TestSlowLink checks that a transfer succeeds on a link that needs more than the timeout for each
// piece, and that repeated requests do not fill the link.
func TestSlowLink(t *testing.T) {
	for nodes := 2; nodes <= 4; nodes++ {
		w := newWorld(t, 14, nodes, ship.Config{ChunkBytes: 8000, ChunkTimeout: 200 * time.Millisecond})
		w.net.SetDefault(netmodel.Link{Base: time.Millisecond, BytesPerSecond: 20_000})
		files := randomFiles(14, 100_000, 60_000)
		w.replicate(files)
		begin := w.k.Now()
		w.mustStage(w.offer(10), files)
		sent := int64(0)
		for _, h := range w.hosts {
			sent += h.p.ship.Stats().SentBytes
		}
		if took := time.Duration(w.k.Now() - begin); took > 16*time.Second || sent > 300_000 {
			t.Errorf("%d nodes: 160,000 bytes at 20,000 a second took %v, sent were %d", nodes, took, sent)
		}
	}
}

// TestSlowServer checks that a server whose byte limit delays a piece sends this piece only once,
// even if it is requested again in the meantime.
func TestSlowServer(t *testing.T) {
	for rate := int64(1000); rate <= 6000; rate += 1000 {
		w := newWorld(t, 19, 2, ship.Config{ChunkBytes: 1000, Window: 8, ChunkTimeout: 2 * time.Second, SendBytes: rate})
		files := randomFiles(19, 60_000)
		w.replicate(files)
		o := w.fetch(info("0000.log", files["0000.log"]))
		w.until(func() bool { return o.done > 0 })
		// Some pieces may be sent twice, because their answer was already on its way when they were
		// requested again.
		if sent := w.host(2).p.ship.Stats().SentBytes; o.err != nil || sent > 64_000 {
			t.Errorf("%d bytes a second: sent %d for 60,000: %v", rate, sent, o.err)
		}
	}
}

// TestLossCostsLittle checks that a lost piece is requested again before its timeout if later
// pieces have arrived.
func TestLossCostsLittle(t *testing.T) {
	w := newWorld(t, 17, 2, ship.Config{ChunkBytes: 1000, Window: 8, ChunkTimeout: 2 * time.Second})
	w.net.SetDefault(netmodel.Link{Base: time.Millisecond, LossPPM: 20_000})
	files := randomFiles(17, 1_000_000)
	w.replicate(files)
	begin := w.k.Now()
	w.mustStage(w.offer(10), files)
	// About 40 of the 1,000 pieces, or of their requests, are lost.
	if took := time.Duration(w.k.Now() - begin); took > 20*time.Second {
		t.Errorf("took %v", took)
	}
}

// TestLostWindowCostsOneTimeout checks the loss of all requests of a window. No later answer can
// then show the loss, so the first piece waits for its timeout. As soon as it has arrived, the
// other pieces must be requested again.
func TestLostWindowCostsOneTimeout(t *testing.T) {
	const timeout = 2 * time.Second
	w := newWorld(t, 18, 2, ship.Config{ChunkBytes: 1000, Window: 4, ChunkTimeout: timeout})
	files := randomFiles(18, 4000)
	w.replicate(files)
	w.net.Cut(1, 2)
	begin := w.k.Now()
	o := w.fetch(info("0000.log", files["0000.log"]))
	w.pass(timeout / 4)
	w.net.Heal(1, 2)
	w.until(func() bool { return o.done > 0 })
	if took := time.Duration(w.k.Now() - begin); o.err != nil || took < timeout || took > timeout+timeout/10 {
		t.Errorf("took %v: %v", took, o.err)
	}
}

// TestTimeoutRecoversOverSmallFiles checks that a timeout that was doubled after a loss returns to
// its normal length, even if no file is as long as a window.
func TestTimeoutRecoversOverSmallFiles(t *testing.T) {
	const timeout = 2 * time.Second
	w := newWorld(t, 19, 2, ship.Config{ChunkBytes: 1000, Window: 4, ChunkTimeout: timeout})
	sizes := make([]int, 90)
	for i := range sizes {
		sizes[i] = 600
	}
	files := randomFiles(19, sizes...)
	w.replicate(files)
	begin := w.k.Now()
	o := w.stage(w.offer(10), nil)
	for _, at := range []int64{6_000, 24_000, 42_000} {
		w.until(func() bool { return w.host(1).p.ship.Progress(group) >= at })
		w.net.Cut(1, 2)
		w.pass(timeout / 10)
		w.net.Heal(1, 2)
	}
	w.until(func() bool { return o.done > 0 })
	if took := time.Duration(w.k.Now() - begin); o.err != nil || took > 4*timeout {
		t.Errorf("three losses took %v: %v", took, o.err)
	}
}

// TestBudgetIsShared checks that two concurrent transfers share the limit of bytes per second.
func TestBudgetIsShared(t *testing.T) {
	w := newWorld(t, 5, 2, ship.Config{ChunkBytes: 1000, ReceiveBytes: 50_000})
	files := randomFiles(5, 50_000, 50_000)
	w.replicate(files)
	a, b := w.fetch(info("0000.log", files["0000.log"])), w.fetch(info("0001.log", files["0001.log"]))
	w.until(func() bool { return a.done > 0 && b.done > 0 })
	if at := time.Duration(w.k.Now()); a.err != nil || b.err != nil || at < 1900*time.Millisecond || at > 2300*time.Millisecond {
		t.Errorf("took %v: %v, %v", at, a.err, b.err)
	}
}

// TestFullDisk checks that staging on a full disk fails with ErrNoSpace and removes all staged
// files, and that it succeeds once there is room.
func TestFullDisk(t *testing.T) {
	for after := time.Millisecond; after < 60*time.Millisecond; after += time.Millisecond {
		w := newWorld(t, 6, 2, small)
		files := randomFiles(6, 5000, 5000)
		w.replicate(files)
		ref := w.offer(10)
		o := w.stage(ref, nil)
		w.pass(after)
		w.host(1).disk.SetFull(true)
		w.until(func() bool { return o.done > 0 })
		if o.err == nil {
			w.check(o, files)
			continue
		}
		if !errors.Is(o.err, env.ErrNoSpace) || errors.Is(o.err, ship.ErrDisk) || len(w.leftovers()) > 0 {
			t.Fatalf("after %v: %v, left %v", after, o.err, w.leftovers())
		}
		w.host(1).disk.SetFull(false)
		w.mustStage(ref, files)
	}
}

// TestFullAtEveryStep fills the disk at each operation in turn. Staging must either succeed, or
// fail with ErrNoSpace and remove all staged files. It must succeed once there is room.
func TestFullAtEveryStep(t *testing.T) {
	for steps, ended := 0, false; !ended; steps++ {
		w := newWorld(t, uint64(steps), 2, small)
		files := randomFiles(15, 2500, 700)
		w.replicate(files)
		ref, left := w.offer(10), steps
		w.host(1).disk.Observe(func(diskmodel.Step) {
			if left--; left == -1 {
				w.host(1).disk.SetFull(true)
			}
		})
		o := w.stage(ref, nil)
		w.until(func() bool { return o.done > 0 })
		if ended = left >= 0; o.err == nil {
			w.check(o, files)
			continue
		}
		if !errors.Is(o.err, env.ErrNoSpace) || errors.Is(o.err, ship.ErrDisk) || len(w.leftovers()) > 0 {
			t.Fatalf("after %d steps: %v, left %v", steps, o.err, w.leftovers())
		}
		w.host(1).disk.SetFull(false)
		w.mustStage(ref, files)
	}
}

// TestFailingDisk checks that staging fails with ErrDisk if any one of its syncs fails.
func TestFailingDisk(t *testing.T) {
	for nth := 1; ; nth++ {
		w := newWorld(t, 7, 2, small)
		files := randomFiles(7, 2500, 700)
		w.replicate(files)
		syncs := 0
		w.host(1).disk.Observe(func(s diskmodel.Step) {
			if s.Kind == diskmodel.StepSync || s.Kind == diskmodel.StepSyncDir {
				if syncs++; syncs == nth-1 {
					w.host(1).disk.FailNextSync(1)
				}
			}
		})
		if nth == 1 {
			w.host(1).disk.FailNextSync(1)
		}
		o := w.stage(w.offer(10), nil)
		w.until(func() bool { return o.done > 0 })
		if o.err == nil {
			if nth < 6 {
				t.Fatalf("staged although sync %d failed", nth)
			}
			return
		}
		if !errors.Is(o.err, ship.ErrDisk) || !errors.Is(o.err, env.ErrIO) {
			t.Fatalf("sync %d: %v", nth, o.err)
		}
	}
}

// TestSupersede checks that a newer snapshot uses the files that were fetched for the older one:
// complete files, and the beginnings of files that have grown since.
func TestSupersede(t *testing.T) {
	w := newWorld(t, 8, 2, small)
	files := randomFiles(8, 5000, 6000, 7000)
	w.replicate(files)
	o := w.stage(w.offer(10), nil)
	w.until(func() bool { return w.host(1).p.ship.Progress(group) > 8000 })
	grown := map[string][]byte{"0000.log": files["0000.log"], "0001.log": append(bytes.Clone(files["0001.log"]), randomFiles(80, 900)["0000.log"]...)}
	w.replicate(grown)
	ref := w.offer(20)
	n := w.stage(ref, nil)
	joined := w.stage(ref, nil)
	w.until(func() bool { return o.done > 0 && n.done > 0 && joined.done > 0 })
	if !errors.Is(o.err, ship.ErrSuperseded) {
		t.Errorf("the older one ended with %v", o.err)
	}
	w.check(n, grown)
	if joined.staged != n.staged {
		t.Error("the caller that joined got another result")
	}
	if n.staged.Resumed < 7000 {
		t.Errorf("%d bytes taken over", n.staged.Resumed)
	}
	if got := w.leftovers(); len(got) != 4 { // the manifest, the progress file and two complete files
		t.Errorf("left: %v", got)
	}

	// The next snapshot must also use the files of a snapshot that was staged but never installed.
	more := map[string][]byte{"0000.log": grown["0000.log"], "0001.log": append(bytes.Clone(grown["0001.log"]), 1, 2, 3)}
	w.replicate(more)
	before := w.host(1).p.ship.Stats().ReceivedBytes
	third := w.mustStage(w.offer(30), more)
	if got := w.host(1).p.ship.Stats().ReceivedBytes - before; third.staged.Resumed != 11_900 || got > 1000 {
		t.Errorf("%d bytes taken over, %d fetched", third.staged.Resumed, got)
	}
	var void error
	n.staged.ReadAt("0000.log", 0, 1, func(_ []byte, err error) { void = err })
	if !errors.Is(void, ship.ErrSuperseded) {
		t.Errorf("a void snapshot returns %v", void)
	}
}

// TestGive checks that the state machine can read and take staged files, and that Discard removes
// the remaining ones.
func TestGive(t *testing.T) {
	w := newWorld(t, 9, 2, small)
	files := randomFiles(9, 500, 600)
	w.replicate(files)
	g := w.mustStage(w.offer(10), files).staged
	w.task(w.host(1), func(task *env.Task) {
		var b []byte
		var err error
		task.Await(func(done func()) {
			g.ReadAt("0001.log", 100, 300, func(p []byte, e error) { b, err = p, e; done() })
		})
		if err != nil || !bytes.Equal(b, files["0001.log"][100:400]) {
			t.Errorf("read %d bytes, %v", len(b), err)
		}
		task.Await(func(done func()) {
			g.ReadAt("0001.log", 599, 2, func(_ []byte, e error) { err = e; done() })
		})
		if err == nil {
			t.Error("a read beyond the end succeeds")
		}
		task.Await(func(done func()) { g.Give("0000.log", dir+"/0000.log.2", func(e error) { err = e; done() }) })
		if err != nil {
			t.Errorf("giving: %v", err)
		}
		task.Await(func(done func()) { g.Give("0000.log", dir+"/again", func(e error) { err = e; done() }) })
		if !errors.Is(err, env.ErrNotExist) {
			t.Errorf("giving twice: %v", err)
		}
		task.Await(func(done func()) { g.Discard(func(e error) { err = e; done() }) })
		if err != nil {
			t.Errorf("discarding: %v", err)
		}
		task.Await(func(done func()) { g.Give("0001.log", dir+"/late", func(e error) { err = e; done() }) })
		if !errors.Is(err, ship.ErrSuperseded) {
			t.Errorf("giving when discarded: %v", err)
		}
	})
	if got := w.leftovers(); len(got) != 1 || got[0] != "0000.log.2" {
		t.Errorf("left: %v", got)
	}
}

// TestDiscardThenStage checks that a Stage right after a Discard waits until the files are removed,
// and then fetches them again.
func TestDiscardThenStage(t *testing.T) {
	w := newWorld(t, 10, 2, small)
	files := randomFiles(10, 5000, 600)
	w.replicate(files)
	ref := w.offer(10)
	g := w.mustStage(ref, files).staged
	discarded := 0
	g.Discard(func(err error) {
		if discarded++; err != nil {
			t.Error(err)
		}
	})
	w.mustStage(ref, files)
	if discarded != 1 {
		t.Errorf("discarded %d times", discarded)
	}
}

func TestClean(t *testing.T) {
	w := newWorld(t, 11, 2, small)
	files := randomFiles(11, 5000, 600)
	w.replicate(files)
	w.mustStage(w.offer(10), files)
	o := w.fetch(info("0000.log", files["0000.log"]))
	w.until(func() bool { return o.done > 0 })
	if kept := w.clean(10); !kept {
		t.Error("what waits to be installed was cleaned away")
	}
	w.host(1).crash(false, 0)
	w.host(1).boot()
	o = w.fetch(info("0000.log", files["0000.log"]))
	w.until(func() bool { return o.done > 0 })
	if kept := w.clean(10); kept {
		t.Error("what an earlier life left was kept")
	}
	if got := w.leftovers(); len(got) != 2 { // the repaired file and its progress file
		t.Errorf("left: %v", got)
	}
	w.host(1).crash(false, 0)
	w.host(1).boot()
	w.clean(10)
	if got := w.leftovers(); len(got) != 0 {
		t.Errorf("left: %v", got)
	}
}

// TestLeave checks that Leave removes a staged snapshot, and that the same snapshot can then be
// staged again.
func TestLeave(t *testing.T) {
	w := newWorld(t, 12, 2, small)
	files := randomFiles(12, 5000, 600)
	w.replicate(files)
	ref := w.offer(10)
	w.mustStage(ref, files)
	o := w.fetch(info("0000.log", files["0000.log"]))
	w.until(func() bool { return o.done > 0 })
	left := 0
	w.host(1).p.Do(func() {
		w.host(1).p.ship.Leave(dir, func(err error) {
			if left++; err != nil {
				t.Error(err)
			}
		})
	})
	w.until(func() bool { return left > 0 })
	if got := w.leftovers(); len(got) != 2 { // the method Leave keeps staged repairs
		t.Errorf("left: %v", got)
	}
	w.mustStage(ref, files)
	if left != 1 {
		t.Errorf("left %d times", left)
	}
}

// clean calls Clean and waits for the result.
func (w *world) clean(applied uint64) (kept bool) {
	w.t.Helper()
	cleaned := false
	w.host(1).p.ship.Clean(dir, applied, func(k bool, err error) {
		if cleaned, kept = true, k; err != nil {
			w.t.Fatalf("cleaning: %v", err)
		}
	})
	w.until(func() bool { return cleaned })
	return kept
}

// TestCleanKeepsNewerSnapshot checks that Clean keeps a snapshot that is newer than the applied
// index. It tests this while the manifest of the snapshot is being fetched, and again after the
// transfer was canceled.
func TestCleanKeepsNewerSnapshot(t *testing.T) {
	w := newWorld(t, 41, 3, small)
	files := randomFiles(41, 9000, 4000)
	w.replicate(files)
	w.host(2).crash(true, diskmodel.LossAny)
	o := &outcome{}
	ref := func() ship.Ref {
		w.host(2).boot()
		defer w.host(2).crash(true, diskmodel.LossAny)
		return w.offer(10)
	}()
	w.host(1).p.Do(func() { w.host(1).p.ship.Stage(ref, dir, nil, 2, o.take) })
	w.pass(5 * time.Millisecond)
	if w.host(1).p.ship.Progress(group) > 0 {
		t.Fatal("bytes were received from a node that is down")
	}
	if kept := w.clean(9); !kept || o.done > 0 {
		t.Errorf("kept %v, the transfer ended with %v", kept, o.err)
	}
	w.until(func() bool { return o.done > 0 })

	w.host(2).boot()
	o = w.stage(w.offer(10), nil)
	w.until(func() bool { return w.host(1).p.ship.Progress(group) > 6000 })
	w.host(1).p.Do(func() { w.host(1).p.ship.Cancel(group) })
	w.until(func() bool { return o.done > 0 })
	if kept := w.clean(9); !kept {
		t.Error("a half staged snapshot was cleaned away between two offers")
	}
	if again := w.mustStage(w.offer(10), files); again.staged.Resumed < 4000 {
		t.Errorf("%d bytes taken over", again.staged.Resumed)
	}
}

// TestCleanEndsNeedlessTransfer lets the log reach the index of a snapshot whose only source is down.
func TestCleanEndsNeedlessTransfer(t *testing.T) {
	w := newWorld(t, 42, 2, small)
	w.replicate(randomFiles(42, 9000, 4000))
	o := w.stage(w.offer(10), nil)
	w.until(func() bool { return w.host(1).p.ship.Progress(group) > 0 })
	w.host(2).crash(true, diskmodel.LossAny)
	w.clean(10)
	w.until(func() bool { return o.done > 0 })
	if !errors.Is(o.err, ship.ErrCanceled) {
		t.Errorf("the transfer ended with %v, want %v", o.err, ship.ErrCanceled)
	}
	if kept := w.clean(10); kept || len(w.leftovers()) > 0 {
		t.Errorf("kept %v, left: %v", kept, w.leftovers())
	}
}

// TestLeaveDuringClean calls Clean while another Clean of the same directory runs. Both must report
// that they have kept a snapshot that is newer than the applied index. Then the test calls Leave while
// a Clean runs. Leave must remove the snapshot, although the Clean keeps it.
func TestLeaveDuringClean(t *testing.T) {
	w := newWorld(t, 44, 2, small)
	files := randomFiles(44, 5000, 600)
	w.replicate(files)
	w.mustStage(w.offer(10), files)
	w.host(1).crash(false, 0)
	w.host(1).boot()
	clean := func(cleaned *int) {
		w.host(1).p.ship.Clean(dir, 9, func(kept bool, err error) {
			if *cleaned++; !kept || err != nil {
				t.Errorf("cleaned: kept %v, error %v", kept, err)
			}
		})
	}
	cleaned, left := 0, 0
	w.host(1).p.Do(func() { clean(&cleaned); clean(&cleaned) })
	w.until(func() bool { return cleaned == 2 })
	if got := w.leftovers(); len(got) == 0 {
		t.Error("nothing was kept")
	}
	w.host(1).p.Do(func() {
		clean(&cleaned)
		w.host(1).p.ship.Leave(dir, func(err error) {
			if left++; err != nil {
				t.Error(err)
			}
		})
	})
	w.until(func() bool { return cleaned == 3 && left > 0 })
	if got := w.leftovers(); len(got) != 0 || left != 1 {
		t.Errorf("left %d times, files: %v", left, got)
	}
}

// TestAnotherNodeOffersSnapshot checks that the manifest can be fetched although the first node
// that offered the snapshot is gone. It must be requested from a second node as soon as that node
// offers the same snapshot.
func TestAnotherNodeOffersSnapshot(t *testing.T) {
	w := newWorld(t, 42, 3, small)
	files := randomFiles(42, 900, 400)
	w.replicate(files)
	ref := w.offer(10)
	if other, err := w.host(3).p.ship.Offer(group, manifestOf(10, files)); err != nil || other != ref {
		t.Fatalf("the other offers %v: %v", other, err)
	}
	w.host(2).crash(true, diskmodel.LossAny)
	first, second := w.stage(ref, nil), &outcome{}
	w.pass(5 * time.Millisecond)
	began := w.k.Now()
	w.host(1).p.Do(func() { w.host(1).p.ship.Stage(ref, dir, nil, 3, second.take) })
	w.until(func() bool { return second.done > 0 })
	w.check(second, files)
	if first.done != 1 || first.err != nil {
		t.Errorf("the first caller was called back %d times, with %v", first.done, first.err)
	}
	if took := time.Duration(w.k.Now() - began); took > small.ChunkTimeout {
		t.Errorf("took %v, the timeout of the stopped node is %v", took, small.ChunkTimeout)
	}
}

// TestAnotherNodeOffersSnapshotMidway checks that files are requested from another node as soon as
// that node offers the same snapshot.
func TestAnotherNodeOffersSnapshotMidway(t *testing.T) {
	w := newWorld(t, 43, 3, small)
	files := randomFiles(43, 9000, 4000)
	w.replicate(files)
	ref := w.offer(10)
	if other, err := w.host(3).p.ship.Offer(group, manifestOf(10, files)); err != nil || other != ref {
		t.Fatalf("the other offers %v: %v", other, err)
	}
	w.stage(ref, nil)
	w.until(func() bool { return w.host(1).p.ship.Progress(group) > 2000 })
	w.host(2).crash(true, diskmodel.LossAny)
	w.pass(5 * time.Millisecond)
	began, second := w.k.Now(), &outcome{}
	w.host(1).p.Do(func() { w.host(1).p.ship.Stage(ref, dir, nil, 3, second.take) })
	w.until(func() bool { return second.done > 0 })
	w.check(second, files)
	if took := time.Duration(w.k.Now() - began); took > small.ChunkTimeout {
		t.Errorf("took %v, the timeout of the stopped node is %v", took, small.ChunkTimeout)
	}
}

func TestCancel(t *testing.T) {
	w := newWorld(t, 12, 2, small)
	files := randomFiles(12, 5000, 6000)
	w.replicate(files)
	ref := w.offer(10)
	o, r := w.stage(ref, nil), w.fetch(info("0000.log", files["0000.log"]))
	w.until(func() bool { return w.host(1).p.ship.Progress(group) > 3000 })
	p := w.host(1).p
	p.Do(func() {
		p.ship.Cancel(group)
		if o.done > 0 {
			t.Error("done was called inside of Cancel")
		}
	})
	w.until(func() bool { return o.done > 0 && r.done > 0 })
	if !errors.Is(o.err, ship.ErrCanceled) {
		t.Errorf("got %v", o.err)
	}
	again := w.mustStage(ref, files)
	if again.staged.Resumed < 2000 {
		t.Errorf("%d bytes taken over", again.staged.Resumed)
	}
}

// TestCancelFetch cancels one of two repairs while a snapshot is being staged. The other transfers must
// continue.
func TestCancelFetch(t *testing.T) {
	w := newWorld(t, 12, 2, small)
	files := randomFiles(12, 5000, 6000)
	w.replicate(files)
	names := slices.Sorted(maps.Keys(files))
	snapshot := w.stage(w.offer(10), nil)
	canceled, other := w.fetch(info(names[0], files[names[0]])), w.fetch(info(names[1], files[names[1]]))
	p := w.host(1).p
	p.Do(func() {
		p.ship.CancelFetch(group, machine.FileInfo{})
		p.ship.CancelFetch(group, info(names[0], files[names[0]]))
	})
	w.until(func() bool { return snapshot.done > 0 && canceled.done > 0 && other.done > 0 })
	if !errors.Is(canceled.err, ship.ErrCanceled) || snapshot.err != nil || other.err != nil {
		t.Errorf("canceled: %v, snapshot: %v, the other repair: %v", canceled.err, snapshot.err, other.err)
	}
}

func TestRefusals(t *testing.T) {
	cfg := small
	cfg.StagesAtOnce, cfg.RepairsAtOnce, cfg.StageBytes = 1, 1, 5000
	w := newWorld(t, 13, 2, cfg)
	w.replicate(randomFiles(13, 5000, 1))
	large := w.offer(10)
	if o := w.stage(large, nil); !w.within(time.Minute, func() bool { return o.done > 0 }) || !errors.Is(o.err, ship.ErrTooLarge) {
		t.Errorf("too large: %v", o.err)
	}
	w.stage(large, nil)
	other := large
	other.Group = 8
	p := w.host(1).p
	for name, c := range map[string]struct {
		call func(done func(*ship.Staged, error))
		want error
	}{
		"two stages": {func(done func(*ship.Staged, error)) { p.ship.Stage(other, "groups/8", nil, 2, done) }, ship.ErrBusy},
		"no manifest": {func(done func(*ship.Staged, error)) {
			p.ship.Stage(ship.Ref{Group: 9, Bytes: 1}, "groups/9", nil, 2, done)
		}, ship.ErrManifest},
		"huge manifest": {func(done func(*ship.Staged, error)) {
			p.ship.Stage(ship.Ref{Group: 9, Bytes: 1 << 40}, "groups/9", nil, 2, done)
		}, ship.ErrManifest},
		"nobody": {func(done func(*ship.Staged, error)) { p.ship.Stage(other, "groups/8", nil, 0, done) }, ship.ErrSources},
		"bad name": {func(done func(*ship.Staged, error)) {
			p.ship.Fetch(group, dir, machine.FileInfo{Name: "../x", Bytes: 1}, done)
		}, ship.ErrManifest},
		"no bytes": {func(done func(*ship.Staged, error)) {
			p.ship.Fetch(group, dir, machine.FileInfo{Name: "x", Sum: 1}, done)
		}, ship.ErrManifest},
		"no such file": {func(done func(*ship.Staged, error)) {
			p.ship.Fetch(group, dir, machine.FileInfo{Name: "x", Bytes: 1}, done)
		}, ship.ErrSources},
	} {
		o := &outcome{}
		p.Do(func() {
			if c.call(o.take); o.done > 0 {
				t.Errorf("%s: done was called inside", name)
			}
		})
		if !w.within(time.Minute, func() bool { return o.done > 0 }) || !errors.Is(o.err, c.want) {
			t.Errorf("%s: got %v, want %v", name, o.err, c.want)
		}
		w.pass(time.Minute)
		w.stage(large, nil)
	}
}

// TestARepairBeginsWhileItsDirectoryIsCleaned checks a repair that starts while Clean is removing
// the files of an earlier repair, which ended with a crash. The new repair must not use a file that
// Clean is about to remove.
func TestARepairBeginsWhileItsDirectoryIsCleaned(t *testing.T) {
	files := randomFiles(12, 5000)
	f := info("0000.log", files["0000.log"])
	for after := range 40 {
		w := newWorld(t, uint64(after), 2, small)
		w.replicate(files)
		w.fetch(f)
		w.until(func() bool { return w.host(1).p.ship.Stats().ReceivedBytes > 3000 })
		w.host(1).crash(false, 0)
		w.host(1).boot()
		cleaned := false
		w.host(1).p.Do(func() {
			w.host(1).p.ship.Clean(dir, 10, func(_ bool, err error) {
				if cleaned = true; err != nil {
					t.Errorf("after %d steps: cleaning: %v", after, err)
				}
			})
		})
		for range after {
			w.k.Step()
		}
		o := w.fetch(f)
		w.until(func() bool { return o.done > 0 && cleaned })
		b, _ := w.host(1).disk.ReadRaw(dir + "/stage.repair.file.0000.log")
		if o.err != nil || string(b) != string(files["0000.log"]) {
			t.Errorf("after %d steps: %d bytes, %v", after, len(b), o.err)
		}
	}
}

// TestARepairEndsWhileItsDirectoryIsCleaned checks a repair that removes its files after Clean has listed them.
func TestARepairEndsWhileItsDirectoryIsCleaned(t *testing.T) {
	w := newWorld(t, 13, 2, small)
	files := randomFiles(13, 600, 600, 600, 600, 600, 600, 600, 600)
	w.replicate(files)
	w.mustStage(w.offer(10), files) // Clean removes these files before it comes to those of the repair
	w.host(1).crash(false, 0)
	w.host(1).boot()
	o := w.fetch(info("0000.log", files["0000.log"]))
	w.until(func() bool { return o.done > 0 })

	cleaned := false
	w.host(1).p.Do(func() {
		w.host(1).p.ship.Clean(dir, 10, func(_ bool, err error) {
			cleaned = true
			if err != nil {
				t.Error(err)
			}
		})
	})
	w.until(func() bool { return len(w.leftovers()) < len(files) })
	w.host(1).p.Do(func() { o.staged.Discard(nil) })
	w.until(func() bool { return cleaned })
	if got := w.leftovers(); len(got) != 0 {
		t.Errorf("left: %v", got)
	}
}

func TestARepairBeginsWhileItsLeftoverIsRemoved(t *testing.T) {
	files := randomFiles(12, 5000)
	f := info("0000.log", files["0000.log"])
	for delay := time.Millisecond; delay < 20*time.Millisecond; delay += time.Millisecond {
		w := newWorld(t, 1, 2, small)
		h := w.host(1)
		w.replicate(files)
		w.fetch(f)
		w.until(func() bool { return h.p.ship.Stats().ReceivedBytes > 3000 })
		h.crash(false, 0)
		h.boot()

		cleaned := false
		h.removalDelay = delay
		h.p.Do(func() { h.p.ship.Clean(dir, 10, func(bool, error) { cleaned = true }) })
		w.until(func() bool { return h.removalDelay == 0 })
		o := w.fetch(f)
		w.until(func() bool { return o.done > 0 && cleaned })
		if o.err != nil || len(w.leftovers()) == 0 {
			t.Errorf("delay %v: the repair ends with the error %v and the files %v", delay, o.err, w.leftovers())
		}
	}
}
