package ship_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/netmodel"
)

// death is a way in which a process ends.
type death struct {
	power bool
	mode  diskmodel.LossMode
}

var deaths = []death{{}, {true, diskmodel.LoseAll}, {true, diskmodel.KeepPrefix}, {true, diskmodel.KeepSubset}, {true, diskmodel.TornSector}}

func (d death) String() string {
	if !d.power {
		return "crash"
	}
	return "power loss, " + d.mode.String()
}

// crashAt makes node 1 crash after its next steps+1 disk operations. *died becomes true when the
// node has crashed.
func (w *world) crashAt(steps int, d death) (died *bool) {
	h := w.host(1)
	died = new(bool)
	h.disk.Observe(func(diskmodel.Step) {
		if steps--; steps < 0 {
			h.disk.Observe(nil)
			h.crash(d.power, d.mode)
			*died = true
		}
	})
	return died
}

// TestCrashAtEveryStep checks that a transfer can continue after two crashes of node 1, the
// receiver. In each run, the first crash comes after a different disk operation. The second crash
// comes while the transfer resumes. The staged files must be equal to the source, and only few
// bytes may be fetched twice.
func TestCrashAtEveryStep(t *testing.T) {
	files := randomFiles(20, 2500, 400, 350, 0, 1800)
	total := int64(2500 + 400 + 350 + 1800)
	// perCrash limits the bytes that may be fetched again after a crash: the bytes of the
	// unfinished file and of complete files that were not durable, and the pieces that were on
	// their way.
	perCrash := 2*small.StageSyncBytes + 2500 + 6*int64(small.ChunkBytes)
	for _, d := range deaths {
		resumed := 0
		for steps, ended := 0, false; !ended; steps++ {
			w := newWorld(t, uint64(steps), 2, small)
			w.replicate(files)
			ref := w.offer(10)
			died := w.crashAt(steps, d)
			o := w.stage(ref, nil)
			w.until(func() bool { return o.done > 0 || *died })
			if ended = !*died; ended {
				w.check(o, files)
				break
			}
			w.host(1).boot()
			second := w.crashAt(steps*7%31, deaths[(steps+1)%len(deaths)])
			o = w.stage(ref, nil)
			w.until(func() bool { return o.done > 0 || *second })
			if *second {
				w.host(1).boot()
			}
			w.host(1).disk.Observe(nil)
			g := w.mustStage(ref, files)
			if g.staged.Resumed > 0 {
				resumed++
			}
			w.host(1).p.end()
			if got := w.host(1).received; got > total+2*perCrash {
				t.Fatalf("%s after %d steps: %d bytes fetched for %d", d, steps, got, total)
			}
		}
		if resumed == 0 {
			t.Errorf("%s: nothing was ever resumed", d)
		}
	}
}

// TestResumeCostsLittle checks that little is fetched again after a crash near the end of a long
// file.
func TestResumeCostsLittle(t *testing.T) {
	for _, d := range deaths {
		w := newWorld(t, 21, 2, small)
		files := randomFiles(21, 50_000)
		w.replicate(files)
		ref := w.offer(10)
		w.stage(ref, nil)
		w.until(func() bool { return w.host(1).p.ship.Progress(group) > 45_000 })
		w.host(1).crash(d.power, d.mode)
		w.host(1).boot()
		o := w.mustStage(ref, files)
		if got := w.host(1).p.ship.Stats().ReceivedBytes; got > 6500 || o.staged.Resumed+got != 50_000 {
			t.Errorf("%s: %d bytes kept, %d fetched after the crash", d, o.staged.Resumed, got)
		}
	}
}

// TestManySmallFiles transfers many small files, and checks that at most one batch is fetched
// again after a crash. None of them is long enough for its progress to be recorded.
func TestManySmallFiles(t *testing.T) {
	w := newWorld(t, 28, 2, small)
	sizes := make([]int, 200)
	for i := range sizes {
		sizes[i] = 250
	}
	files := randomFiles(28, sizes...)
	w.replicate(files)
	ref := w.offer(10)
	w.stage(ref, nil)
	w.until(func() bool { return w.host(1).p.ship.Progress(group) > 45_000 })
	w.host(1).crash(true, diskmodel.LoseAll)
	w.host(1).boot()
	const batchBytes = 8 * 4 * 300 // eight windows
	if o := w.mustStage(ref, files); o.staged.Resumed < 45_000-batchBytes {
		t.Errorf("%d bytes kept of 45,000", o.staged.Resumed)
	}
}

