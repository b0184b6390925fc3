package differential

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

var (
	kafkaNodes = flag.String("kafka", "", "the addresses of the nodes of Apache Kafka, with commas between them")
	sequences  = flag.Int("sequences", 300, "the number of random sequences")
	firstSeed  = flag.Uint64("seed", 1, "the seed of the first sequence")
	whole      = flag.Bool("whole", false, "do not make the sequences small that show a difference")
)

// In a run with at least longRun sequences of requests, every intended difference (see permission) must
// appear at least once, except for the rare ones.
const longRun = 300

// workers is how many sequences run at the same time. Most of the time, a cluster waits for its own nodes.
const workers = 8

// pair has the two clusters that are compared. Each worker has its own pair, with connections of its own.
type pair struct {
	kafka, ours *cluster
	name        string // distinguishes the topics of this worker from those of others and of earlier tests
	runs        int
}

var pairs atomic.Int64 // how many there are, in all tests

// findings has what the sequences of all workers have shown.
type findings struct {
	sync.Mutex
	known map[string]bool // kinds of differences
	sent  map[string]bool // requests, with their versions
}

// TestAnswersAreThoseOfApacheKafka sends random sequences of requests to a cluster of this project
// and to Apache Kafka, and compares the answers.
func TestAnswersAreThoseOfApacheKafka(t *testing.T) {
	t.Parallel()
	compareSequences(t, (*draw).sequence, permissions, func(key kmsg.Key) bool {
		return !slices.Contains(slices.Concat(ofGroups, ofUsers, ofTransactions), key)
	})
}

// compareSequences compares the answers to the sequences that `sequence` draws. A long run has to show all
// `intended` differences, and to send all versions of the requests for which `drawn` is true.
func compareSequences(t *testing.T, sequence func(*draw) []step, intended []permission, drawn func(kmsg.Key) bool) {
	nodes := addressesOfKafka(t)
	ours := startOurs(t, len(nodes))
	seeds := make(chan uint64)
	all, wait := findings{known: map[string]bool{}, sent: map[string]bool{}}, sync.WaitGroup{}
	var versions []kmsg.ApiVersionsResponseApiKey
	for i := range workers {
		p := &pair{kafka: newCluster(t, "Apache Kafka", nodes), ours: newCluster(t, "Lockstep", ours), name: fmt.Sprintf("%d-%d", time.Now().Unix(), pairs.Add(1))}
		if i == 0 {
			versions = p.common(t, drawn)
		}
		wait.Go(func() {
			for seed := range seeds {
				d := &draw{Rand: rand.New(rand.NewPCG(seed, 0)), nodes: len(nodes), versions: versions}
				if err := p.examine(t, seed, sequence(d), &all); err != nil {
					t.Errorf("seed %d: %v", seed, err)
				}
			}
		})
	}
	for i := range uint64(*sequences) {
		seeds <- *firstSeed + i
	}
	close(seeds)
	wait.Wait()
	permitting.Lock()
	defer permitting.Unlock()
	for i := range intended {
		t.Logf("%d times: %s: %s", intended[i].applied, intended[i].field, intended[i].reason)
	}
	if *sequences >= longRun {
		for _, one := range versions {
			for r := kmsg.RequestForKey(one.ApiKey); one.MinVersion <= one.MaxVersion; one.MinVersion++ {
				if r.SetVersion(one.MinVersion); !all.sent[versioned(r)] {
					t.Errorf("never sent: %s", versioned(r))
				}
			}
		}
		for i := range intended {
			if one := &intended[i]; one.applied == 0 && one.nodes <= len(nodes) && (!one.rare || *sequences >= 10*longRun) {
				t.Errorf("never seen: %s: %s", one.field, one.reason)
			}
		}
	}
}

// addressesOfKafka returns the addresses of the nodes of Apache Kafka. It skips the test if there are none.
func addressesOfKafka(t *testing.T) []string {
	t.Helper()
	if *kafkaNodes == "" {
		t.Skip("-kafka has no addresses of Apache Kafka; run.sh sets it")
	}
	return strings.Split(*kafkaNodes, ",")
}

// examine runs a sequence, and reports each kind of difference that is new.
func (p *pair) examine(t *testing.T, seed uint64, steps []step, all *findings) error {
	found, err := p.run(steps, "")
	if err != nil {
		return err
	}
	all.Lock()
	for i := range steps {
		all.sent[versioned(steps[i].request)] = true
	}
	found = slices.DeleteFunc(found, func(d difference) bool {
		known := all.known[d.kind()]
		all.known[d.kind()] = true
		return known
	})
	all.Unlock()
	for _, bad := range found {
		few := []step{*bad.step}
		if !*whole {
			if few, err = p.shrink(steps, &bad); err != nil {
				return err
			}
			if few == nil {
				t.Logf("seed %d, only once: %v", seed, &bad)
				continue
			}
		}
		t.Errorf("seed %d: %v\n%s", seed, &bad, story(few))
	}
	return nil
}

