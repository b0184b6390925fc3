package kafka

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// alterConfigs replaces all settings of topics: those that the request does not name return to
// their defaults.
func (s *Server) alterConfigs(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.AlterConfigsRequest)
	out := request.ResponseKind().(*kmsg.AlterConfigsResponse)
	out.Resources = make([]kmsg.AlterConfigsResponseResource, len(request.Resources))
	list := make([]settingsEdit, len(request.Resources))
	for i := range request.Resources {
		in, resource := &request.Resources[i], &out.Resources[i]
		*resource = kmsg.NewAlterConfigsResponseResource()
		resource.ResourceType, resource.ResourceName = in.ResourceType, in.ResourceName
		list[i].configResource = configResource{in.ResourceType, in.ResourceName}
		for _, c := range in.Configs {
			list[i].changes = append(list[i].changes, change{c.Name, kmsg.IncrementalAlterConfigOpSet, c.Value})
		}
		list[i].answer = func(code int16, why string) {
			resource.ErrorCode = code
			resource.ErrorMessage = text(why)
		}
	}
	s.alterEach(list, true, request.ValidateOnly, func() { done(out) })
}

func (s *Server) incrementalAlterConfigs(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.IncrementalAlterConfigsRequest)
	out := request.ResponseKind().(*kmsg.IncrementalAlterConfigsResponse)
	out.Resources = make([]kmsg.IncrementalAlterConfigsResponseResource, len(request.Resources))
	list := make([]settingsEdit, len(request.Resources))
	for i := range request.Resources {
		in, resource := &request.Resources[i], &out.Resources[i]
		*resource = kmsg.NewIncrementalAlterConfigsResponseResource()
		resource.ResourceType, resource.ResourceName = in.ResourceType, in.ResourceName
		list[i].configResource = configResource{in.ResourceType, in.ResourceName}
		for _, c := range in.Configs {
			list[i].changes = append(list[i].changes, change{c.Name, c.Op, c.Value})
		}
		list[i].answer = func(code int16, why string) {
			resource.ErrorCode = code
			resource.ErrorMessage = text(why)
		}
	}
	s.alterEach(list, false, request.ValidateOnly, func() { done(out) })
}

// configResource is a topic or a node, as a request about settings names it.
type configResource struct {
	kind kmsg.ConfigResourceType
	name string
}

// settingsEdit is what a request wants to do with the settings of one topic or node.
type settingsEdit struct {
	configResource
	changes []change
	answer  func(code int16, message string)
}

// alterEach carries out the edits of a request (see alter). As in Kafka, it refuses those that name the same
// resource, or one setting twice.
func (s *Server) alterEach(list []settingsEdit, all, onlyCheck bool, done func()) {
	_, twice := distinct(list, func(a *settingsEdit) configResource { return a.configResource })
	one := countdown(len(list), done)
	for _, a := range list {
		answer := func(code int16, message string) {
			a.answer(code, message)
			one()
		}
		settings, _ := distinct(a.changes, func(c *change) string { return c.name })
		switch {
		case twice[a.configResource]:
			answer(metadata.InvalidRequest, namedTwice(a.name).Text)
		case len(settings) < len(a.changes):
			answer(metadata.InvalidRequest, namedTwice("a setting").Text)
		default:
			s.alter(a.kind, a.name, a.changes, all, onlyCheck, answer)
		}
	}
}

// change is what a client wants to do with one setting.
type change struct {
	name  string
	op    kmsg.IncrementalAlterConfigOp
	value *string
}