// TestDamagedStagedFiles damages the files that a node has staged, and restarts the node. It must
// then stage an intact snapshot.
func TestDamagedStagedFiles(t *testing.T) {
	for _, whole := range []bool{true, false} {
		for n := range 8 {
			w := newWorld(t, uint64(n), 2, small)
			files := randomFiles(22, 3000, 9000)
			w.replicate(files)
			ref := w.offer(10)
			o := w.stage(ref, nil)
			w.until(func() bool { return o.done > 0 || !whole && w.host(1).p.ship.Progress(group) > 8000 })
			w.host(1).crash(true, diskmodel.LoseAll)
			rotten := 0
			for i, name := range w.host(1).disk.Files() {
				if b, _ := w.host(1).disk.ReadRaw(name); len(b) > 0 && (n == 0 || i == n-1) {
					w.host(1).disk.Rot(name, int64(len(b)*n/8), uint(n%8))
					rotten++
				}
			}
			w.host(1).boot()
			w.mustStage(ref, files)
			if n == 0 && rotten < 3 {
				t.Fatalf("only %d files were there", rotten)
			}
		}
	}
}

// TestNamesAfterAFailedSync checks that the files of an earlier process get durable names, although the sync of their
// directory has failed, and no later sync makes up for that.
func TestNamesAfterAFailedSync(t *testing.T) {
	for syncs, ended := 0, false; !ended; syncs++ {
		w := newWorld(t, 23, 2, small)
		files := randomFiles(23, 300, 200, 3000)
		w.replicate(files)
		ref, h, left := w.offer(10), w.host(1), syncs
		h.disk.Observe(func(s diskmodel.Step) {
			if s.Kind == diskmodel.StepRename {
				if left--; left == -1 {
					h.disk.FailNextSync(1)
				}
			}
		})
		o := w.stage(ref, nil)
		w.until(func() bool { return o.done > 0 })
		ended = o.err == nil
		h.disk.Observe(nil)
		h.crash(false, 0)
		h.boot()
		w.mustStage(ref, files)
		if name := dir + "/stage.manifest"; !h.disk.Durable(name, 0, ref.Bytes) {
			t.Errorf("%s is not durable", name)
		}
	}
}

// TestDamagedPart damages the staged bytes of an incomplete file. The next transfer must fetch no
// more than these bytes again.
func TestDamagedPart(t *testing.T) {
	w := newWorld(t, 26, 2, small)
	files := randomFiles(26, 9000)
	w.replicate(files)
	ref := w.offer(10)
	w.stage(ref, nil)
	w.until(func() bool { return w.host(1).p.ship.Progress(group) > 6000 })
	w.host(1).crash(true, diskmodel.LoseAll)
	if !w.host(1).disk.Rot(dir+"/stage.part.0000.log", 100, 3) {
		t.Fatal("nothing rotted")
	}
	w.host(1).boot()
	o := w.mustStage(ref, files)
	if got := w.host(1).p.ship.Stats().ReceivedBytes; o.staged.Resumed != 0 || got != 9000 {
		t.Errorf("%d bytes resumed, %d fetched", o.staged.Resumed, got)
	}
}

// TestCancelWhileVerifying damages a staged file, restarts the node, and cancels the next transfer
// after each of its steps. If the transfer was reading the file at that time, the file must not
// count as verified, and the transfer after it must find the damage.
func TestCancelWhileVerifying(t *testing.T) {
	for steps := range 200 {
		w := newWorld(t, 27, 2, small)
		files := randomFiles(27, 9000)
		w.replicate(files)
		ref := w.offer(10)
		w.mustStage(ref, files)
		w.host(1).crash(true, diskmodel.LoseAll)
		if !w.host(1).disk.Rot(dir+"/stage.file.0000.log", 100, 3) {
			t.Fatal("nothing rotted")
		}
		w.host(1).boot()
		o := w.stage(ref, nil)
		for i := 0; i < steps && o.done == 0; i++ {
			w.k.Step()
		}
		if o.done > 0 {
			if steps < 20 {
				t.Fatalf("the transfer ended after %d steps", steps)
			}
			return
		}
		w.host(1).p.Do(func() { w.host(1).p.ship.Cancel(group) })
		w.until(func() bool { return o.done > 0 })
		w.mustStage(ref, files)
	}
}

// TestShorterSuccessor checks that a snapshot is staged correctly if its files are shorter than
// those that are already staged. This happens if the next leader has an older checkpoint.
func TestShorterSuccessor(t *testing.T) {
	for _, most := range []int64{100, 3000, 8000, 9000} {
		w := newWorld(t, 27, 2, small)
		files := randomFiles(27, 9000)
		w.replicate(files)
		o := w.stage(w.offer(20), nil)
		w.until(func() bool { return o.done > 0 || w.host(1).p.ship.Progress(group) > most })
		files = map[string][]byte{"0000.log": files["0000.log"][:2500]}
		w.replicate(files)
		w.host(1).crash(false, 0)
		w.host(1).boot()
		w.mustStage(w.offer(10), files)
	}
}

// TestUnreadableStage checks that the next process stages an intact snapshot even if the files that
// the previous one staged cannot be read.
func TestUnreadableStage(t *testing.T) {
	w := newWorld(t, 23, 2, small)
	files := randomFiles(23, 3000, 9000)
	w.replicate(files)
	ref := w.offer(10)
	w.stage(ref, nil)
	w.until(func() bool { return w.host(1).p.ship.Progress(group) > 8000 })
	w.host(1).crash(true, diskmodel.LoseAll)
	for _, name := range w.host(1).disk.Files() {
		w.host(1).disk.FailReads(name, 0, 1)
	}
	w.host(1).boot()
	w.mustStage(ref, files)
}

