package differential

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// step is one request of a sequence. It is the same for both clusters. Values that each cluster
// chooses itself are replaced by symbols: see world.translate.
type step struct {
	request kmsg.Request
	batches []batch // the records for each partition, if the request is a produce
	astray  bool    // the request goes to another node than the leader
	// oneFault means that the request was drawn with at most one fault, so its error has to be that of Apache Kafka.
	oneFault bool
}

// These constants are placeholders for leader epochs. Both clusters get the same sequence of
// requests, but each cluster has its own leader epochs. So world.epoch replaces the placeholder by
// an epoch of the cluster when a request is sent.
const (
	noEpoch = iota - 1 // the client does not know the epoch
	currentEpoch
	newerEpoch
	olderEpoch
)

// here is a placeholder for the directory in which a node has its logs. It is replaced when a request
// is sent, because the two clusters have different directories.
const here = "here"

// world has the parts of a cluster's answers on which later requests of the sequence depend.
type world struct {
	*cluster
	prefix     string // the names of all topics of the sequence begin with it
	ids        map[string][16]byte
	partitions map[place]led
	producers  []int64
	written    map[stream]position
	untimed    map[place]bool  // partitions to which records without a time were sent
	old        map[place]bool  // partitions to which very old records were sent
	deleted    map[place]bool  // partitions whose records were deleted
	compressed map[string]bool // topics that were told how to compress their records
	placed     map[string]bool // topics with partitions whose nodes the cluster has chosen
	minISR     map[string]int  // min.insync.replicas of each topic, when the cluster last described it
	uneven     map[string]bool // topics that the last change was to grow, and whose partitions differ in replicas
	sent       []sent          // the batches of idempotent producers in the last produce request
	peer       *world          // the other cluster

	instances map[string][]instance // what the producers of each transactional id were told, the newest last
	idle      map[place][]int64     // offsets of the markers that end no batch, in ascending order
	signed    sent                  // the last batch of a producer with a transactional id
	// displaced has the transactional ids for which InitProducerId has aborted a transaction, and has not been
	// repeated yet.
	displaced map[string]bool
	begun     map[string]bool  // transactional ids for which a transaction may have begun since InitProducerId
	committer map[place]string // who has last committed an offset: a transactional id, or "" for a plain commit
	overtaken map[place]bool   // partitions for which somebody else has committed an offset after a transaction
}

type place struct {
	topic     string
	partition int32
}

// led is the leader of a partition, its epoch, and the number of replicas.
type led struct{ leader, epoch, replicas int32 }

func newWorld(c *cluster, prefix string) *world {
	return &world{
		cluster: c, prefix: prefix, ids: map[string][16]byte{}, partitions: map[place]led{}, written: map[stream]position{},
		untimed: map[place]bool{}, old: map[place]bool{}, deleted: map[place]bool{}, compressed: map[string]bool{},
		placed: map[string]bool{}, minISR: map[string]int{}, uneven: map[string]bool{},
		instances: map[string][]instance{}, idle: map[place][]int64{}, displaced: map[string]bool{},
		begun: map[string]bool{}, committer: map[place]string{}, overtaken: map[place]bool{},
	}
}

// name returns the name that a topic of the sequence has in the cluster.
func (w *world) name(symbol string) string {
	if strings.Trim(symbol, ".") == "" {
		return symbol // must stay invalid: a prefix would make it valid
	}
	return w.prefix + symbol
}

// epoch returns the leader epoch to send in a request. The parameter `symbol` is the placeholder for
// it in the test's sequence, such as noEpoch or olderEpoch.
func (w *world) epoch(at place, symbol int32) int32 {
	p, known := w.partitions[at]
	switch {
	case symbol == noEpoch:
		return -1
	case !known:
		return symbol
	case symbol == newerEpoch:
		return p.epoch + 1
	case symbol == olderEpoch && p.epoch > 0 && w.peer.partitions[at].epoch > 0:
		return p.epoch - 1
	}
	return p.epoch
}

