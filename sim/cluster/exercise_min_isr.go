package cluster

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker/judge"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// demands has the values of min.insync.replicas that the operator has sent for a topic, unless they were refused. The
// value 0 stands for none.
type demands struct {
	sent   []int64
	from   int     // an executed command has replaced the values before this index
	unsure []int64 // the values of attempts without an answer, which may take effect at any time
}

// possible returns the values that the topic may have now.
func (d demands) possible() []int64 { return slices.Concat(d.sent[d.from:], d.unsure) }

// noteDemand remembers the min.insync.replicas that a command may have set.
func (x *exercise) noteDemand(c metadata.Command, result outcome, unsure bool) {
	var topic string
	var set []metadata.Setting
	none := false
	switch c := c.(type) {
	case metadata.CreateTopic:
		topic = c.Name
		set = c.Configs
		none = !slices.ContainsFunc(set, func(s metadata.Setting) bool { return s.Key == metadata.MinISR })
	case metadata.AlterTopic:
		topic = c.Name
		set = c.Set
		none = slices.Contains(c.Unset, metadata.MinISR)
	}
	var values []int64
	if none {
		values = append(values, 0)
	}
	for _, s := range set {
		if s.Key == metadata.MinISR {
			values = append(values, s.Value)
		}
	}
	if len(values) == 0 || result == refused {
		return
	}
	d := x.demands[topic]
	if result == executed {
		d.from = len(d.sent)
	}
	if unsure {
		d.unsure = append(d.unsure, values...)
	}
	d.sent = append(d.sent, values...)
	x.demands[topic] = d
}

// revertDemands is called when a recovery continues with a state that may be old. The node may also have later commands
// that it does not know to be committed.
func (x *exercise) revertDemands(s *metadata.State) {
	for topic, d := range x.demands { //lockstep:unordered each is changed on its own
		if t := s.Topic(topic); t == nil {
			d.from = 0
		} else if least, _ := t.Configs.Get(metadata.MinISR); slices.Contains(d.sent, least) {
			d.from = min(d.from, slices.Index(d.sent, least))
		}
		x.demands[topic] = d
	}
}

// checkMinISR checks that nothing but the operator has changed min.insync.replicas. Then it leaves one partition with a
// replica less than its topic demands, which must refuse records. A majority is needed anyway, so it takes a partition
// that demands more.
func (x *exercise) checkMinISR() {
	var strict *metadata.Partition
	stay := 0
	for _, p := range some(x.draw, x.logs(), mostPartitions) {
		t := x.state.TopicByID(p.Topic)
		least, _ := t.Configs.Get(metadata.MinISR)
		problem := ""
		if given := x.demands[t.Name].possible(); !slices.Contains(given, least) {
			problem = fmt.Sprintf("topic %s has min.insync.replicas %d, but was given %v", t.Name, least, given)
		}
		x.found.Rule(judge.OracleMinISRKept, problem)
		if n := len(p.Targets); int(least) <= n && int(least) > n/2+1 && !p.Moving() && !x.shortOfCopies(p) {
			strict = p
			stay = int(least) - 1
		}
	}
	if strict == nil {
		return
	}
	leader := x.leader(strict.Group)
	followers := slices.DeleteFunc(x.sitesOf(strict), func(s *site) bool { return s == leader })
	x.stopNodes(Crash, followers[:len(strict.Targets)-stay]...)
	// A write times out whatever the setting, as long as the stopped replicas count as in sync.
	accepted := false
	x.await(patience, func() bool {
		now := x.leader(strict.Group)
		shrunk := now != nil && len(now.Status(strict.Group).ISR) <= stay
		accepted = x.probe(strict, nil) == engine.None
		return accepted || shrunk
	})
	problem := ""
	if p := x.state.Partition(strict.Group); accepted && p != nil && p.TargetsVersion == strict.TargetsVersion {
		problem = fmt.Sprintf("%v acknowledges a record while only %d of its replicas run", x.book(strict), stay)
	}
	x.found.Rule(judge.OracleMinISRKept, problem)
}

// sitesOf returns the target nodes of a partition.
func (x *exercise) sitesOf(p *metadata.Partition) (all []*site) {
	for _, id := range p.Targets {
		all = append(all, x.sites[id-1])
	}
	return all
}