// ofGroups has the requests of consumer groups. Their answers depend on other members and on time, so
// random requests are not compared.
var ofGroups = []kmsg.Key{
	kmsg.OffsetCommit, kmsg.OffsetFetch, kmsg.FindCoordinator, kmsg.JoinGroup, kmsg.Heartbeat, kmsg.LeaveGroup, kmsg.SyncGroup,
	kmsg.DescribeGroups, kmsg.ListGroups, kmsg.DeleteGroups, kmsg.OffsetDelete, kmsg.ConsumerGroupHeartbeat, kmsg.ConsumerGroupDescribe,
}

// ofUsers has the requests about logins, access rules and quotas. They are not compared, because they
// change what all clients of a cluster may do, so the sequences would influence each other.
var ofUsers = []kmsg.Key{
	kmsg.SASLHandshake, kmsg.SASLAuthenticate,
	kmsg.DescribeACLs, kmsg.CreateACLs, kmsg.DeleteACLs, kmsg.DescribeClientQuotas, kmsg.AlterClientQuotas,
	kmsg.DescribeUserSCRAMCredentials, kmsg.AlterUserSCRAMCredentials,
}

// common returns the requests for which `drawn` is true, in the versions that both clusters serve.
func (p *pair) common(t *testing.T, drawn func(kmsg.Key) bool) (out []kmsg.ApiVersionsResponseApiKey) {
	t.Helper()
	kafka, err := p.kafka.versions()
	if err != nil {
		t.Fatal(err)
	}
	ours, err := p.ours.versions()
	if err != nil {
		t.Fatal(err)
	}
	for _, key := range sortedKeys(ours) {
		if !drawn(kmsg.Key(key)) {
			continue
		}
		one, theirs := ours[key], kafka[key]
		one.MinVersion, one.MaxVersion = max(one.MinVersion, theirs.MinVersion), min(one.MaxVersion, theirs.MaxVersion)
		out = append(out, one)
	}
	return out
}

func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }

// kind identifies differences that probably have the same cause.
func (d *difference) kind() string {
	if strings.HasSuffix(d.field, ".RecordBatches") || strings.HasSuffix(d.field, ".Size") {
		return d.field
	}
	return d.field + " " + d.kafka + " " + d.ours
}

// reading has the requests that change nothing. If their answers differ, they are sent again,
// because one of the clusters may be a moment behind.
var reading = []kmsg.Key{
	kmsg.Fetch, kmsg.ListOffsets, kmsg.Metadata, kmsg.ApiVersions, kmsg.OffsetForLeaderEpoch, kmsg.DescribeConfigs, kmsg.DescribeLogDirs,
	kmsg.ListPartitionReassignments, kmsg.DescribeCluster, kmsg.OffsetFetch, kmsg.DescribeProducers, kmsg.DescribeTransactions, kmsg.ListTransactions,
}

// administrative has the requests that change the cluster. After such a request, the nodes need a
// moment until all of them know the change.
var administrative = []kmsg.Key{
	kmsg.CreateTopics, kmsg.DeleteTopics, kmsg.CreatePartitions, kmsg.AlterConfigs, kmsg.IncrementalAlterConfigs, kmsg.ElectLeaders, kmsg.AlterPartitionAssignments,
}

// run sends a sequence to both clusters. It returns the differences that are not permitted. It ends at the
// first one of the kind `until`.
func (p *pair) run(steps []step, until string) (all []difference, err error) {
	p.runs++
	prefix := fmt.Sprintf("%s-%05d.", p.name, p.runs)
	kafka, ours := newWorld(p.kafka, prefix), newWorld(p.ours, prefix)
	kafka.peer, ours.peer = ours, kafka
	defer func() { err = errors.Join(err, both(kafka, ours, (*world).clear)) }()
	for i := range steps {
		bad, diverged := p.step(&steps[i], kafka, ours)
		all = append(all, bad...)
		if diverged || slices.ContainsFunc(bad, func(d difference) bool { return d.kind() == until }) {
			break
		}
		if slices.Contains(administrative, kmsg.Key(steps[i].request.Key())) || unacknowledged(steps[i].request) {
			if err := both(kafka, ours, (*world).settle); err != nil {
				return all, err
			}
		}
		if r := steps[i].request; mayEnd(r) {
			if err := both(kafka, ours, func(w *world) error { return w.settleTransaction(sender(r)) }); err != nil {
				return all, err
			}
		}
	}
	return all, nil
}

func unacknowledged(r kmsg.Request) bool {
	produce, ok := r.(*kmsg.ProduceRequest)
	return ok && produce.Acks == 0
}

