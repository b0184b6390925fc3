package differential

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/live"
)

// firstUses are histories in which clients ask for topics that do not exist.
var firstUses = map[string]func(c *cluster, name string) string{
	"each version asks, with and without consent": func(c *cluster, name string) string {
		var seen []string
		for version := range int16(13) {
			for _, allow := range []bool{false, true} {
				one := fmt.Sprint(name, "-", version, "-", allow)
				seen = append(seen, fmt.Sprintf("v%d %v: %s", version, allow, c.use(1, version, allow, one)))
			}
		}
		return strings.Join(seen, "\n") + c.createdWith(name)
	},
	"names are invalid, collide, or are repeated": func(c *cluster, name string) string {
		c.create(name+".a", 1, nil)
		var seen []string
		for _, one := range []string{"", ".", "..", name + "/", name + "é", name + strings.Repeat("x", 250), name + "_a"} {
			seen = append(seen, c.use(1, 12, true, one))
		}
		return strings.Join(seen, "\n") + c.use(1, 12, true, name+"-twice", name+"-twice") + c.createdWith(name)
	},
	"names begin with two underscores": func(c *cluster, name string) string {
		return c.use(1, 12, true, "__"+name) + c.createdWith("__"+name) + c.use(1, 12, true, "__cluster_metadata") + c.createdWith("__cluster_metadata")
	},
	"a request has a name and an id": func(c *cluster, name string) string {
		r := metadataFor(12, true, name)
		r.Topics = append(r.Topics, kmsg.MetadataRequestTopic{Topic: new(name + "-id"), TopicID: [16]byte{'z'}})
		c.do(r)
		return c.createdWith(name)
	},
	"other requests name the topic": func(c *cluster, name string) string {
		code := c.do(produceOf(name, 0, "early")).(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode
		return fmt.Sprint("error ", code, c.createdWith(name))
	},
	"all nodes are asked at once": func(c *cluster, name string) string {
		var wait sync.WaitGroup
		for i := range c.addresses { // each node has its own connection
			wait.Go(func() { c.use(i+1, 12, true, name+"-a", name+"-b") })
		}
		wait.Wait()
		return c.createdWith(name)
	},
	"a deleted topic is used again": func(c *cluster, name string) string {
		c.create(name, 2, nil)
		r := kmsg.NewPtrDeleteTopicsRequest()
		r.Version, r.TimeoutMillis, r.TopicNames = 3, timeoutMillis, []string{name}
		c.do(r)
		return c.createdWith(name) + c.use(1, 12, true, name) + c.createdWith(name)
	},
}

// TestFirstUseOfTopicsIsThatOfApacheKafka gives our nodes the auto.create.topics.enable that Apache Kafka
// has. run.sh tries both values.
func TestFirstUseOfTopicsIsThatOfApacheKafka(t *testing.T) {
	t.Parallel()
	const key = "auto.create.topics.enable"
	theirs := newCluster(t, "Apache Kafka", addressesOfKafka(t))
	on := theirs.setting(kmsg.ConfigResourceTypeBroker, "1", key)
	nodes, err := live.New(t.TempDir(), "", len(theirs.addresses))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(nodes.Kill)
	for _, n := range nodes {
		n.Config.AutoCreateTopics = on == "true"
	}
	if err := nodes.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	ours := newCluster(t, "Lockstep", nodes.Kafka())
	if shown := ours.setting(kmsg.ConfigResourceTypeBroker, "1", key); shown != on {
		t.Errorf("%s is %s, want %s", key, shown, on)
	}
	for i, title := range sortedKeys(firstUses) {
		name := fmt.Sprintf("%d-first-%d", time.Now().Unix(), i)
		want, got := firstUses[title](theirs, name), firstUses[title](ours, name)
		if got != want {
			t.Errorf("%s:\nApache Kafka: %s\nLockstep: %s", title, want, got)
		} else {
			t.Logf("%s: %s", title, got)
		}
	}
}

func metadataFor(version int16, allow bool, topics ...string) *kmsg.MetadataRequest {
	r := &kmsg.MetadataRequest{Version: version, AllowAutoTopicCreation: allow}
	for _, name := range topics {
		r.Topics = append(r.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	return r
}

// use asks a node for topics once, and describes the answer.
func (c *cluster) use(node int, version int16, allow bool, topics ...string) (seen string) {
	for _, t := range asked[*kmsg.MetadataResponse](c, node, metadataFor(version, allow, topics...)).Topics {
		seen += fmt.Sprintf("[error %d, internal %v, id %x, %d partitions]", t.ErrorCode, t.IsInternal, t.TopicID, len(t.Partitions))
	}
	return seen
}

// createdWith describes the topics whose names begin with prefix. No answer says when a creation is over.
// So it waits until later changes have passed, and the list has stayed the same for the time `hindsight`.
func (c *cluster) createdWith(prefix string) (seen string) {
	since := time.Now()
	livetest.Eventually(func() bool {
		if err := c.pass(); err != nil {
			panic(fmt.Sprintf("%s: %v", c.name, err))
		}
		found := map[string]string{}
		for _, t := range c.do(metadataFor(12, true)).(*kmsg.MetadataResponse).Topics {
			if rest, ok := strings.CutPrefix(*t.Topic, prefix); ok {
				found[rest] = fmt.Sprintf("%d partitions, %d replicas, internal %v, retention.ms %s",
					len(t.Partitions), len(t.Partitions[0].Replicas), t.IsInternal, c.setting(kmsg.ConfigResourceTypeTopic, *t.Topic, "retention.ms"))
			}
		}
		if now := fmt.Sprint("\ntopics: ", found); now != seen {
			seen, since = now, time.Now()
		}
		return time.Since(since) > hindsight
	})
	return seen
}

// setting returns the value of a setting of node 1 or of a topic, or "" if there is none.
func (c *cluster) setting(kind kmsg.ConfigResourceType, name, key string) string {
	r := kmsg.NewPtrDescribeConfigsRequest()
	r.Version, r.Resources = 1, []kmsg.DescribeConfigsRequestResource{{ResourceType: kind, ResourceName: name, ConfigNames: []string{key}}}
	if found := c.do(r).(*kmsg.DescribeConfigsResponse).Resources[0].Configs; len(found) == 1 {
		return *found[0].Value
	}
	return ""
}
