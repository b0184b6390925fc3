package clients

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker/clientside"
)

// settingValues are the settings that an administrator changes, each with some values. They are written as
// nodes describe them.
var settingValues = []struct {
	name   string
	values []string
}{
	{"cleanup.policy", []string{"delete", "compact", "compact,delete"}},
	{"compression.type", []string{"gzip", "producer"}},
	{"delete.retention.ms", []string{"0", "5000"}},
	{"flush.messages", []string{"7"}},
	{"max.message.bytes", []string{"2048", "4096"}},
	{"message.timestamp.type", []string{"LogAppendTime", "CreateTime"}},
	{"min.cleanable.dirty.ratio", []string{"0.25", "1.0"}},
	{"min.insync.replicas", []string{"1"}},
	{"retention.bytes", []string{"1000000", "-1"}},
	{"retention.ms", []string{"604800000", "86400000", "-1"}},
	{"segment.bytes", []string{"1048576"}},
	{"segment.ms", []string{"60000"}},
}

func settingName(topic, name string) string { return fmt.Sprintf("%s of %s", name, topic) }

// chooseSettings returns some settings with values.
func (a *Administrator) chooseSettings(most int) (names, values []string) {
	for _, at := range perm(a.draw, len(settingValues))[:a.draw.Pick(most+1)] {
		one := &settingValues[at]
		names, values = append(names, one.name), append(values, one.values[a.draw.Pick(len(one.values))])
	}
	return names, values
}

// own is the text of a setting that a topic has itself, which may be an empty list.
func own(value string) string { return "=" + value }

// alterSettings sets and removes single settings of topics, and changes the list cleanup.policy.
func (a *Administrator) alterSettings(next func()) {
	request, all := kmsg.NewPtrIncrementalAlterConfigsRequest(), parts[kmsg.IncrementalAlterConfigsResponseResource]{}
	request.ValidateOnly = a.draw.Chance(1, 6)
	add := func(topic string, configs []kmsg.IncrementalAlterConfigsRequestResourceConfig, judge func(*kmsg.IncrementalAlterConfigsResponseResource)) {
		one := kmsg.NewIncrementalAlterConfigsRequestResource()
		one.ResourceType, one.ResourceName, one.Configs = kmsg.ConfigResourceTypeTopic, topic, configs
		request.Resources = append(request.Resources, one)
		all.add(topic, judge)
	}
	for range 1 + a.draw.Pick(2) {
		topic, ok := a.anyTopic()
		if changes := a.settingChanges(topic); ok && len(changes) > 0 && !all.has(topic) {
			configs := make([]kmsg.IncrementalAlterConfigsRequestResourceConfig, len(changes))
			for i := range changes {
				configs[i] = changes[i].config
			}
			add(topic, configs, func(answer *kmsg.IncrementalAlterConfigsResponseResource) {
				o := clientside.Uncertain
				if answer != nil {
					o = a.settingsOutcome(topic, answer.ErrorCode)
				}
				if !request.ValidateOnly {
					a.altered(topic, changes, o)
				}
			})
		}
	}
	if len(all) == 0 {
		next()
		return
	}
	if a.wrong() {
		name, code := absentTopic, int16(unknownTopic)
		if a.draw.Chance(1, 2) {
			name, code = Topic, invalidConfig
		}
		wrong := []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: "segment.ms", Value: new("60000")},
			{Name: "retention.ms", Op: kmsg.IncrementalAlterConfigOpAppend, Value: new("1")},
		}
		add(name, wrong, func(answer *kmsg.IncrementalAlterConfigsResponseResource) {
			if answer != nil {
				a.mustFail("a wrong change of the settings of "+name, answer.ErrorCode, code)
			}
		})
		last := len(request.Resources) - 1
		at := a.draw.Pick(len(request.Resources))
		request.Resources[at], request.Resources[last] = request.Resources[last], request.Resources[at]
	}
	a.send(request, 0, func(r kmsg.Response) {
		answer, ok := r.(*kmsg.IncrementalAlterConfigsResponse)
		if !ok {
			answer = &kmsg.IncrementalAlterConfigsResponse{}
		}
		all.judge(a, request, ok, answer.Resources, func(t *kmsg.IncrementalAlterConfigsResponseResource) string { return t.ResourceName })
		next()
	})
}

// settingChange is the change of one setting, with the value that the setting has afterwards.
type settingChange struct {
	config kmsg.IncrementalAlterConfigsRequestResourceConfig
	value  string
}

// settingChanges returns some changes for a topic, each of another setting.
func (a *Administrator) settingChanges(topic string) (all []settingChange) {
	names, values := a.chooseSettings(3)
	if !slices.Contains(names, cleanupPolicy) && a.draw.Chance(1, 2) {
		names, values = append(names, cleanupPolicy), append(values, policies[a.draw.Pick(len(policies))])
	}
	for i := range names {
		one := settingChange{kmsg.NewIncrementalAlterConfigsRequestResourceConfig(), own(values[i])}
		one.config.Name, one.config.Value = names[i], &values[i]
		f := a.facts.Of(settingName(topic, names[i]))
		if now, known := f.Known(); names[i] == cleanupPolicy && known && !f.Pending() && a.draw.Chance(2, 3) {
			one.config.Op = kmsg.IncrementalAlterConfigOpAppend + kmsg.IncrementalAlterConfigOp(a.draw.Pick(2))
			one.value = changedPolicy(now, values[i], one.config.Op)
		} else if a.draw.Chance(1, 3) {
			one.config.Op, one.config.Value, one.value = kmsg.IncrementalAlterConfigOpDelete, nil, ""
		}
		all = append(all, one)
	}
	return all
}