// TestCrashWhileSuperseding checks that a crash while a newer snapshot replaces an older one does
// no harm: the next process must stage the newer snapshot correctly.
func TestCrashWhileSuperseding(t *testing.T) {
	older := randomFiles(24, 2500, 1800, 700)
	newer := map[string][]byte{"0001.log": append(slices.Clone(older["0001.log"]), older["0000.log"]...), "0002.log": older["0002.log"]}
	for _, d := range deaths {
		for steps, ended := 0, false; !ended; steps += 2 {
			w := newWorld(t, uint64(steps), 2, small)
			w.replicate(older)
			w.mustStage(w.offer(10), older)
			w.replicate(newer)
			ref := w.offer(20)
			died := w.crashAt(steps, d)
			o := w.stage(ref, nil)
			w.until(func() bool { return o.done > 0 || *died })
			if ended = !*died; !ended {
				w.host(1).boot()
				w.mustStage(ref, newer)
			}
		}
	}
}

// TestCrashOfARepair checks that a repair continues after crashes, like the transfer of a snapshot.
func TestCrashOfARepair(t *testing.T) {
	files := randomFiles(25, 3500)
	f := info("0000.log", files["0000.log"])
	for _, d := range deaths {
		for steps, ended := 0, false; !ended; steps++ {
			w := newWorld(t, uint64(steps), 3, small)
			w.replicate(files)
			died := w.crashAt(steps, d)
			o := w.fetch(f)
			w.until(func() bool { return o.done > 0 || *died })
			if ended = !*died; !ended {
				w.host(1).boot()
				o = w.fetch(f)
				w.until(func() bool { return o.done > 0 })
			}
			b, _ := w.host(1).disk.ReadRaw(dir + "/stage.repair.file.0000.log")
			if o.err != nil || string(b) != string(files["0000.log"]) || !w.host(1).disk.Durable(dir+"/stage.repair.file.0000.log", 0, 3500) {
				t.Fatalf("%s after %d steps: %v", d, steps, o.err)
			}
		}
	}
}

// TestRandomFaults checks that the staged files are equal to the source after random crashes of
// both nodes, bad links, growing files and a full disk.
func TestRandomFaults(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		seed := rapid.Uint64().Draw(t, "seed")
		cfg := small
		cfg.ChunkBytes = rapid.IntRange(50, 800).Draw(t, "chunk")
		cfg.Window = rapid.IntRange(1, 6).Draw(t, "window")
		cfg.StageSyncBytes = rapid.Int64Range(1, 3000).Draw(t, "sync")
		w := newWorld(t, seed, 3, cfg)
		w.net.SetDefault(links[rapid.SampledFrom([]string{"good", "lossy", "repeating", "reordering", "corrupting", "awful"}).Draw(t, "link")])
		files := randomFiles(seed, rapid.SliceOfN(rapid.IntRange(0, 3000), 0, 5).Draw(t, "files")...)
		w.replicate(files)
		index := uint64(10)
		ref := w.offer(index)
		o := w.stage(ref, nil)
		for range rapid.IntRange(0, 6).Draw(t, "events") {
			w.pass(time.Duration(rapid.IntRange(0, 300).Draw(t, "after")) * time.Millisecond)
			switch rapid.IntRange(0, 5).Draw(t, "event") {
			case 0, 1:
				d := rapid.SampledFrom(deaths).Draw(t, "death")
				w.host(1).crash(d.power, d.mode)
				w.host(1).boot()
				o = w.stage(ref, nil)
			case 2:
				w.host(2).crash(false, 0)
				w.host(2).boot()
				ref = w.offer(index)
			case 3:
				index++
				for _, name := range slices.Sorted(keys(files)) {
					files[name] = append(slices.Clone(files[name]), name...)
				}
				w.replicate(files)
				ref = w.offer(index)
				o = w.stage(ref, nil)
			case 4:
				w.host(1).disk.SetFull(rapid.Bool().Draw(t, "full"))
			default:
				w.net.Reset(netmodel.Addr(1), netmodel.Addr(2))
			}
		}
		w.host(1).disk.SetFull(false)
		w.until(func() bool {
			if o.done > 0 && (errors.Is(o.err, ship.ErrSources) || errors.Is(o.err, ship.ErrSuperseded) || errors.Is(o.err, env.ErrNoSpace)) {
				o = w.stage(ref, nil)
			}
			return o.done > 0
		})
		w.check(o, files)
		for _, name := range w.leftovers() {
			if strings.Contains(name, ".part.") || strings.HasSuffix(name, ".tmp") {
				t.Fatalf("left: %s", name)
			}
		}
	})
}

func keys[V any](m map[string]V) func(func(string) bool) {
	return func(yield func(string) bool) {
		for k := range m {
			if !yield(k) {
				return
			}
		}
	}
}