// translate returns the request of a step for this cluster. It inserts the values that the cluster has
// chosen itself, such as leader epochs and ids.
func (w *world) translate(s *step) kmsg.Request {
	r := kmsg.RequestForKey(s.request.Key())
	r.SetVersion(s.request.GetVersion())
	if err := r.ReadFrom(s.request.AppendTo(nil)); err != nil {
		panic(fmt.Sprintf("%s: %v", show(s.request), err))
	}
	w.sent = nil
	t := translation{world: w, batches: s.batches}
	w.identify(r)
	t.walk(reflect.ValueOf(r).Elem())
	return r
}

type translation struct {
	*world
	batches []batch
	at      place // the partition whose fields are translated
}

func (t *translation) walk(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			t.field(v, v.Type().Field(i).Name, v.Field(i))
		}
	case reflect.Slice:
		for i := range v.Len() {
			t.walk(v.Index(i))
		}
	default:
	}
}

func (t *translation) field(in reflect.Value, name string, v reflect.Value) {
	switch name {
	case "Topic", "TopicNames":
		t.names(v)
	case "Group", "TransactionID", "TransactionalID", "TransactionalIDs", "TransactionalIDPattern":
		t.names(v)
	case "FetchOffset":
		v.SetInt(t.withIdle(t.at, v.Int()))
	case "ResourceName":
		if in.FieldByName("ResourceType").Interface() == kmsg.ConfigResourceTypeTopic {
			t.names(v)
		}
	case "TopicID":
		if id, known := t.ids[string(v.Index(0).Interface().(byte))]; known {
			v.Set(reflect.ValueOf(id))
		}
	case "Partition":
		t.at.partition = int32(v.Int())
		if _, ok := reflect.TypeAssert[kmsg.DeleteRecordsRequestTopicPartition](in); ok {
			t.deleted[t.at] = true
		}
	case "CurrentLeaderEpoch", "LeaderEpoch":
		v.SetInt(int64(t.epoch(t.at, int32(v.Int()))))
	case "Dir":
		if v.String() == here {
			v.SetString(t.dir)
		}
	case "Value":
		if in.FieldByName("Name").String() == "compression.type" && text(v) != "producer" {
			t.compressed[t.at.topic] = true
		}
	case "Records":
		v.SetBytes(t.batches[0].build(t.world, t.at))
		t.batches = t.batches[1:]
	default:
		t.walk(v)
	}
}

func (t *translation) names(v reflect.Value) {
	switch v.Kind() {
	case reflect.String:
		t.at.topic = v.String()
		v.SetString(t.name(v.String()))
	case reflect.Pointer:
		if !v.IsNil() {
			t.at.topic = v.Elem().String()
			v.Set(reflect.ValueOf(new(t.name(t.at.topic))))
		}
	case reflect.Slice:
		for i := range v.Len() {
			t.names(v.Index(i))
		}
	default:
	}
}

// do sends the request of a step.
func (w *world) do(s *step) (kmsg.Response, error) {
	if s.request.Key() == kmsg.ListTransactions.Int16() {
		return w.listTransactions(w.translate(s))
	}
	answer, err := w.ask(w.route(s), w.translate(s))
	if err == nil {
		w.learn(s.request, answer)
	}
	return answer, err
}

// route returns the node for a step: its coordinator, or the leader of the first partition of the request.
func (w *world) route(s *step) int {
	node := w.coordinatorFor(s.request, w.name)
	if p := first(s.request); p != nil {
		if known, ok := w.partitions[*p]; ok && known.leader > 0 {
			node = int(known.leader)
		}
	}
	if s.astray {
		node = node%len(w.addresses) + 1
	}
	return node
}

