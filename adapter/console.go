package adapter

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"crypto/sha256"
	_ "embed" // go:embed needs this import; it stores the console in the program
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/quota"
	"github.com/lockstep-log/lockstep/internal/buildinfo"
)

//go:embed console.html
var consolePage string

// consolePolicy lets a browser run only the page's own script, and connect only to this node.
var consolePolicy = "default-src 'none'; connect-src 'self'; img-src data:; style-src 'unsafe-inline'; script-src '" + hashOfScript(consolePage) +
	"'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'"

func hashOfScript(page string) string {
	_, script, _ := strings.Cut(page, "<script>")
	script, _, _ = strings.Cut(script, "</script>")
	sum := sha256.Sum256([]byte(script))
	return "sha256-" + base64.StdEncoding.EncodeToString(sum[:])
}

// console collects what the page for operators shows. It asks the other nodes only while somebody looks
// at the page, and at most once in freshFor, no matter how many do.
type console struct {
	node       *Node
	stuckAfter time.Duration // how long a record may wait before its consumer counts as stuck

	newest atomic.Pointer[answer]

	mu     sync.Mutex // held while an answer is collected
	sample sample     // the figures in the newest answer, from which the next one computes rates
	seen   map[uint64]seenNode
	stuck  map[unread]bool
}

// answer is an overview as compressed JSON.
type answer struct {
	packed []byte
	at     time.Time
}

const (
	freshFor = 4 * time.Second
	// usableFor is how old an answer may be for somebody who would have to wait for the next one.
	usableFor  = 15 * time.Second
	stuckAfter = 5 * time.Minute
	// mostAsked limits how many partitions are asked at a time whether old records wait.
	mostAsked = 50
)

// sample has counters that only grow. They belong to a partition or to a node.
type sample struct {
	at       time.Time
	counters map[string]int64
}

// rate returns how much some counters have grown per second, all in all. Counters of which that is not known
// are left out. If it is not known of any, rate returns nil.
func (s *sample) rate(before *sample, counters ...string) *int64 {
	grown, known := int64(0), false
	for _, name := range counters {
		was, had := before.counters[name]
		if is, has := s.counters[name]; had && has && is >= was { // the counters of a node begin again when it restarts
			grown, known = grown+is-was, true
		}
	}
	if !known {
		return nil
	}
	return new(int64(float64(grown) / s.at.Sub(before.at).Seconds()))
}

func partitionCounter(topic string, partition int32) string {
	return fmt.Sprintf("%s/%d", topic, partition)
}

// seenNode is the last answer of a node.
type seenNode struct {
	status NodeStatus
	at     time.Time
}

// unread is an offset that a group has committed, and after which there are more records.
type unread struct {
	group string
	partitionKey
	offset int64
}

// overview is the response of /overview. Only the page uses it, so it may change with each version.
type overview struct {
	Cluster  uint64          `json:"cluster"`
	Node     uint64          `json:"node"` // the node that answers
	Version  string          `json:"version"`
	Managed  bool            `json:"managed"` // whether there are groups, users and quotas
	Problems []problem       `json:"problems"`
	Nodes    []nodeOverview  `json:"nodes"`
	Topics   []topicOverview `json:"topics"`
	Groups   []groupOverview `json:"groups"`
	Users    []string        `json:"users"`
	Quotas   []quotaOverview `json:"quotas"`
}

type nodeOverview struct {
	NodeStatus
	State      string `json:"state"`
	AgeMs      *int64 `json:"ageMs"` // age of the figures; null if the node has never answered
	Controller bool   `json:"controller"`
	Leads      int    `json:"leads"`
	Copies     int    `json:"copies"`
	In         *int64 `json:"in"` // bytes per second that clients write
	Out        *int64 `json:"out"`
}

type topicOverview struct {
	Name       string              `json:"name"`
	Internal   bool                `json:"internal"`
	Bytes      int64               `json:"bytes"`
	Records    int64               `json:"records"`
	In         *int64              `json:"in"` // records per second
	Leaderless int                 `json:"leaderless"`
	OutOfSync  int                 `json:"outOfSync"` // partitions
	Settings   map[string]string   `json:"settings"`  // that were set for this topic
	Partitions []partitionOverview `json:"partitions"`
}

