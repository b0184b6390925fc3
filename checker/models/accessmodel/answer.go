package accessmodel

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// Oracle is the oracle for access rules.
var Oracle = runs.Declare(runs.Administration, checker.Oracle{
	Name: "access-control", About: "nodes refuse exactly what the access rules forbid, and show a user nothing else",
	Meaning: "A user could do or see something that the access rules forbid, or was refused something that they allow.",
})

// part is something that a message names: a topic, a group or, in requests for settings, a node.
type part struct {
	kind   access.ResourceType // 0 for the message itself
	name   string
	within string        // the group whose offsets or members are listed, if the part is a topic of it
	value  reflect.Value // the fields of the part
	codes  []int16       // its error codes
}

func (p *part) same(o *part) bool {
	return p.kind == o.kind && p.name == o.name && p.within == o.within
}

// lists has the fields that are lists of names.
var lists = map[string]access.ResourceType{"Groups": access.Group, "CoordinatorKeys": access.Group, "TopicNames": access.Topic}

// read returns the parts of a request or of a response. The first one is the message itself.
func read(message any) []*part {
	root := &part{value: reflect.ValueOf(message).Elem()}
	all := []*part{root}
	for i := range root.value.NumField() {
		all = root.read(all, root.value.Type().Field(i).Name, root.value.Field(i))
	}
	return all
}

// read adds the parts in a field of p to the list.
func (p *part) read(all []*part, field string, v reflect.Value) []*part {
	switch v.Kind() {
	case reflect.Int16:
		if field == "ErrorCode" {
			p.codes = append(p.codes, int16(v.Int()))
		}
	case reflect.String:
		if kind := lists[field]; kind != 0 {
			all = append(all, &part{kind: kind, name: v.String(), value: v})
		}
	case reflect.Slice:
		for i := 0; i < v.Len() && v.Type().Elem().Kind() != reflect.Uint8; i++ {
			all = p.read(all, field, v.Index(i))
		}
	case reflect.Struct:
		if kind, name := named(v); kind != 0 {
			p = &part{kind: kind, name: name, value: v, within: p.name}
			all = append(all, p)
		}
		for i := range v.NumField() {
			all = p.read(all, v.Type().Field(i).Name, v.Field(i))
		}
	default:
	}
	return all
}

// named returns the name in an element of a list, if it is one of a topic, a group or a node.
func named(v reflect.Value) (kind access.ResourceType, name string) {
	if f := v.FieldByName("ResourceName"); f.IsValid() && v.FieldByName("ResourceType").Type() == reflect.TypeFor[kmsg.ConfigResourceType]() {
		switch kmsg.ConfigResourceType(v.FieldByName("ResourceType").Int()) {
		case kmsg.ConfigResourceTypeTopic:
			return access.Topic, f.String()
		case kmsg.ConfigResourceTypeGroupConfig:
			return access.Group, f.String()
		default:
			return access.Cluster, access.ClusterName
		}
	}
	for _, one := range []struct {
		field string
		kind  access.ResourceType
	}{{"Topic", access.Topic}, {"Group", access.Group}, {"Key", access.Group}} {
		f := v.FieldByName(one.field)
		if f.Kind() == reflect.Pointer && !f.IsNil() {
			f = f.Elem()
		}
		if f.Kind() == reflect.String {
			return one.kind, f.String()
		}
	}
	return 0, ""
}

// codesSince has the first version of responses with an error code for the whole request. All versions of the other
// responses have one, or none has.
var codesSince = map[kmsg.Key]int16{kmsg.OffsetFetch: 2, kmsg.DescribeLogDirs: 3, kmsg.ElectLeaders: 1}

// Judge returns what is wrong with the answer to a request, or "". Both must have been decoded, so that they have
// only the fields of their version.
func (u *User) Judge(request kmsg.Request, response kmsg.Response) string {
	fetch, inSession := request.(*kmsg.FetchRequest)
	if inSession = inSession && fetch.SessionEpoch > 0; inSession {
		rest := *fetch
		rest.ForgottenTopics = nil // forgetting needs no permission
		request = &rest
	}
	asked, told, key := read(request), read(response), kmsg.Key(request.Key())
	if request.GetVersion() < codesSince[key] {
		told[0].codes = nil
	}
	known := texts(reflect.ValueOf(request).Elem())
	for i := 0; inSession && i < len(told); i++ {
		known = append(known, told[i].name)
	}
	if code := u.mustNot(request); code != 0 {
		return refused(told, code, known, len(asked) > 1 && key != kmsg.DescribeLogDirs)
	}
	for _, q := range asked[1:] {
		open := q.within == "" || u.mayUse(key, &part{kind: access.Group, name: q.within})
		if !u.mayUse(key, q) && open && !slices.ContainsFunc(told, q.same) {
			return fmt.Sprintf("%q is forbidden, and the answer does not say so", q.name)
		}
	}
	for _, p := range told { // an earlier request of a session may have named the part
		if wrong := u.judge(request, p, inSession || slices.ContainsFunc(asked, p.same), known); wrong != "" {
			return wrong
		}
	}
	return ""
}