// first returns the first partition that a request names. It returns nil if there is none, or if the
// request need not go to the leader of a partition.
func first(r kmsg.Request) *place {
	switch r := r.(type) {
	case *kmsg.ProduceRequest, *kmsg.FetchRequest, *kmsg.ListOffsetsRequest, *kmsg.OffsetForLeaderEpochRequest, *kmsg.DeleteRecordsRequest:
		topics := reflect.ValueOf(r).Elem().FieldByName("Topics")
		if topics.Len() == 0 || topics.Index(0).FieldByName("Partitions").Len() == 0 {
			return nil
		}
		p := topics.Index(0).FieldByName("Partitions").Index(0)
		return &place{topics.Index(0).FieldByName("Topic").String(), int32(p.FieldByName("Partition").Int())}
	case *kmsg.DescribeProducersRequest:
		return &place{r.Topics[0].Topic, r.Topics[0].Partitions[0]}
	default:
		return nil
	}
}

// learn stores the parts of an answer on which later requests depend.
func (w *world) learn(request kmsg.Request, answer kmsg.Response) {
	if id := sender(request); id != "" && !mayEnd(request) {
		w.begun[id] = true
	}
	if slices.Contains(administrative, kmsg.Key(request.Key())) {
		w.noteChange(request)
	}
	switch a := answer.(type) {
	case *kmsg.DescribeConfigsResponse:
		w.noteMinISR(a)
	case *kmsg.InitProducerIDResponse:
		if id := sender(request); a.ErrorCode == 0 {
			w.told(id, instance{a.ProducerID, a.ProducerEpoch})
			w.displaced[id], w.begun[id] = false, false
		} else if a.ErrorCode == concurrentTransactions {
			w.displaced[id] = true
		}
	case *kmsg.OffsetCommitResponse:
		w.committed("", place{"a", a.Topics[0].Partitions[0].Partition})
	case *kmsg.TxnOffsetCommitResponse:
		for _, t := range a.Topics {
			for _, p := range t.Partitions {
				if p.ErrorCode == 0 {
					w.committed(request.(*kmsg.TxnOffsetCommitRequest).TransactionalID, place{"a", p.Partition})
				}
			}
		}
	case *kmsg.EndTxnResponse:
		if a.ErrorCode == 0 && a.Version >= firstNewEpoch {
			w.told(sender(request), instance{a.ProducerID, a.ProducerEpoch})
		}
	case *kmsg.FetchResponse:
		tidyAborted(a)
	case *kmsg.ProduceResponse:
		w.acknowledged(a)
	default:
	}
}

// noteChange notes what an administrative request leaves to the cluster's choice.
func (w *world) noteChange(request kmsg.Request) {
	clear(w.uneven)
	switch r := request.(type) {
	case *kmsg.CreateTopicsRequest:
		for _, t := range r.Topics {
			w.placed[t.Topic] = w.placed[t.Topic] || (len(t.ReplicaAssignment) == 0 && len(w.addresses) > 1)
		}
	case *kmsg.CreatePartitionsRequest:
		for _, t := range r.Topics {
			w.placed[t.Topic] = w.placed[t.Topic] || (len(t.Assignment) == 0 && len(w.addresses) > 1)
			for at, p := range w.partitions {
				if at.topic == t.Topic && p.replicas != w.partitions[place{t.Topic, 0}].replicas {
					w.uneven[t.Topic] = true
				}
			}
		}
	default:
	}
}

func (w *world) noteMinISR(a *kmsg.DescribeConfigsResponse) {
	for _, t := range a.Resources {
		for _, c := range t.Configs {
			if c.Name == "min.insync.replicas" && c.Value != nil {
				w.minISR[strings.TrimPrefix(t.ResourceName, w.prefix)], _ = strconv.Atoi(*c.Value)
			}
		}
	}
}

