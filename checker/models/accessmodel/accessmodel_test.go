package accessmodel

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/quota"
)

func rule(kind access.ResourceType, name string, op access.Operation, permission access.Permission) access.Rule {
	return access.Rule{Type: kind, Pattern: access.Literal, Name: name, Principal: "User:u", Host: "*", Operation: op, Permission: permission}
}

// TestRules checks the meaning of access rules with examples from Kafka's manual.
func TestRules(t *testing.T) {
	prefix := rule(access.Topic, "test-", access.Read, access.Allow)
	prefix.Pattern = access.Prefixed
	elsewhere := rule(access.Topic, "test-1", access.All, access.Deny)
	elsewhere.Host = "198.51.100.3"
	u := User{Principal: "User:u", Host: "198.51.100.0", Rules: []access.Rule{
		prefix, elsewhere,
		rule(access.Topic, "*", access.Write, access.Allow), rule(access.Topic, "secret", access.Write, access.Deny),
	}}
	for _, one := range []struct {
		op    access.Operation
		topic string
		want  bool
	}{
		{access.Read, "test-1", true},
		{access.Read, "test", false},
		{access.Describe, "test-1", true},
		{access.Delete, "test-1", false},
		{access.Write, "other", true},
		{access.Write, "secret", false},
		{access.Describe, "secret", true}, // only writing is denied
	} {
		if got := u.may(one.op, access.Topic, one.topic); got != one.want {
			t.Errorf("operation %d on %s is allowed: %t", one.op, one.topic, got)
		}
	}
	if u.Host = elsewhere.Host; u.may(access.Read, access.Topic, "test-1") {
		t.Error("the user may read the topic from a host from which everything is denied")
	}
}

// TestWrongAnswers lets the model judge answers to a user who may read one of two topics.
func TestWrongAnswers(t *testing.T) {
	u := User{Principal: "User:u", Rules: []access.Rule{rule(access.Topic, "open", access.Read, access.Allow)}}
	request := kmsg.NewPtrMetadataRequest()
	request.Version = 9
	for _, name := range []string{"open", "closed"} {
		one := kmsg.NewMetadataRequestTopic()
		one.Topic = &name
		request.Topics = append(request.Topics, one)
	}
	answer := func(name string, code int16) kmsg.MetadataResponseTopic {
		one := kmsg.NewMetadataResponseTopic()
		one.Topic, one.ErrorCode = &name, code
		return one
	}
	leaking := answer("closed", topicDenied)
	leaking.IsInternal = true
	for _, one := range []struct {
		topics []kmsg.MetadataResponseTopic
		wrong  string
	}{
		{[]kmsg.MetadataResponseTopic{answer("open", 0), answer("closed", topicDenied)}, ""},
		{[]kmsg.MetadataResponseTopic{answer("open", 3), answer("closed", topicDenied)}, ""}, // it does not exist
		{[]kmsg.MetadataResponseTopic{answer("open", topicDenied), answer("closed", topicDenied)}, "has the permission"},
		{[]kmsg.MetadataResponseTopic{answer("open", 0), answer("closed", 3)}, "error codes [3], not 29"},
		{[]kmsg.MetadataResponseTopic{answer("open", 0)}, "does not say so"},
		{[]kmsg.MetadataResponseTopic{answer("closed", topicDenied), answer("hidden", 0)}, "sees \"hidden\""},
		{[]kmsg.MetadataResponseTopic{answer("open", 0), leaking}, "reveals the field IsInternal"},
	} {
		response := kmsg.NewPtrMetadataResponse()
		response.Topics = one.topics
		if got := u.Judge(request, response); (got == "") != (one.wrong == "") || !strings.Contains(got, one.wrong) {
			t.Errorf("the answer %+v is judged with %q, want %q", one.topics, got, one.wrong)
		}
	}
	if got := u.Judge(kmsg.NewPtrDescribeACLsRequest(), kmsg.NewPtrDescribeACLsResponse()); !strings.Contains(got, "not 31") {
		t.Errorf("a user without any permission for the cluster gets its access rules, which is judged with %q", got)
	}
}

// TestPauses checks how long clients must pause who may use 100 bytes a second.
func TestPauses(t *testing.T) {
	quotas := []quota.Quota{{Entity: quota.Entity{PerUser: true, User: "u"}, Limits: [quota.Kinds]int64{quota.ProducedBytes: 100_000}}}
	var m Meter
	for _, one := range []struct {
		at    time.Duration
		user  string
		bytes int64
		pause time.Duration
		wrong bool
	}{
		{20 * time.Second, "u", 1000, 0, false},
		{20 * time.Second, "other", 5000, 0, false},
		{20 * time.Second, "other", 5000, time.Second, true},
		{20 * time.Second, "u", 500, 5 * time.Second, false},
		{20 * time.Second, "u", 100, 5 * time.Second, true}, // it must be 6 s now
		{21 * time.Second, "u", 0, 6 * time.Second, false},
		{31 * time.Second, "u", 1000, 0, false}, // the earlier bytes do not count any more
	} {
		if got := m.Judge(one.at, quotas, one.user, "c", Used{quota.ProducedBytes: one.bytes}, one.pause); (got != "") != one.wrong {
			t.Errorf("%d bytes of %s at %v, and a pause of %v: %q", one.bytes, one.user, one.at, one.pause, got)
		}
	}
}