type partitionOverview struct {
	Number   int32    `json:"number"`
	Leader   uint64   `json:"leader"` // 0 if there is none that answers
	Replicas []uint64 `json:"replicas"`
	ISR      []uint64 `json:"isr"`
	Records  int64    `json:"records"`
	Bytes    int64    `json:"bytes"`
}

type groupOverview struct {
	GroupStatus
	Stuck bool `json:"stuck"` // old records wait, and the group has committed nothing for some time
}

type quotaOverview struct {
	Who    string             `json:"who"`
	Limits map[string]float64 `json:"limits"` // by Kafka's name of the setting
}

func newConsole(n *Node) *console {
	return &console{node: n, stuckAfter: stuckAfter, seen: map[uint64]seenNode{}, stuck: map[unread]bool{}}
}

// page serves the console for people.
func (c *console) page(w http.ResponseWriter, _ *http.Request) {
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", consolePolicy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cache-Control", "no-store")
	h.Set("Connection", "close")        // pages that stay open must not use up the connections to this port
	_, _ = w.Write([]byte(consolePage)) // an error means that the client has disconnected
}

// data serves the data of the console.
func (c *console) data(w http.ResponseWriter, r *http.Request) {
	a := c.current()
	if a == nil {
		http.Error(w, "the node has stopped", http.StatusServiceUnavailable)
		return
	}
	h := w.Header()
	h.Set("Content-Type", "application/json")
	h.Set("Cache-Control", "no-store")
	h.Set("Age", fmt.Sprint(int(time.Since(a.at).Seconds())))
	h.Set("Connection", "close") // as for the page
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		h.Set("Content-Encoding", "gzip")
		_, _ = w.Write(a.packed)
		return
	}
	if unpacked, err := gzip.NewReader(bytes.NewReader(a.packed)); err == nil {
		_, _ = io.Copy(w, unpacked)
	}
}

// current returns the newest answer, and collects one if it is too old. It returns nil if the node has
// stopped. Only one request at a time waits for the other nodes, unless there is no usable answer.
func (c *console) current() *answer {
	if a := c.newest.Load(); a == nil || time.Since(a.at) > usableFor {
		c.mu.Lock()
	} else if time.Since(a.at) < freshFor || !c.mu.TryLock() {
		return a
	}
	defer c.mu.Unlock()
	if a := c.newest.Load(); a != nil && time.Since(a.at) < freshFor { // another request has collected it in the meantime
		return a
	}
	s, ok := c.node.clusterStatus(c.node.ctx)
	if !ok {
		return nil
	}
	var state *metadata.State
	c.node.loop.Call(func() { state = c.node.engine.Cluster() })
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	if err := errors.Join(json.NewEncoder(w).Encode(c.overview(&s, state, time.Now())), w.Close()); err != nil {
		return nil // impossible, because all values can be encoded and the buffer accepts everything
	}
	a := &answer{b.Bytes(), c.sample.at}
	c.newest.Store(a)
	return a
}

// overview returns the data of the page. The parameter `state` is nil in a static cluster. The caller must
// hold c.mu.
func (c *console) overview(s *Status, state *metadata.State, now time.Time) *overview {
	before := c.sample
	c.sample = sample{now, map[string]int64{}}
	o := &overview{
		Cluster: s.Cluster, Node: c.node.cfg.Node, Version: buildinfo.Version(), Managed: state != nil,
		Topics: c.topics(s, state), Groups: []groupOverview{}, Users: []string{}, Quotas: []quotaOverview{},
	}
	for i := range o.Topics {
		var counters []string
		for _, p := range o.Topics[i].Partitions {
			counters = append(counters, partitionCounter(o.Topics[i].Name, p.Number))
		}
		o.Topics[i].In = c.sample.rate(&before, counters...)
	}
	for i := range s.Nodes {
		o.Nodes = append(o.Nodes, c.nodeOverview(s, &s.Nodes[i], &before))
	}
	stuck := c.findStuck(s, now)
	for i := range s.Groups {
		o.Groups = append(o.Groups, groupOverview{s.Groups[i], stuck[s.Groups[i].ID]})
	}
	o.Problems = append(append([]problem{}, s.problems()...), stuckProblems(o.Groups, now)...)
	if state == nil {
		return o
	}
	for _, u := range state.Users().All() {
		o.Users = append(o.Users, u.Name)
	}
	for _, q := range state.Quotas().All() {
		one := quotaOverview{describeEntity(q.Entity), map[string]float64{}}
		for kind, limit := range q.Limits {
			if limit != 0 {
				one.Limits[quota.Kind(kind).String()] = float64(limit) / 1000
			}
		}
		o.Quotas = append(o.Quotas, one)
	}
	return o
}