// alter changes the settings of a topic. If the parameter `all` is true, the settings that
// `changes` does not name return to their defaults. The settings of a node cannot be changed: a
// request to set one is refused, and a request to remove one succeeds without any effect (see
// refuseForNode).
func (s *Server) alter(kind kmsg.ConfigResourceType, name string, changes []change, all, onlyCheck bool, done func(code int16, message string)) {
	answer := func(bad *metadata.Error) {
		if bad == nil {
			bad = &metadata.Error{}
		}
		done(bad.Code, bad.Text)
	}
	switch kind {
	case kmsg.ConfigResourceTypeTopic:
	case kmsg.ConfigResourceTypeBroker:
		answer(refuseForNode(changes))
		return
	default:
		answer(noSuchResource(kind))
		return
	}
	// A change may append a value to a list. The new list is computed from the newest metadata, and
	// then replaces the old one. So if two clients append at the same time, one of the values may
	// be lost.
	s.newest(answerWithin, func(state *metadata.State, bad *metadata.Error) {
		if bad == nil && state.Topic(name) == nil {
			bad = noTopic(name)
		}
		var command metadata.AlterTopic
		if bad == nil {
			command, bad = settingsChange(state, state.Topic(name), changes, all)
		}
		if bad != nil {
			answer(bad)
			return
		}
		s.administer(command, onlyCheck, answerWithin, func(_ *metadata.State, a engine.AdminResponse) { done(int16(a.Err), a.Text) })
	})
}

// refuseForNode returns an error if a change sets a value, because the settings of a node cannot be
// changed. Removing a setting is accepted: after a reassignment, Kafka's tools remove throttles from
// all nodes, even if none were set.
func refuseForNode(changes []change) *metadata.Error {
	for _, c := range changes {
		if c.op != kmsg.IncrementalAlterConfigOpDelete {
			return &metadata.Error{Code: metadata.InvalidConfig, Text: c.name + " cannot be changed here: the settings of a node are in its configuration file"}
		}
	}
	return nil
}

// settingsChange returns the command that changes the settings of a topic. If the parameter `all` is true, the
// settings that `changes` does not name return to their defaults.
func settingsChange(state *metadata.State, t *metadata.Topic, changes []change, all bool) (c metadata.AlterTopic, bad *metadata.Error) {
	c = metadata.AlterTopic{Name: t.Name, ID: t.ID}
	now := state.Describe(t)
	var chosen []metadata.Chosen
	removed := map[string]bool{}
	for _, d := range now {
		removed[d.Name] = all
	}
	for _, one := range changes {
		if one.op == kmsg.IncrementalAlterConfigOpDelete {
			removed[one.name] = true
			continue
		}
		if one.value == nil {
			return c, &metadata.Error{Code: metadata.InvalidRequest, Text: one.name + " has no value"}
		}
		value := *one.value
		if one.op != kmsg.IncrementalAlterConfigOpSet {
			if value, bad = changedList(now, one.name, one.op, value); bad != nil {
				return c, bad
			}
		}
		setting, bad := choose(one.name, &value)
		if bad != nil {
			return c, bad
		}
		removed[one.name] = false
		chosen = append(chosen, setting)
	}
	c.Set, c.Given = metadata.Split(chosen)
	for _, d := range now {
		_, has := t.Configs.Get(d.Key)
		switch {
		case !removed[d.Name]:
		case d.Key == metadata.RetentionMs && (has || !all):
			// Without the setting, the topic would keep its records for ever. That would fill the disks of
			// people who expect Kafka's default. But a topic that never had the setting must not lose records
			// because of a request that does not name it.
			c.Set = withKafkasRetention(c.Set)
		case d.Key != 0:
			c.Unset = append(c.Unset, d.Key)
		case d.Own:
			c.Forget = append(c.Forget, d.Name)
		}
	}
	return c, nil
}

// changedList appends values to a list, or removes values from it. It returns the new list.
func changedList(now []metadata.Described, name string, op kmsg.IncrementalAlterConfigOp, values string) (string, *metadata.Error) {
	i := slices.IndexFunc(now, func(d metadata.Described) bool { return d.Name == name })
	if i < 0 || now[i].Type != metadata.List {
		return "", &metadata.Error{Code: metadata.InvalidConfig, Text: fmt.Sprintf("%s is not a list, so nothing can be appended to it or subtracted from it", name)}
	}
	var list []string
	if now[i].Value != "" {
		list = strings.Split(now[i].Value, ",")
	}
	for value := range strings.SplitSeq(values, ",") {
		value = strings.TrimSpace(value)
		at := slices.Index(list, value)
		switch {
		case op == kmsg.IncrementalAlterConfigOpAppend && at < 0 && value != "":
			list = append(list, value)
		case op == kmsg.IncrementalAlterConfigOpSubtract && at >= 0:
			list = slices.Delete(list, at, at+1)
		}
	}
	return strings.Join(list, ","), nil
}