// judge returns what is wrong with a part of an answer to a request that the user may send, or "". The parameter asked
// says whether the request has named the part.
func (u *User) judge(request kmsg.Request, p *part, asked bool, known []string) string {
	may := p.kind == 0 || u.mayUse(kmsg.Key(request.Key()), p)
	denied := slices.ContainsFunc(p.codes, func(c int16) bool { return c == topicDenied || c == groupDenied || c == clusterDenied })
	switch {
	case !may && !asked:
		return fmt.Sprintf("the user sees %q", p.name)
	case !may:
		return refused([]*part{p}, denial[p.kind], known, true)
	case denied:
		return fmt.Sprintf("%q is refused with the error codes %d, although the user has the permission", p.name, p.codes)
	}
	return cmp.Or(u.wrongOperations(request, p), u.wrongSettings(request, p))
}

// refused returns what is wrong with the parts of an answer that have to be refused with the given code, or "". The
// parameter must says whether there has to be a code at all.
func refused(parts []*part, code int16, known []string, must bool) string {
	for _, p := range parts {
		if slices.ContainsFunc(p.codes, func(c int16) bool { return c != code }) {
			return fmt.Sprintf("%q is forbidden, but it has the error codes %d, not %d", p.name, p.codes, code)
		}
		if field := news(p.value, "", known); field != "" {
			return fmt.Sprintf("the refusal for %q reveals the field %s", p.name, field)
		}
		must = must && len(p.codes) == 0
	}
	if must {
		return fmt.Sprintf("%q is forbidden, but there is no error code", parts[0].name)
	}
	return ""
}

// wrongSettings checks that a user who creates a topic sees its settings only if the rules allow that.
func (u *User) wrongSettings(request kmsg.Request, p *part) string {
	t, ok := reflect.TypeAssert[kmsg.CreateTopicsResponseTopic](p.value)
	if !ok || t.ErrorCode != 0 || request.GetVersion() < 5 {
		return ""
	}
	if may := u.may(access.DescribeConfigs, access.Topic, t.Topic); may == (t.ConfigErrorCode == topicDenied) {
		return fmt.Sprintf("the settings of the new topic %s have the error code %d", t.Topic, t.ConfigErrorCode)
	} else if !may && (len(t.Configs) > 0 || t.NumPartitions > 0 || t.ReplicationFactor > 0) {
		return fmt.Sprintf("the user sees the settings of the new topic %s", t.Topic)
	}
	return ""
}

// texts returns all texts in a request.
func texts(v reflect.Value) (all []string) {
	switch v.Kind() {
	case reflect.String:
		return []string{v.String()}
	case reflect.Pointer:
		if !v.IsNil() {
			return texts(v.Elem())
		}
	case reflect.Slice:
		for i := 0; i < v.Len() && v.Type().Elem().Kind() != reflect.Uint8; i++ {
			all = append(all, texts(v.Index(i))...)
		}
	case reflect.Struct:
		for _, f := range v.Fields() {
			all = append(all, texts(f)...)
		}
	default:
	}
	return all
}

// harmless has the fields of a refusal that say nothing about the cluster.
var harmless = []string{"Version", "ThrottleMillis", "ErrorCode", "ErrorMessage", "Partition", "ResourceType", "AllowReplicationFactorChange", "UnknownTags"}

// news returns the name of a field that says something that was not in the request, or "".
func news(v reflect.Value, field string, known []string) string {
	if slices.Contains(harmless, field) {
		return ""
	}
	says := false
	switch v.Kind() {
	case reflect.String:
		says = v.String() != "" && !slices.Contains(known, v.String())
	case reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		says = v.Int() > 0
	case reflect.Pointer:
		if !v.IsNil() {
			return news(v.Elem(), field, known)
		}
	case reflect.Slice:
		for i := range v.Len() {
			if found := news(v.Index(i), field, known); found != "" {
				return found
			}
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if found := news(v.Field(i), v.Type().Field(i).Name, known); found != "" {
				return found
			}
		}
	default:
		says = !v.IsZero()
	}
	if says {
		return field
	}
	return ""
}

// wrongOperations checks the operations that an answer names as allowed for one of its parts.
func (u *User) wrongOperations(request kmsg.Request, p *part) string {
	kind, name, include := p.kind, p.name, "IncludeAuthorizedOperations"
	switch kind {
	case 0:
		kind, name, include = access.Cluster, access.ClusterName, "IncludeClusterAuthorizedOperations"
	case access.Topic:
		include = "IncludeTopicAuthorizedOperations"
	default:
	}
	asks := reflect.ValueOf(request).Elem().FieldByName(include)
	for i := range p.value.NumField() {
		want := int32(-1 << 31) // the client has not asked
		if !strings.HasSuffix(p.value.Type().Field(i).Name, "AuthorizedOperations") || len(p.codes) > 0 && p.codes[0] != 0 {
			continue
		}
		if asks.IsValid() && asks.Bool() {
			want = u.allowed(kind, name)
			if kind == access.Cluster && !u.mayOnCluster(access.Describe) {
				want = 0
			}
		}
		if got := int32(p.value.Field(i).Int()); got != want {
			return fmt.Sprintf("%q has the allowed operations %#x, not %#x", name, uint32(got), uint32(want))
		}
	}
	return ""
}
