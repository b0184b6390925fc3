package clusterfile

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

const drawnKeys = `
servers:
  db: {count: 2, versions: {old: ./counter, new: ./counter}}
  cache: {build: ./counter, faults: "${cache}"}
faults: [upgrade, "${faults}"]
warmup: ${warmup}
settle: ${settle}
filesystem: ${filesystem}
sectors: ${sectors}
rollback: ${rollback}
settings:
  cache: [none, pause]
  faults: [power-loss, "[power-loss, rot]", "power-loss partition"]
  warmup: [3s, 0s]
  settle: [1m, 5s]
  filesystem: [journaling, POSIX]
  sectors: [atomic, tearing]
  rollback: [false, true]
`

// asInWorker returns a file as a worker process reads it.
func asInWorker(t *testing.T, text string) *file {
	t.Helper()
	parsed, err := parse(sample, []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	saved, err := json.Marshal(parsed)
	if err != nil {
		t.Fatal(err)
	}
	f := new(file)
	if err := json.Unmarshal(saved, f); err != nil {
		t.Fatal(err)
	}
	f.Trial.Apply = f.apply
	if err := f.apply(&f.Trial, f.Trial.FirstSettings()); err != nil {
		t.Fatal(err)
	}
	return f
}

// beyondFirstValues returns the settings of drawnKeys whose first values do not allow a schedule.
func beyondFirstValues(s *schedule.Schedule) (settings []string) {
	note := func(name string, beyond bool) {
		if beyond && !slices.Contains(settings, name) {
			settings = append(settings, name)
		}
	}
	note("warmup", s.DurationNs != int64(18*time.Second))
	note("settle", s.HealNs != int64(time.Minute))
	for _, f := range s.Faults {
		note("warmup", f.AtNs < int64(3*time.Second))
		note("cache", slices.Contains(f.Nodes, 3))
		note("faults", f.Kind == schedule.Rot || f.Kind == schedule.Partition)
		note("sectors", f.Mode == "torn")
		note("rollback", f.Version == "old")
	}
	return settings
}

func TestSettingsDrawEachKey(t *testing.T) {
	f := asInWorker(t, drawnKeys)
	r, first, seen := f.Trial.Registry(), f.Trial.FirstSettings(), map[string]bool{}
	for seed := range uint64(300) {
		s := r.Scenarios[0].Schedule(seed)
		for _, name := range beyondFirstValues(&s) {
			if seen[name] = true; s.Settings[name] == first[name] {
				t.Fatalf("seed %d does not obey %s:\n%s", seed, name, s.JSON())
			}
		}
		chosen := f.Trial
		if err := f.apply(&chosen, s.Settings); err != nil {
			t.Fatal(err)
		}
		if c := chosen.Cluster; c.StrictNames != (s.Settings["filesystem"] == "POSIX") || c.AtomicSectors != (s.Settings["sectors"] == "atomic") {
			t.Fatalf("%v gives %+v", s.Settings, c)
		}
		shrunk := sweep.Edited(s, r.Edits.Settings[0])
		if left := beyondFirstValues(&shrunk); len(left) > 0 || shrunk.Validate() != nil {
			t.Fatalf("seed %d still needs %q with the first values:\n%s", seed, left, shrunk.JSON())
		}
	}
	if len(seen) < 5 {
		t.Errorf("the seeds have only used %v", seen)
	}
}

func TestAWrongValueForAKeyNamesItsSetting(t *testing.T) {
	for key, good := range map[string]string{"warmup": "1s", "settle": "1s", "filesystem": "posix", "sectors": "atomic", "rollback": "true", "faults": "usual"} {
		_, err := parse(sample, fmt.Appendf(nil, "%s%s: ${x}\nsettings: {x: [%s, wrong]}", least, key, good))
		if text := fmt.Sprint(err); !strings.Contains(text, ":4: ") || !strings.HasSuffix(text, `(when x is "wrong")`) {
			t.Errorf("%s: %v", key, err)
		}
	}
}

func TestFixedKeysReachAWorker(t *testing.T) {
	f := asInWorker(t, least+"    faults: pause\n  other: {build: ./counter}\nfaults: crash\nwarmup: 2s\nfilesystem: posix")
	c := f.Trial.Cluster
	if got := fmt.Sprint(f.Keys, f.Trial.Faults, c.Servers[0].Faults, c.Servers[1].Faults, f.Trial.Warmup, c.StrictNames); got != "<nil> [crash pause] [pause] [crash] 2s true" {
		t.Error(got)
	}
}
