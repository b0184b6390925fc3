package page

import "github.com/lockstep-log/lockstep/sim/tools/story"

// column is a list of integers. It stores the difference between each value and the previous one,
// because small numbers that repeat compress well.
type column struct {
	Deltas []int64
	last   int64
}

func (c *column) add(v int64) {
	c.Deltas = append(c.Deltas, v-c.last)
	c.last = v
}

// MarshalJSON returns the differences as an array.
func (c *column) MarshalJSON() ([]byte, error) { return numbers(c.Deltas) }

// texts is a list of texts in which each text occurs once. Text 0 is empty.
type texts struct {
	list []string
	at   map[string]int64
}

func newTexts() *texts { return &texts{list: []string{""}, at: map[string]int64{"": 0}} }

func (t *texts) of(text string) int64 {
	at, known := t.at[text]
	if !known {
		at = int64(len(t.list))
		t.at[text] = at
		t.list = append(t.list, text)
	}
	return at
}

// changes has the changes of the replicas' states. Each row says that a field of a replica has a
// new value after an event.
type changes struct {
	Event   column  `json:"event"`
	Replica []int64 `json:"replica"`
	Field   []int64 `json:"field"`
	Value   []int64 `json:"value"` // new value minus the previous one

	index map[[2]uint64]int // position of each replica in `now` and `sent`, by group and node
	now   [][]int64         // newest state of each replica, as numbers; see the function `fields`
	sent  [][]int64         // state of each replica according to the rows so far
}

// fields returns the state of a replica as numbers, in the order of fieldNames.
func fields(r *story.Replica, t *texts) []int64 {
	flag := func(b bool) int64 {
		if b {
			return 1
		}
		return 0
	}
	return []int64{
		flag(r.Up), t.of(r.Fenced), int64(r.Role), int64(r.Leader), int64(r.Term), int64(r.Vote), int64(r.Last), int64(r.Durable),
		int64(r.Committed), int64(r.Applied), t.of(nodeList(r.InSync)),
	}
}

var fieldNames = []string{"up", "fenced", "role", "leader", "term", "vote", "last", "durable", "committed", "applied", "inSync"}

// follow stores the new state of a replica and returns the replica's index.
func (c *changes) follow(r *story.Replica, t *texts) int {
	key := [2]uint64{r.Group, r.Node}
	i, known := c.index[key]
	if !known {
		i = len(c.now)
		c.index[key] = i
		c.now = append(c.now, nil)
		c.sent = append(c.sent, make([]int64, len(fieldNames)))
	}
	c.now[i] = fields(r, t)
	return i
}

// send adds a row for each field of a replica that has changed since the last call for this
// replica.
func (c *changes) send(event int64, replica int) {
	for f, v := range c.now[replica] {
		if was := c.sent[replica][f]; v != was {
			c.Event.add(event)
			c.Replica = append(c.Replica, int64(replica))
			c.Field = append(c.Field, int64(f))
			c.Value = append(c.Value, v-was)
			c.sent[replica][f] = v
		}
	}
}
