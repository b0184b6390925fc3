package sweep

import (
	"fmt"
	"strings"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// cluster prints the settings of a schedule, except those that are off.
func (p *page) cluster(s *schedule.Schedule) {
	p.section("Cluster", func(row func(...string)) {
		row("scenario", fmt.Sprintf("%s, seed %d", s.Scenario, s.Seed))
		row("cluster", clusterText(s))
		if s.Managed {
			row("groups", "Raft group 1 has the metadata, and each partition of any topic is a further group")
		}
		p.hardware(s, row)
		e := &s.Engine
		optional(row, "engine", size("journal files ", e.JournalFileBytes), size("segments ", e.SegmentBytes), size("checkpoints every ", e.CheckpointBytes),
			timed("ISR lag ", e.ISRLagNs), timed("turns of the event loop ", e.TurnNs))
		l := &s.Workload
		optional(row, "clients", fmt.Sprint(l.Clients), rate(l.ProducesPerMinute, "produces"),
			rate(l.FetchesPerMinute, "fetches")+chance(l.LinearizablePPM, "linearizable", l.FetchesPerMinute), rate(l.ListsPerMinute, "list-offsets"),
			fmt.Sprintf("values of %d B", l.ValueBytes), timed("timeout of an attempt ", l.AttemptTimeoutNs), timed("of an operation ", l.DeadlineNs))
		healed := "with all nodes healed"
		if s.Heal == schedule.HealQuorum {
			healed = "with a quorum of each group healed and the rest broken"
		}
		row("time", fmt.Sprintf("%v of load and faults, then up to %v to recover, %s", schedule.Rounded(s.DurationNs), schedule.Rounded(s.HealNs), healed))
		if s.MaxEvents > 0 {
			row("limit", fmt.Sprintf("load and faults end earlier after %d events", s.MaxEvents))
		}
		if s.Chores {
			row("then", "the cluster gets new work, and must finish all of it in time")
		}
		if s.Restart != "" {
			row("at last", "all nodes start again after a "+s.Restart)
		}
		if s.Beyond {
			row("damage", "may go beyond what the protocol promises to survive")
		}
	})
}

// hardware prints how the network, the disks and the clocks behave without faults.
func (p *page) hardware(s *schedule.Schedule, row func(...string)) {
	n, d := &s.Network, &s.Disk
	optional(row, "network", reach(n.BaseNs, n.JitterNs), late(n.TailPPM, n.TailNs), chance(n.LossPPM, "lost"),
		chance(n.DuplicatePPM, "duplicated"), chance(n.ReorderPPM, "reordered"), chance(n.CorruptPPM, "corrupted"),
		chance(n.SplitPPM, "split"), chance(n.JoinPPM, "joined"), bandwidth(n.BytesPerSecond), size("queues of ", n.QueueBytes))
	optional(row, "disk", timed("write ", d.WriteNs), timed("sync ", d.SyncNs), timed("each plus up to ", d.JitterNs),
		late(d.TailPPM, d.TailNs), timed("removals plus up to ", d.SlowRemovalNs),
		map[bool]string{true: "renames and holes need room"}[d.StrictRoom])
	optional(row, "clocks", timed("wall clocks wrong by up to ", s.Clock.WallSpreadNs), counted("drift up to ", s.Clock.DriftPPM, " ppm"))
	if s.Locks.SlowPPM > 0 {
		optional(row, "locks", chance(s.Locks.SlowPPM, "of the places slow"), timed("delays up to ", s.Locks.DelayNs))
	}
}

// optional prints a row unless all words are empty.
func optional(row func(...string), name string, words ...string) {
	if words = present(words); len(words) > 0 {
		row(name, strings.Join(words, ", "))
	}
}

// present returns the words that are not empty.
func present(words []string) []string {
	var out []string
	for _, w := range words {
		if w != "" {
			out = append(out, w)
		}
	}
	return out
}

func reach(base, jitter int64) string {
	if jitter == 0 {
		return fmt.Sprint(schedule.Rounded(base))
	}
	return fmt.Sprintf("%v to %v", schedule.Rounded(base), schedule.Rounded(base+jitter))
}

func late(ppm uint64, ns int64) string {
	if ppm == 0 || ns == 0 {
		return ""
	}
	return fmt.Sprintf("%s delayed by about %v", schedule.Percent(ppm), schedule.Rounded(ns))
}

// chance returns a text such as "2% lost", or "" if ppm is 0. If the text will be written after the
// rate of an operation, as in "5 fetches/s (2% linearizable)", the caller passes this rate in the
// parameter `of`. The text is then put in parentheses, or is "" if the rate is 0.
func chance(ppm uint64, what string, of ...int64) string {
	switch {
	case ppm == 0 || len(of) > 0 && of[0] == 0:
		return ""
	case len(of) > 0:
		return fmt.Sprintf(" (%s %s)", schedule.Percent(ppm), what)
	default:
		return schedule.Percent(ppm) + " " + what
	}
}

func timed(before string, ns int64) string {
	if ns == 0 {
		return ""
	}
	return fmt.Sprintf("%s%v", before, schedule.Rounded(ns))
}

func counted(before string, n int64, after string) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("%s%d%s", before, n, after)
}

func size(before string, bytes int64) string {
	switch {
	case bytes == 0:
		return ""
	case bytes%(1<<20) == 0:
		return fmt.Sprintf("%s%d MiB", before, bytes>>20)
	case bytes%(1<<10) == 0:
		return fmt.Sprintf("%s%d KiB", before, bytes>>10)
	default:
		return fmt.Sprintf("%s%d B", before, bytes)
	}
}

func rate(perMinute int64, what string) string {
	if perMinute == 0 {
		return ""
	}
	return strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%.2f", float64(perMinute)/60), "0"), ".") + " " + what + "/s"
}

func bandwidth(bytes int64) string {
	switch {
	case bytes == 0:
		return ""
	case bytes >= 1_000_000:
		return fmt.Sprintf("%.4g MB/s", float64(bytes)/1e6)
	default:
		return fmt.Sprintf("%.4g kB/s", float64(bytes)/1e3)
	}
}
