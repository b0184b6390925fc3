package clients

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// ordinaryUsers are the users with few rights who send some of an administrator's requests. Two have an address.
var ordinaryUsers = []string{"u1", "u1@10.0.0.1", "u2@10.0.0.1", "u3"}

// adminGroups are consumer groups that only these users know.
var adminGroups = []string{"admin-g1", "admin-g2", "g3"}

// denials are Kafka's error codes for a refusal by the access rules.
var denials = []int16{29, 30, 31}

// consequential are the requests that inquire does not send. Most would change something even if they only named a topic,
// and the others are for connections.
var consequential = []kmsg.Key{
	kmsg.DeleteTopics, kmsg.AlterPartitionAssignments, kmsg.CreateACLs, kmsg.DeleteACLs, kmsg.AlterUserSCRAMCredentials,
	kmsg.AlterClientQuotas, kmsg.AlterReplicaLogDirs, kmsg.SASLHandshake, kmsg.SASLAuthenticate, kmsg.ApiVersions,
}

// inquirer sends requests of all kinds from ordinary users, without waiting for the answers. A request names several
// topics or groups, of which the user may use some. The models in package accessmodel judge the answers at the nodes.
type inquirer struct {
	groupClient
	admin   *Administrator // knows the versions of the requests, and some topics
	commits int            // number of offsets that it has committed
}

func newInquirer(a *Administrator) *inquirer {
	q := &inquirer{groupClient: a.groupClient, admin: a}
	q.conn = &kafkaConn{c: a.c, from: a.conn.from}
	q.draw = a.c.Scheduler().Rand("inquirer", uint64(a.conn.from))
	return q
}

// work sends requests until the load ends.
func (q *inquirer) work() {
	q.c.Scheduler().After(q.draw.Duration(0, 2*q.admin.every), func() {
		if q.admin.closed {
			return
		}
		if q.admin.versions != nil {
			q.inquire()
		}
		q.work()
	})
}

func (q *inquirer) inquire() {
	keys := slices.DeleteFunc(slices.Sorted(maps.Keys(q.admin.versions)), func(key int16) bool { return slices.Contains(consequential, kmsg.Key(key)) })
	key := keys[q.draw.Pick(len(keys))]
	if q.draw.Chance(1, 4) {
		key = int16(q.draw.Pick(2)) // a produce or a fetch, for which there are quotas
	}
	request, v := kmsg.RequestForKey(key), q.admin.versions[key]
	if key == int16(kmsg.Produce) {
		v[0] = 3 // nodes refuse earlier versions in any case
	}
	q.fill(reflect.ValueOf(request).Elem())
	request.SetVersion(int16(q.draw.Between(int64(v[0]), int64(v[1]))))
	q.conn.user = ordinaryUsers[q.draw.Pick(len(ordinaryUsers))]
	q.ask(anyNode(q.c, q.draw), request, adminPatience, ignore)
}

// fill gives the usual fields of a request values that change nothing that others use. Only the groups of these users get
// and lose committed offsets.
func (q *inquirer) fill(v reflect.Value) {
	topics := []string{Topic, "absent", AdminTopics + "1"}
	if topic, ok := q.admin.anyTopic(); ok {
		topics[2] = topic
	}
	if one, ok := reflect.TypeAssert[interface{ Default() }](v.Addr()); ok {
		one.Default()
	}
	for i := range v.NumField() {
		f, name := v.Field(i), v.Type().Field(i).Name
		switch name {
		case "Topics", "TopicNames", "SubscribedTopicNames", "Resources":
			q.fillList(f, topics)
		case "Groups", "CoordinatorKeys":
			q.fillList(f, adminGroups)
		case "Group", "CoordinatorKey":
			if f.String() == "" {
				f.SetString(adminGroups[q.draw.Pick(len(adminGroups))])
			}
		case "Partitions":
			f.Set(reflect.MakeSlice(f.Type(), 1, 1))
			if f.Type().Elem().Kind() == reflect.Struct {
				q.fill(f.Index(0))
			}
		case "Acks", "NumPartitions", "ReplicationFactor":
			f.SetInt(-1)
		case "Metadata":
			if f.Type() == reflect.TypeFor[*string]() { // of a committed offset, so that the model can tell the commits apart
				q.commits++
				f.Set(reflect.ValueOf(new(fmt.Sprintf("u%d", q.commits))))
			}
		case "Records": // they are damaged, and count towards the quotas all the same
			f.SetBytes(make([]byte, q.draw.Pick(5000)))
		case "PartitionMaxBytes":
			f.SetInt(1 << 20)
		case "TimeoutMillis":
			f.SetInt(adminTimeoutMs)
		case "ResourceType":
			f.SetInt(int64(kmsg.ConfigResourceTypeTopic))
		default:
			if f.Kind() == reflect.Bool {
				f.SetBool(name == "ValidateOnly" || strings.HasPrefix(name, "Include") && q.draw.Chance(1, 2))
			}
		}
	}
}

// fillList makes a list with some of the names. A request without such a list often means everything.
func (q *inquirer) fillList(list reflect.Value, names []string) {
	if q.draw.Chance(1, 5) {
		return
	}
	for _, at := range perm(q.draw, len(names))[:1+q.draw.Pick(len(names))] {
		one := reflect.New(list.Type().Elem()).Elem()
		if one.Kind() == reflect.String {
			one.SetString(names[at])
			list.Set(reflect.Append(list, one))
			continue
		}
		q.fill(one)
		for _, field := range []string{"Topic", "Group", "ResourceName"} {
			if f := one.FieldByName(field); f.Kind() == reflect.String {
				f.SetString(names[at])
				list.Set(reflect.Append(list, one))
			} else if f.Kind() == reflect.Pointer {
				f.Set(reflect.ValueOf(&names[at]))
				list.Set(reflect.Append(list, one))
			}
		}
	}
}