// both does the same to both clusters at the same time.
func both(kafka, ours *world, f func(*world) error) error {
	var wait sync.WaitGroup
	errs := make([]error, 2)
	for i, w := range []*world{kafka, ours} {
		wait.Go(func() {
			if err := f(w); err != nil {
				errs[i] = fmt.Errorf("%s: %w", w.cluster.name, err)
			}
		})
	}
	wait.Wait()
	return errors.Join(errs...)
}

// hindsight is how long the clusters may take until their answers agree. In Apache Kafka, it takes up
// to half a second until the leader knows which records its followers have.
const hindsight = time.Second

// step sends one request to both clusters. It returns the differences that are not permitted.
// `diverged` is true if only one of the clusters has changed, so that later answers will differ,
// too.
func (p *pair) step(s *step, kafka, ours *world) (bad []difference, diverged bool) {
	reads := slices.Contains(reading, kmsg.Key(s.request.Key()))
	var until time.Time // set after the first answers, which may have taken long
	for ; ; pause() {
		k, kErr := kafka.do(s)
		o, oErr := ours.do(s)
		bad = nil
		for _, d := range compare(s, kafka, ours, k, o, kErr, oErr) {
			diverged = diverged || !reads && strings.HasSuffix(d.field, ".ErrorCode") && (d.kafka == "0") != (d.ours == "0")
			if intended := permit(&d); intended == nil {
				bad = append(bad, d)
			} else if intended.final {
				diverged = true
			}
		}
		if !reads || len(bad) == 0 || !until.IsZero() && time.Now().After(until) {
			return bad, diverged
		}
		if until.IsZero() {
			until = time.Now().Add(hindsight)
		}
	}
}

// patientRuns is how often a sequence is repeated until a difference appears again. One that does not was
// caused by the load of this machine: nodes answer with another error if they wait too long for each other.
const patientRuns = 5

// shrink removes requests from a sequence for as long as a difference of the same kind appears. The last
// request is always the one whose answers differ. The result is nil if the difference does not appear again.
func (p *pair) shrink(steps []step, bad *difference) ([]step, error) {
	shows := func(steps []step) (bool, error) {
		found, err := p.run(steps, bad.kind())
		return slices.ContainsFunc(found, func(d difference) bool { return d.kind() == bad.kind() }), err
	}
	last := slices.IndexFunc(steps, func(s step) bool { return s.request == bad.step.request })
	steps = steps[:last+1]
	for run := 1; ; run++ {
		if again, err := shows(steps); err != nil {
			return nil, err
		} else if again {
			break
		}
		if run == patientRuns {
			return nil, nil
		}
	}
	for size := last; size > 0; size /= 2 {
		for at := len(steps) - 1 - size; at >= 0; at -= size {
			fewer := slices.Delete(slices.Clone(steps), at, at+size)
			if same, err := shows(fewer); err != nil {
				return nil, err
			} else if same {
				steps = fewer
			}
		}
	}
	return steps, nil
}

// story describes a sequence of requests, with one request per line.
func story(steps []step) string {
	var b strings.Builder
	for i := range steps {
		s := &steps[i]
		fmt.Fprintf(&b, "  %d. %s", i+1, show(s.request))
		for k := range s.batches {
			fmt.Fprintf(&b, " %+v", s.batches[k])
		}
		if s.astray {
			b.WriteString(" to another node than the leader")
		}
		b.WriteString("\n")
	}
	return b.String()
}

// show returns the fields of a request that do not have their defaults.
func show(r kmsg.Request) string {
	return versioned(r) + " " + showValue(reflect.ValueOf(r).Elem())
}

func versioned(r kmsg.Request) string {
	return fmt.Sprintf("%s v%d", kmsg.NameForKey(r.Key()), r.GetVersion())
}

func showValue(v reflect.Value) string {
	switch v.Kind() {
	case reflect.Struct:
		usual := reflect.New(v.Type())
		if d, ok := reflect.TypeAssert[interface{ Default() }](usual); ok {
			d.Default()
		}
		var fields []string
		for i := range v.NumField() {
			name := v.Type().Field(i).Name
			if name != "Version" && name != "UnknownTags" && !reflect.DeepEqual(v.Field(i).Interface(), usual.Elem().Field(i).Interface()) {
				fields = append(fields, name+": "+showValue(v.Field(i)))
			}
		}
		return "{" + strings.Join(fields, ", ") + "}"
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Struct {
			var all []string
			for i := range v.Len() {
				all = append(all, showValue(v.Index(i)))
			}
			return "[" + strings.Join(all, ", ") + "]"
		}
	case reflect.Pointer:
		if !v.IsNil() {
			return showValue(v.Elem())
		}
	case reflect.String:
		return fmt.Sprintf("%.40q", v.String())
	default:
	}
	return fmt.Sprint(v.Interface())
}