// cleanupPolicy is the only setting whose value is a list that nodes use.
const cleanupPolicy = "cleanup.policy"

// policies are the words of this list in the order in which the administrator writes them.
var policies = []string{"compact", "delete"}

// changedPolicy returns the value of the list after words were appended to it, or subtracted from it.
func changedPolicy(now, words string, op kmsg.IncrementalAlterConfigOp) string {
	if now == "" {
		now = own("delete") // the default
	}
	var left []string
	for _, word := range policies {
		if strings.Contains(words, word) && op == kmsg.IncrementalAlterConfigOpAppend || strings.Contains(now, word) && !strings.Contains(words, word) ||
			strings.Contains(now, word) && op == kmsg.IncrementalAlterConfigOpAppend {
			left = append(left, word)
		}
	}
	return own(strings.Join(left, ","))
}

// altered notes the effect of changes. If there was no answer, the node may still carry out the request, and compute a
// list from a later value.
func (a *Administrator) altered(topic string, changes []settingChange, o clientside.Outcome) {
	for i := range changes {
		c := &changes[i]
		a.change(settingName(topic, c.config.Name), c.value, o)
		if op := c.config.Op; o == clientside.Uncertain &&
			(op == kmsg.IncrementalAlterConfigOpAppend || op == kmsg.IncrementalAlterConfigOpSubtract) {
			for _, value := range []string{"", "compact", "delete", "compact,delete"} {
				a.change(settingName(topic, c.config.Name), own(value), o)
			}
		}
	}
}

// settingsOutcome judges the error code of a request that changes or describes the settings of a topic.
func (a *Administrator) settingsOutcome(topic string, code int16) clientside.Outcome {
	switch {
	case !a.has(topic):
		return clientside.Uncertain
	case code == unknownTopic && a.facts.Of(topicName(topic)).Had(""):
		if !a.mayLack(topicName(topic)) {
			a.object("%s is unknown, but it was created", topic)
		}
		return clientside.Refused
	}
	return a.outcomeOf("a request for the settings of "+topic, code)
}

// replaceSettings replaces all settings of a topic.
func (a *Administrator) replaceSettings(next func()) {
	topic, ok := a.anyTopic()
	if !ok {
		next()
		return
	}
	names, values := a.chooseSettings(3)
	request, one := kmsg.NewPtrAlterConfigsRequest(), kmsg.NewAlterConfigsRequestResource()
	one.ResourceType, one.ResourceName = kmsg.ConfigResourceTypeTopic, topic
	for i := range names {
		c := kmsg.NewAlterConfigsRequestResourceConfig()
		c.Name, c.Value = names[i], &values[i]
		one.Configs = append(one.Configs, c)
	}
	request.Resources = append(request.Resources, one)
	a.send(request, 0, func(r kmsg.Response) {
		defer next()
		o := clientside.Uncertain
		if answer, ok := r.(*kmsg.AlterConfigsResponse); ok && len(answer.Resources) == 1 {
			o = a.settingsOutcome(topic, answer.Resources[0].ErrorCode)
		}
		a.changeAll(topic, names, values, o)
	})
}

// changeAll notes the effect of a request after which a topic has only the given settings.
func (a *Administrator) changeAll(topic string, names, values []string, o clientside.Outcome) {
	for i := range settingValues {
		name, value := settingValues[i].name, ""
		if at := slices.Index(names, name); at >= 0 {
			value = own(values[at])
		}
		a.change(settingName(topic, name), value, o)
	}
}

// describeSettings compares the settings of a topic. A node that cannot reach the controller answers with what it
// knows, which may be old.
func (a *Administrator) describeSettings(next func()) {
	topic, ok := a.anyTopic()
	if !ok {
		next()
		return
	}
	request, one := kmsg.NewPtrDescribeConfigsRequest(), kmsg.NewDescribeConfigsRequestResource()
	one.ResourceType, one.ResourceName = kmsg.ConfigResourceTypeTopic, topic
	request.Resources, request.IncludeSynonyms = append(request.Resources, one), a.draw.Chance(1, 2)
	a.send(request, 1, func(r kmsg.Response) {
		defer next()
		answer, ok := r.(*kmsg.DescribeConfigsResponse)
		if !ok || len(answer.Resources) != 1 || !a.has(topic) {
			return
		}
		mayBeOld := a.settled == 0
		if code := answer.Resources[0].ErrorCode; code != 0 {
			if !a.excuses(clientside.OldMetadata, code == unknownTopic && mayBeOld) {
				a.settingsOutcome(topic, code)
			}
			return
		}
		if f := a.facts.Of(topicName(topic)); !mayBeOld && !f.Exists() {
			a.object("%s has settings, but it was deleted", topic)
		}
		seen := map[string]string{}
		for _, c := range answer.Resources[0].Configs {
			if c.Source == kmsg.ConfigSourceDynamicTopicConfig && c.Value != nil {
				seen[c.Name] = own(*c.Value)
			}
			if c.Name == cleanupPolicy && seen[c.Name] != "" { // its words may have any order
				seen[c.Name] = changedPolicy(seen[c.Name], "", kmsg.IncrementalAlterConfigOpAppend)
			}
		}
		for i := range settingValues {
			name := settingValues[i].name
			a.sees(settingName(topic, name), seen[name], mayBeOld)
		}
	})
}
