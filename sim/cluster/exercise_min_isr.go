package cluster

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/sim/enginesim/judge"
)

// noteDemand remembers the min.insync.replicas that a command may set.
func (x *exercise) noteDemand(c metadata.Command) {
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
	if none {
		x.demands[topic] = append(x.demands[topic], 0)
	}
	for _, s := range set {
		if s.Key == metadata.MinISR {
			x.demands[topic] = append(x.demands[topic], s.Value)
		}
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
		if given := x.demands[t.Name]; !slices.Contains(given, least) {
			problem = fmt.Sprintf("topic %s has min.insync.replicas %d, but was given %v", t.Name, least, given)
		}
		x.found.Rule(judge.OracleMinISRKept, problem)
		if n := len(p.Wish); int(least) <= n && int(least) > n/2+1 && !p.Moving() && !x.shortOfCopies(p) {
			strict = p
			stay = int(least) - 1
		}
	}
	if strict == nil {
		return
	}
	leader := x.leader(strict.Group)
	followers := slices.DeleteFunc(x.sitesOf(strict), func(s *site) bool { return s == leader })
	x.stopNodes(Crash, followers[:len(strict.Wish)-stay]...)
	problem := ""
	if x.probe(strict, nil) == engine.None {
		problem = fmt.Sprintf("%v acknowledges a record while only %d of its replicas run", x.book(strict), stay)
	}
	x.found.Rule(judge.OracleMinISRKept, problem)
}

// sitesOf returns the target nodes of a partition.
func (x *exercise) sitesOf(p *metadata.Partition) (all []*site) {
	for _, id := range p.Wish {
		all = append(all, x.sites[id-1])
	}
	return all
}
