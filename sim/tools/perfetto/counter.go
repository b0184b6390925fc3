package perfetto

import (
	"cmp"
	"slices"
)

// gauge is a number that is drawn as a curve. If it changes several times within a microsecond,
// only the last value is drawn.
type gauge struct {
	pid    uint64
	name   string // what is counted, such as "disk queue"
	unit   string // such as "operations"; Perfetto shows it with the name
	at     int64
	value  int64
	set    bool // there is a new value that has not been drawn yet
	drawn  bool // a value has been drawn; the last one is `latest`
	latest int64
}

func (d *drawing) change(g *gauge, atNs, value int64) {
	at := micros(atNs)
	if g.set && g.at != at {
		d.settle(g)
	}
	g.at, g.value, g.set = at, value, true
}

// settle draws the current value. Call settle after the last change, or the last value is not
// drawn.
func (d *drawing) settle(g *gauge) {
	if g.set && (!g.drawn || g.value != g.latest) {
		d.out.put(event{Phase: counter, Name: g.name, At: g.at, Pid: g.pid, Args: map[string]int64{g.unit: g.value}})
		g.drawn, g.latest = true, g.value
	}
	g.set = false
}

// crowd counts, for each node, how many things of one kind exist at the same time, such as requests
// without an answer.
type crowd struct {
	nodes   []uint64
	changes map[uint64][]change
}

type change struct{ atNs, by int64 }

// lasts raises the counter of a node by one during the given time, for example while a request has
// no answer.
func (c *crowd) lasts(node uint64, fromNs, toNs int64) {
	if c.changes == nil {
		c.changes = map[uint64][]change{}
	}
	if c.changes[node] == nil {
		c.nodes = append(c.nodes, node)
	}
	c.changes[node] = append(c.changes[node], change{fromNs, 1}, change{toNs, -1})
}

func (d *drawing) crowd(c *crowd, name, unit string) {
	slices.Sort(c.nodes)
	for _, node := range c.nodes {
		changes := c.changes[node]
		slices.SortFunc(changes, func(a, b change) int { return cmp.Or(cmp.Compare(a.atNs, b.atNs), cmp.Compare(b.by, a.by)) })
		g := gauge{pid: d.node(node), name: name, unit: unit}
		there := int64(0)
		for _, ch := range changes {
			there += ch.by
			d.change(&g, ch.atNs, there)
		}
		d.settle(&g)
	}
}