// nodeOverview describes a node. If it does not answer, its figures are from its last answer.
func (c *console) nodeOverview(s *Status, n *NodeStatus, before *sample) nodeOverview {
	o := nodeOverview{NodeStatus: *n, State: n.state(), Controller: s.Controller == n.ID}
	if n.Up {
		c.seen[n.ID] = seenNode{*n, c.sample.at}
		in, out := fmt.Sprintf("in %d", n.ID), fmt.Sprintf("out %d", n.ID)
		c.sample.counters[in] = int64(n.ProducedBytes)
		c.sample.counters[out] = int64(n.FetchedBytes)
		o.In, o.Out = c.sample.rate(before, in), c.sample.rate(before, out)
	}
	if last, known := c.seen[n.ID]; known {
		o.AgeMs = new(c.sample.at.Sub(last.at).Milliseconds())
		o.DiskFreeBytes, o.DiskSizeBytes, o.MemoryBytes = last.status.DiskFreeBytes, last.status.DiskSizeBytes, last.status.MemoryBytes
	}
	for i := range s.Partitions {
		p := &s.Partitions[i]
		if p.Leader == n.ID && n.Up {
			o.Leads++
		}
		if slices.Contains(p.Replicas, n.ID) {
			o.Copies++
		}
	}
	return o
}

// topics describes the topics, ordered by name, and adds their records to the sample.
func (c *console) topics(s *Status, state *metadata.State) []topicOverview {
	all, at := []topicOverview{}, map[string]int{}
	for i := range s.Partitions {
		p := &s.Partitions[i]
		k, known := at[p.Topic]
		if !known {
			k = len(all)
			at[p.Topic] = k
			all = append(all, topicOverview{Name: p.Topic, Internal: isInternal(p.Topic), Settings: map[string]string{}})
		}
		t := &all[k]
		one := partitionOverview{Number: p.Partition, Leader: p.Leader, Replicas: p.Replicas, ISR: p.ISR, Bytes: p.Bytes, Records: max(p.HighWatermark-max(p.LogStart, 0), 0)}
		if !s.up(p.Leader) {
			one.Leader = 0
			t.Leaderless++
		}
		if slices.ContainsFunc(p.Replicas, func(id uint64) bool { return !s.up(id) || !slices.Contains(p.ISR, id) }) {
			t.OutOfSync++
		}
		t.Records += one.Records
		t.Bytes += one.Bytes
		t.Partitions = append(t.Partitions, one)
		if p.HighWatermark >= 0 { // otherwise no node with a replica has answered
			c.sample.counters[partitionCounter(p.Topic, p.Partition)] = p.HighWatermark
		}
	}
	slices.SortFunc(all, func(a, b topicOverview) int { return cmp.Compare(a.Name, b.Name) })
	for i := range all {
		if state == nil {
			break
		}
		if t := state.Topic(all[i].Name); t != nil {
			info := DescribeTopic(state, t)
			for _, name := range info.Set {
				all[i].Settings[name] = info.Values[name]
			}
		}
	}
	return all
}

// findStuck returns the groups that have committed nothing for some time although old records wait. The
// time of the last commit alone does not show this, because a record may have arrived just now. So the
// leaders are asked whether the next record is old.
func (c *console) findStuck(s *Status, now time.Time) map[string]bool {
	stuck, still := map[string]bool{}, map[unread]bool{}
	var doubtful []unread
	for i := range s.Groups {
		g := &s.Groups[i]
		for _, o := range g.Offsets {
			u := unread{g.ID, partitionKey{o.Topic, o.Partition}, o.Offset}
			switch {
			case o.Lag == 0 || now.UnixMilli()-o.CommittedMs < c.stuckAfter.Milliseconds():
			case c.stuck[u]:
				stuck[g.ID], still[u] = true, true
			case len(doubtful) < mostAsked:
				doubtful = append(doubtful, u)
			}
		}
	}
	ctx, cancel := context.WithTimeout(c.node.ctx, time.Second)
	defer cancel()
	for i, old := range fromEach(doubtful, func(u unread) bool { return c.isOld(ctx, s, u, now) }) {
		if old {
			stuck[doubtful[i].group], still[doubtful[i]] = true, true
		}
	}
	c.stuck = still
	return stuck
}