// awaitMoves waits until no partition of the sequence moves.
func (w *world) awaitMoves() error {
	r := kmsg.NewPtrListPartitionReassignmentsRequest()
	r.TimeoutMillis = timeoutMillis
	own := func(t kmsg.ListPartitionReassignmentsResponseTopic) bool { return strings.HasPrefix(t.Topic, w.prefix) }
	for started := time.Now(); time.Since(started) < patience; pause() {
		answer, err := w.ask(1, r)
		if err != nil {
			return err
		}
		a := answer.(*kmsg.ListPartitionReassignmentsResponse)
		if a.ErrorCode == 0 && !slices.ContainsFunc(a.Topics, own) {
			return nil
		}
	}
	return fmt.Errorf("some partitions still move after %v", patience)
}

// settle waits until all moves have ended, all nodes know the changes that were made, and all partitions have a
// leader. Then it remembers the ids of the topics and the leaders.
func (w *world) settle() error {
	if err := w.awaitMoves(); err != nil {
		return err
	}
	if err := w.pass(); err != nil {
		return err
	}
	for started := time.Now(); time.Since(started) < patience; pause() {
		same := true
		var before map[place]led
		for node := range w.addresses {
			all, settled, err := w.leaders(node + 1)
			if err != nil {
				return err
			}
			same = same && settled && (before == nil || reflect.DeepEqual(before, all))
			before = all
		}
		if !same {
			if err := w.elect(); err != nil {
				return err
			}
			continue
		}
		if ready, err := w.ready(before); err != nil || ready {
			w.partitions = before
			return err
		}
	}
	return fmt.Errorf("some partitions have no leader after %v", patience)
}

// elect makes the first replica of each partition the leader, if it is in sync. After a reassignment,
// both clusters do this by themselves, but at different times.
func (w *world) elect() error {
	if len(w.addresses) == 1 {
		return nil
	}
	r := kmsg.NewPtrElectLeadersRequest()
	r.Version, r.TimeoutMillis = 1, timeoutMillis
	_, err := w.ask(1, r)
	return err
}

// leaders returns the partitions as a node describes them. `settled` is false if one has no leader.
func (w *world) leaders(node int) (all map[place]led, settled bool, err error) {
	r := kmsg.NewPtrMetadataRequest()
	r.Version = 10
	answer, err := w.ask(node, r)
	if err != nil {
		return nil, false, err
	}
	all, settled = map[place]led{}, true
	for _, t := range answer.(*kmsg.MetadataResponse).Topics {
		name, ours := strings.CutPrefix(*t.Topic, w.prefix)
		if !ours {
			continue
		}
		w.ids[name] = t.TopicID
		for _, p := range t.Partitions {
			settled = settled && p.ErrorCode == 0 && p.Leader == p.Replicas[0] && len(p.ISR) == len(p.Replicas)
			all[place{name, p.Partition}] = led{p.Leader, p.LeaderEpoch, int32(len(p.Replicas))}
		}
	}
	return all, settled, nil
}

// ready reports whether all leaders answer requests about their partitions. A new leader does so only
// after it has applied all earlier changes, such as changes of settings.
func (w *world) ready(all map[place]led) (bool, error) {
	for at, p := range all {
		r := kmsg.NewPtrListOffsetsRequest()
		r.Version, r.ReplicaID = 1, -1
		one := kmsg.NewListOffsetsRequestTopicPartition()
		one.Partition, one.Timestamp = at.partition, -1
		r.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: w.name(at.topic), Partitions: []kmsg.ListOffsetsRequestTopicPartition{one}}}
		answer, err := w.ask(int(p.leader), r)
		if err != nil || answer.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].ErrorCode != 0 {
			return false, err
		}
	}
	return true, nil
}

// clear deletes all topics of the sequence.
func (w *world) clear() error {
	r := kmsg.NewPtrDeleteTopicsRequest()
	r.Version, r.TimeoutMillis = 3, 10_000
	all, _, err := w.leaders(1)
	if err != nil {
		return err
	}
	for at := range all {
		if name := w.name(at.topic); !slices.Contains(r.TopicNames, name) {
			r.TopicNames = append(r.TopicNames, name)
		}
	}
	_, err = w.ask(1, r)
	return err
}
