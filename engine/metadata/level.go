package metadata

import (
	"slices"
)

// leveller plans moves of replicas from nodes with many replicas to nodes with few. It identifies a
// node by its index in loads.nodes.
type leveller struct {
	*plan
	on        [][]*Partition  // partitions that may move away, for each node
	counts    map[share]int   // number of replicas of each topic on each node
	exhausted map[[2]int]bool // pairs of nodes between which no replica can move
}

// share identifies the replicas of one topic on one node.
type share struct {
	topic TopicID
	node  int
}

// enough ends a search early. The method `find` looks for a topic that has more replicas on one
// node than on another. It takes the first topic whose difference is at least `enough`, and does
// not look for a larger difference.
const enough = 2

func (pl *plan) levelLoads() {
	if pl.room <= 0 {
		return
	}
	l := &leveller{plan: pl, on: make([][]*Partition, len(pl.loads.nodes)), counts: map[share]int{}, exhausted: map[[2]int]bool{}}
	for _, p := range pl.s.groups.all() {
		may := pl.movable(p)
		for _, n := range p.Targets {
			at := pl.loads.find(n)
			if at < 0 {
				continue
			}
			l.counts[share{p.Topic, at}]++
			if may {
				l.on[at] = append(l.on[at], p)
			}
		}
	}
	for pl.room > 0 && l.moveOne() {
	}
}

// moveOne plans to move one replica to a node that has at least 2 fewer replicas than its current
// node. It tries the pair of nodes with the largest difference first. A move must not make more
// replicas of the partition share a rack. The result says whether a move was planned.
func (l *leveller) moveOne() bool {
	byLoad := make([]int, len(l.loads.nodes))
	for i := range byLoad {
		byLoad[i] = i
	}
	slices.SortStableFunc(byLoad, func(a, b int) int { return l.loads.nodes[b].all - l.loads.nodes[a].all })
	for _, from := range byLoad {
		for _, to := range slices.Backward(byLoad) {
			if l.loads.nodes[from].all-l.loads.nodes[to].all < 2 {
				break
			}
			if p := l.find(from, to); p != nil {
				l.move(p, from, to)
				return true
			}
		}
	}
	return false
}

// find returns a partition whose replica on the first node may move to the second node, or nil if
// there is none. It prefers partitions of a topic that has many more replicas on the first node
// than on the second.
func (l *leveller) find(from, to int) (best *Partition) {
	if l.exhausted[[2]int{from, to}] {
		return nil
	}
	src, dst := l.loads.nodes[from].node, l.loads.nodes[to].node
	most := 0
	for _, p := range l.on[from] {
		if l.moved[p.Group] || slices.Contains(p.Targets, dst) {
			continue
		}
		gain := l.counts[share{p.Topic, from}] - l.counts[share{p.Topic, to}]
		if best != nil && gain <= most {
			continue
		}
		target := slices.Clone(p.Targets)
		target[slices.Index(target, src)] = dst
		if l.loads.sharedRacks(target) > l.loads.sharedRacks(p.Targets) {
			continue
		}
		if best, most = p, gain; gain >= enough {
			break
		}
	}
	// If no partition can move between these two nodes now, none can later: each planned move only
	// reduces the number of partitions that may move.
	l.exhausted[[2]int{from, to}] = best == nil
	return best
}

func (l *leveller) move(p *Partition, from, to int) {
	l.counts[share{p.Topic, from}]--
	l.counts[share{p.Topic, to}]++
	target := slices.Clone(p.Targets)
	target[slices.Index(target, l.loads.nodes[from].node)] = l.loads.nodes[to].node
	l.loads.move(from, to)
	l.add(p, target)
}