// isOld reports whether the first record that a group has not read is older than c.stuckAfter.
func (c *console) isOld(ctx context.Context, s *Status, u unread, now time.Time) bool {
	p := slices.IndexFunc(s.Partitions, func(p PartitionStatus) bool { return p.Topic == u.topic && p.Partition == u.partition })
	if p < 0 {
		return false
	}
	leader := slices.IndexFunc(s.Nodes, func(n NodeStatus) bool { return n.ID == s.Partitions[p].Leader && n.Up })
	if leader < 0 {
		return false
	}
	first, err := rpc.ListOffsets(ctx, s.Nodes[leader].Address, engine.ListOffsetsRequest{
		Topic: u.topic, Partition: u.partition, Timestamp: now.Add(-c.stuckAfter).UnixMilli(), LeaderEpoch: -1, Timeout: time.Second,
	})
	return err == nil && first.Err == engine.None && (first.Offset < 0 || first.Offset > u.offset)
}

// stuckProblems returns one problem for all stuck groups without consumers, because a cluster may have many that
// nobody uses any more, and one for each of the others, or a single one if there are more than a few.
func stuckProblems(all []groupOverview, now time.Time) (problems []problem) {
	const few = 3
	var unused, connected []*groupOverview
	for i := range all {
		switch g := &all[i]; {
		case !g.Stuck:
		case len(g.Members) == 0:
			unused = append(unused, g)
		default:
			connected = append(connected, g)
		}
	}
	if len(connected) > few {
		problems = append(problems, stuckProblem(connected, now, "look for what they have in common. Their consumers are connected, but make no progress. Their logs may say why"))
	} else {
		for _, g := range connected {
			var members []string
			for _, m := range g.Members {
				members = append(members, m.Client+" on "+m.Host)
			}
			problems = append(problems, stuckProblem([]*groupOverview{g}, now, "restart its consumers: "+metadata.Enumerate(members)+". They are connected, but make no progress. Their logs may say why"))
		}
	}
	switch len(unused) {
	case 0:
	case 1:
		problems = append(problems, stuckProblem(unused, now, "start its consumers, because none is connected. If nobody uses the group, delete it"))
	default:
		problems = append(problems, stuckProblem(unused, now, "start their consumers, because none is connected. Delete the groups that nobody uses"))
	}
	return problems
}

func stuckProblem(stuck []*groupOverview, now time.Time, do string) problem {
	var last int64 // the latest commit of all these groups
	var names []string
	for _, g := range stuck {
		names = append(names, g.ID)
		for _, o := range g.Offsets {
			last = max(last, o.CommittedMs)
		}
	}
	p := problem{What: "group " + names[0] + " is stuck", Do: do, Link: "kafka/monitoring.md#alerts"}
	p.Effect = fmt.Sprintf("Records wait, but it has committed nothing for %s.", roughly(now.UnixMilli()-last))
	if len(names) > 1 {
		p.What = fmt.Sprintf("%d consumer groups are stuck", len(names))
		p.Effect = fmt.Sprintf("Records wait, but nothing has been committed for %s by %s.", roughly(now.UnixMilli()-last), metadata.Enumerate(names))
	}
	return p
}

// roughly describes a duration in one unit.
func roughly(ms int64) string {
	for _, unit := range []struct {
		ms   int64
		name string
	}{{3_600_000, "hours"}, {60_000, "minutes"}} {
		if ms >= 2*unit.ms {
			return fmt.Sprintf("%d %s", ms/unit.ms, unit.name)
		}
	}
	return fmt.Sprintf("%d seconds", ms/1000)
}

// describeEntity says to whom a quota applies.
func describeEntity(e quota.Entity) string {
	name := func(kind, name string) string {
		if name == "" {
			return "every other " + kind
		}
		return kind + " " + name
	}
	var parts []string
	if e.PerUser {
		parts = append(parts, name("user", e.User))
	}
	if e.PerClient {
		parts = append(parts, name("client", e.Client))
	}
	return strings.Join(parts, ", ")
}
