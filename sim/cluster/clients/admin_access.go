package clients

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker/clientside"
	"github.com/lockstep-log/lockstep/internal/input/decimal"
	"github.com/lockstep-log/lockstep/sim"
)

// adminUsers are the users whose credentials an administrator changes.
var adminUsers = []string{"u1", "u2", "u3"}

// saltedBytes has the size of a salted password for each mechanism.
var saltedBytes = map[int8]int{1: 32, 2: 64}

func credentialOf(user string, mechanism int8) string {
	return fmt.Sprintf("the credential %d of user %s", mechanism, user)
}

// alterUsers sets and removes credentials of users. The changes to one user take effect together, or none does.
func (a *Administrator) alterUsers(next func()) {
	request, all := kmsg.NewPtrAlterUserSCRAMCredentialsRequest(), parts[kmsg.AlterUserSCRAMCredentialsResponseResult]{}
	for _, at := range perm(a.draw, len(adminUsers))[:1+a.draw.Pick(2)] {
		a.alterUser(request, &all, adminUsers[at])
	}
	a.send(request, 0, func(r kmsg.Response) {
		answer, ok := r.(*kmsg.AlterUserSCRAMCredentialsResponse)
		if !ok {
			answer = &kmsg.AlterUserSCRAMCredentialsResponse{}
		}
		all.judge(a, request, ok, answer.Results, func(u *kmsg.AlterUserSCRAMCredentialsResponseResult) string { return u.User })
		next()
	})
}

// alterUser adds the changes to one user.
func (a *Administrator) alterUser(request *kmsg.AlterUserSCRAMCredentialsRequest, all *parts[kmsg.AlterUserSCRAMCredentialsResponseResult], user string) {
	var names, values []string
	wrong, lacking := int16(0), false
	set := func(mechanism int8, iterations int) {
		one := kmsg.NewAlterUserSCRAMCredentialsRequestUpsertion()
		one.Name, one.Mechanism, one.Iterations = user, mechanism, int32(iterations)
		one.Salt, one.SaltedPassword = make([]byte, 8), make([]byte, saltedBytes[mechanism])
		request.Upsertions = append(request.Upsertions, one)
	}
	for _, at := range perm(a.draw, 2)[:1+a.draw.Pick(2)] {
		mechanism, iterations := int8(1+at), 4096+a.draw.Pick(9)
		names = append(names, credentialOf(user, mechanism))
		if a.settled == 0 && a.draw.Chance(1, 3) {
			one := kmsg.NewAlterUserSCRAMCredentialsRequestDeletion()
			one.Name, one.Mechanism = user, mechanism
			request.Deletions, values = append(request.Deletions, one), append(values, "")
			lacking = lacking || a.mayLack(credentialOf(user, mechanism))
			continue
		}
		set(mechanism, iterations)
		values = append(values, strconv.Itoa(iterations))
	}
	if a.wrong() {
		switch a.draw.Pick(3) {
		case 0:
			wrong = unsupportedMechanism
			set(3, 4096)
		case 1:
			wrong = duplicate
			set(1, 5000)
			set(1, 5000)
		default:
			wrong = unacceptable
			request.Upsertions = append(request.Upsertions, kmsg.AlterUserSCRAMCredentialsRequestUpsertion{Name: user, Mechanism: int8(2), Iterations: 4096, Salt: []byte("salt")})
			if slices.Contains(names, credentialOf(user, 2)) {
				wrong = duplicate
			}
		}
	}
	all.add(user, func(answer *kmsg.AlterUserSCRAMCredentialsResponseResult) {
		o := clientside.Uncertain
		switch {
		case answer != nil && answer.ErrorCode == notFound && lacking:
			return
		case answer != nil && wrong != 0:
			a.mustFail("a wrong change of user "+user, answer.ErrorCode, wrong)
			return
		case wrong != 0:
			return
		case answer != nil:
			o = a.outcomeOf("a change of user "+user, answer.ErrorCode)
		}
		for i, name := range names {
			if o == clientside.CarriedOut && values[i] == "" && !a.facts.Of(name).Exists() {
				a.object("%s was removed, but it did not exist", name)
			}
			a.change(name, values[i], o)
		}
	})
}

func (a *Administrator) garbled(request kmsg.Request, format string, args ...any) {
	a.conn.garbled(0, request, fmt.Errorf(format, args...))
}

// describeUsers asks for all users, or for one of them.
func (a *Administrator) describeUsers(next func()) {
	request, users := kmsg.NewPtrDescribeUserSCRAMCredentialsRequest(), adminUsers
	if a.draw.Chance(1, 2) {
		one := kmsg.NewDescribeUserSCRAMCredentialsRequestUser()
		one.Name = adminUsers[a.draw.Pick(len(adminUsers))]
		request.Users, users = append(request.Users, one), []string{one.Name}
	}
	a.send(request, 0, func(r kmsg.Response) {
		defer next()
		answer, ok := r.(*kmsg.DescribeUserSCRAMCredentialsResponse)
		if !ok || a.outcomeOf("a request for users", answer.ErrorCode) != clientside.CarriedOut {
			return
		}
		seen := map[string]string{}
		for _, u := range answer.Results {
			if u.ErrorCode != 0 && (u.ErrorCode != notFound || request.Users == nil || len(u.CredentialInfos) > 0) {
				a.object("the description of user %s has the error code %d", u.User, u.ErrorCode)
			}
			for _, one := range u.CredentialInfos {
				seen[credentialOf(u.User, one.Mechanism)] = strconv.Itoa(int(one.Iterations))
			}
		}
		for _, user := range users {
			for _, mechanism := range []int8{1, 2} {
				a.sees(credentialOf(user, mechanism), seen[credentialOf(user, mechanism)], false)
			}
		}
	})
}

// adminRules are the access rules that an administrator creates and deletes. They are for the users who send some of
// its requests: for their own topics and groups, for what other clients use, and for the cluster.
var adminRules = []kmsg.CreateACLsRequestCreation{
	{ResourceType: 2, ResourceName: "a", ResourcePatternType: 4, Principal: "User:u1", Host: "*", Operation: 2, PermissionType: 3},
	{ResourceType: 2, ResourceName: "a", ResourcePatternType: 3, Principal: "User:u1", Host: "*", Operation: 3, PermissionType: 2},
	{ResourceType: 2, ResourceName: "admin-", ResourcePatternType: 4, Principal: "User:*", Host: "*", Operation: 7, PermissionType: 2},
	{ResourceType: 2, ResourceName: "admin-", ResourcePatternType: 4, Principal: "User:u3", Host: "*", Operation: 2, PermissionType: 3},
	{ResourceType: 2, ResourceName: "a", ResourcePatternType: 4, Principal: "User:u3", Host: "*", Operation: 4, PermissionType: 2},
	{ResourceType: 2, ResourceName: Topic, ResourcePatternType: 3, Principal: "User:u1", Host: "*", Operation: 3, PermissionType: 3},
	{ResourceType: 2, ResourceName: Topic, ResourcePatternType: 3, Principal: "User:*", Host: "10.0.0.1", Operation: 8, PermissionType: 2},
	{ResourceType: 2, ResourceName: "*", ResourcePatternType: 3, Principal: "User:u2", Host: "*", Operation: 11, PermissionType: 3},
	{ResourceType: 2, ResourceName: "*", ResourcePatternType: 3, Principal: "User:*", Host: "*", Operation: 4, PermissionType: 3},
	{ResourceType: 3, ResourceName: "*", ResourcePatternType: 3, Principal: "User:u2", Host: "*", Operation: 3, PermissionType: 3},
	{ResourceType: 3, ResourceName: adminGroups[0], ResourcePatternType: 3, Principal: "User:*", Host: "*", Operation: 2, PermissionType: 3},
	{ResourceType: 3, ResourceName: "admin-", ResourcePatternType: 4, Principal: "User:u1", Host: "10.0.0.1", Operation: 2, PermissionType: 2},
	{ResourceType: 4, ResourceName: "kafka-cluster", ResourcePatternType: 3, Principal: "User:u2", Host: "10.0.0.1", Operation: 8, PermissionType: 3},
	{ResourceType: 4, ResourceName: "kafka-cluster", ResourcePatternType: 3, Principal: "User:*", Host: "*", Operation: 7, PermissionType: 3},
	{ResourceType: 4, ResourceName: "kafka-cluster", ResourcePatternType: 3, Principal: "User:u1", Host: "*", Operation: 5, PermissionType: 3},
	{ResourceType: 4, ResourceName: "kafka-cluster", ResourcePatternType: 3, Principal: "User:u3", Host: "*", Operation: 11, PermissionType: 3},
	{ResourceType: 4, ResourceName: "kafka-cluster", ResourcePatternType: 3, Principal: "User:u3", Host: "*", Operation: 10, PermissionType: 2},
}

// drawRules returns adminRules and some twins of them, which differ in a single field. Code that forgets a field when it
// compares, sorts or groups rules confuses such twins.
func drawRules(draw *sim.Rand) []kmsg.CreateACLsRequestCreation {
	all := slices.Clone(adminRules)
	for range 8 {
		at := draw.Pick(len(all))
		twin, other := all[at], adminRules[draw.Pick(len(adminRules))]
		switch draw.Pick(4) {
		case 0:
			twin.Host = map[string]string{"*": "10.0.0.1", "10.0.0.1": "*"}[twin.Host]
		case 1:
			twin.Principal = other.Principal
		case 2:
			twin.Operation = other.Operation
		default:
			twin.PermissionType = 5 - twin.PermissionType // allow and deny
		}
		if !slices.ContainsFunc(all, func(r kmsg.CreateACLsRequestCreation) bool { return ruleText(&r) == ruleText(&twin) }) {
			all = slices.Insert(all, at, twin) // createRules creates neighbours together
		}
	}
	return all
}

func ruleText(r *kmsg.CreateACLsRequestCreation) string {
	return fmt.Sprintf("the rule (%d %q %d, %s from %s, operation %d, permission %d)",
		r.ResourceType, r.ResourceName, r.ResourcePatternType, r.Principal, r.Host, r.Operation, r.PermissionType)
}

// exists is the value of a thing that has no other value.
const exists = "exists"

// createRules creates some rules. Others in the request are not possible.
func (a *Administrator) createRules(next func()) {
	request, wrong := kmsg.NewPtrCreateACLsRequest(), -1
	first := a.draw.Pick(len(a.rules))
	for i := range 1 + a.draw.Pick(4) {
		request.Creations = append(request.Creations, a.rules[(first+i)%len(a.rules)])
	}
	if a.wrong() {
		one := a.rules[0]
		one.Principal = "u1" // it lacks the type
		wrong = a.draw.Pick(len(request.Creations) + 1)
		request.Creations = slices.Insert(request.Creations, wrong, one)
	}
	a.send(request, 1, func(r kmsg.Response) {
		answer, ok := r.(*kmsg.CreateACLsResponse)
		if ok && len(answer.Results) != len(request.Creations) {
			a.garbled(request, "it has %d results for %d rules", len(answer.Results), len(request.Creations))
			ok = false
		}
		for i := range request.Creations {
			name := ruleText(&request.Creations[i])
			o := clientside.Uncertain
			if i == wrong {
				if ok {
					a.mustFail("the creation of "+name, answer.Results[i].ErrorCode, invalidRequest)
				}
				continue
			}
			if ok {
				o = a.outcomeOf("the creation of "+name, answer.Results[i].ErrorCode)
			}
			a.change(name, exists, o)
		}
		next()
	})
}

// deleteRules deletes single rules and all rules of a user. Other filters in the request are not possible.
func (a *Administrator) deleteRules(next func()) {
	request := kmsg.NewPtrDeleteACLsRequest()
	for range 1 + a.draw.Pick(2) {
		one := &a.rules[a.draw.Pick(len(a.rules))]
		filter := kmsg.NewDeleteACLsRequestFilter()
		filter.Principal = &one.Principal
		filter.ResourceType, filter.ResourcePatternType, filter.Operation, filter.PermissionType = 1, 1, 1, 1
		if a.draw.Chance(3, 4) {
			filter.ResourceType, filter.ResourceName, filter.ResourcePatternType = one.ResourceType, &one.ResourceName, one.ResourcePatternType
			filter.Host, filter.Operation, filter.PermissionType = &one.Host, one.Operation, one.PermissionType
		}
		request.Filters = append(request.Filters, filter)
	}
	if a.wrong() {
		request.Filters = slices.Insert(request.Filters, a.draw.Pick(len(request.Filters)+1), kmsg.DeleteACLsRequestFilter{ResourcePatternType: 3}) // it lacks the operation
	}
	a.send(request, 1, func(r kmsg.Response) {
		defer next()
		answer, ok := r.(*kmsg.DeleteACLsResponse)
		if ok && len(answer.Results) != len(request.Filters) {
			a.garbled(request, "it has %d results for %d filters", len(answer.Results), len(request.Filters))
			ok = false
		}
		effects := map[string]clientside.Outcome{}
		for i := range request.Filters {
			if ok {
				a.judgeDeletion(&request.Filters[i], &answer.Results[i], effects)
				continue
			}
			for k := range a.rules {
				if selects(&request.Filters[i], &a.rules[k]) {
					effects[ruleText(&a.rules[k])] = clientside.Uncertain
				}
			}
		}
		for i := range a.rules {
			name := ruleText(&a.rules[i])
			if o, selected := effects[name]; selected {
				a.change(name, "", o)
			}
		}
	})
}

// selects reports whether a filter of the administrator selects a rule.
func selects(f *kmsg.DeleteACLsRequestFilter, r *kmsg.CreateACLsRequestCreation) bool {
	return f.Principal != nil && *f.Principal == r.Principal && (f.ResourceName == nil || f.ResourceType == r.ResourceType && *f.ResourceName == r.ResourceName &&
		f.ResourcePatternType == r.ResourcePatternType && *f.Host == r.Host && f.Operation == r.Operation && f.PermissionType == r.PermissionType)
}

// judgeDeletion judges the answer for one filter, and notes what becomes of the rules that it selects.
func (a *Administrator) judgeDeletion(
	f *kmsg.DeleteACLsRequestFilter, result *kmsg.DeleteACLsResponseResult, effects map[string]clientside.Outcome,
) {
	if f.Operation == 0 {
		a.mustFail("a filter without an operation", result.ErrorCode, invalidRequest)
		return
	}
	deleted := map[string]bool{}
	for _, m := range result.MatchingACLs {
		deleted[ruleText(&kmsg.CreateACLsRequestCreation{
			ResourceType: m.ResourceType, ResourceName: m.ResourceName, ResourcePatternType: m.ResourcePatternType,
			Principal: m.Principal, Host: m.Host, Operation: m.Operation, PermissionType: m.PermissionType,
		})] = true
	}
	o := a.outcomeOf("the deletion of access rules", result.ErrorCode)
	for i := range a.rules {
		name := ruleText(&a.rules[i])
		switch {
		case selects(f, &a.rules[i]):
			if o == clientside.CarriedOut {
				a.sees(name, map[bool]string{true: exists}[deleted[name]], false) // the answer shows what existed before
			}
			effects[name] = o
		case deleted[name]:
			a.object("%s was deleted, but the request did not select it", name)
		}
	}
}

// describeRules asks for all rules, or for those of a user.
func (a *Administrator) describeRules(next func()) {
	request := kmsg.NewPtrDescribeACLsRequest()
	request.ResourceType, request.ResourcePatternType, request.Operation, request.PermissionType = 1, 1, 1, 1
	if a.draw.Chance(1, 2) {
		request.Principal = &a.rules[a.draw.Pick(len(a.rules))].Principal
	}
	a.send(request, 1, func(r kmsg.Response) {
		defer next()
		answer, ok := r.(*kmsg.DescribeACLsResponse)
		if !ok || a.outcomeOf("a request for access rules", answer.ErrorCode) != clientside.CarriedOut {
			return
		}
		seen := map[string]string{}
		for _, at := range answer.Resources {
			for _, m := range at.ACLs {
				seen[ruleText(&kmsg.CreateACLsRequestCreation{
					ResourceType: at.ResourceType, ResourceName: at.ResourceName, ResourcePatternType: at.ResourcePatternType,
					Principal: m.Principal, Host: m.Host, Operation: m.Operation, PermissionType: m.PermissionType,
				})] = exists
			}
		}
		for i := range a.rules {
			name := ruleText(&a.rules[i])
			if request.Principal == nil || *request.Principal == a.rules[i].Principal {
				a.sees(name, seen[name], false)
			}
			delete(seen, name)
		}
		if len(seen) > 0 {
			a.object("there are %d access rules that nobody has created, or that nobody has asked for", len(seen))
		}
	})
}

// adminQuotas are the entities whose quotas an administrator changes: pairs of a type and a name. An empty
// name means the default. Most of them are ordinary users, who get small quotas.
var adminQuotas = [][][2]string{
	{{"user", "u1"}},
	{{"user", "u3"}},
	{{"client-id", "u2@10.0.0.1"}},
	{{"user", "u1"}, {"client-id", "u1@10.0.0.1"}},
	{{"user", "u3"}, {"client-id", ""}},
	{{"user", ""}, {"client-id", "u2@10.0.0.1"}},
	{{"user", ""}},
	{{"client-id", ""}},
	{{"user", ""}, {"client-id", ""}},
}

// quotaFor returns a quota in thousandths. A quota for all clients is so large that no client reaches it, because those
// who produce and consume must go on.
func (a *Administrator) quotaFor(entity [][2]string) int64 {
	if !slices.ContainsFunc(entity, func(part [2]string) bool { return part[1] != "" }) {
		return 1e12 + 1000*a.draw.Between(0, 9)
	}
	return 1000 * a.draw.Between(1, 9) * []int64{1, 10, 100}[a.draw.Pick(3)]
}

var quotaKeys = []string{"producer_byte_rate", "consumer_byte_rate", "request_percentage"}

func quotaName(entity [][2]string, key string) string {
	return "the quota " + key + " of " + entityName(entity)
}

func entityName(entity [][2]string) string {
	entity = slices.Clone(entity)
	slices.SortFunc(entity, func(a, b [2]string) int { return -slices.Compare(a[:], b[:]) })
	return fmt.Sprintf("%q", entity)
}

// alterQuotas sets and removes quotas of some entities.
func (a *Administrator) alterQuotas(next func()) {
	request, all := kmsg.NewPtrAlterClientQuotasRequest(), parts[kmsg.AlterClientQuotasResponseEntry]{}
	request.ValidateOnly = a.settled == 0 && a.draw.Chance(1, 6)
	add := func(entity [][2]string, ops []kmsg.AlterClientQuotasRequestEntryOp, judge func(*kmsg.AlterClientQuotasResponseEntry)) {
		entry := kmsg.NewAlterClientQuotasRequestEntry()
		for _, part := range entity {
			e := kmsg.NewAlterClientQuotasRequestEntryEntity()
			e.Type, e.Name = part[0], optional(part[1])
			entry.Entity = append(entry.Entity, e)
		}
		entry.Ops = ops
		request.Entries = append(request.Entries, entry)
		all.add(entityName(entity), judge)
	}
	if a.wrong() {
		op := kmsg.AlterClientQuotasRequestEntryOp{Key: "bytes"}
		decimal.SetLimit(&op, 1000)
		add([][2]string{{"user", "u4"}}, []kmsg.AlterClientQuotasRequestEntryOp{op}, func(answer *kmsg.AlterClientQuotasResponseEntry) {
			if answer != nil {
				a.mustFail("an unknown quota", answer.ErrorCode, invalidRequest)
			}
		})
	}
	for _, at := range perm(a.draw, len(adminQuotas))[:1+a.draw.Pick(4)] {
		entity := adminQuotas[at]
		ops, values := a.quotaChanges(entity)
		add(entity, ops, func(answer *kmsg.AlterClientQuotasResponseEntry) {
			o := clientside.Uncertain
			if answer != nil {
				o = a.outcomeOf("a change of the quotas of "+entityName(entity), answer.ErrorCode)
			}
			for i := range ops {
				if !request.ValidateOnly {
					a.change(quotaName(entity, ops[i].Key), values[i], o)
				}
			}
		})
	}
	a.send(request, 0, func(r kmsg.Response) {
		answer, ok := r.(*kmsg.AlterClientQuotasResponse)
		if !ok {
			answer = &kmsg.AlterClientQuotasResponse{}
		}
		all.judge(a, request, ok, answer.Entries, func(e *kmsg.AlterClientQuotasResponseEntry) string {
			var entity [][2]string
			for _, part := range e.Entity {
				entity = append(entity, [2]string{part.Type, *cmp.Or(part.Name, new(""))})
			}
			return entityName(entity)
		})
		next()
	})
}

// quotaChanges returns changes of some quotas of an entity, with the quotas that it has afterwards.
func (a *Administrator) quotaChanges(entity [][2]string) (ops []kmsg.AlterClientQuotasRequestEntryOp, values []string) {
	for _, at := range perm(a.draw, len(quotaKeys))[:1+a.draw.Pick(len(quotaKeys))] {
		op, value := kmsg.NewAlterClientQuotasRequestEntryOp(), ""
		op.Key = quotaKeys[at]
		if op.Remove = a.draw.Chance(1, 5); !op.Remove {
			limit := a.quotaFor(entity)
			decimal.SetLimit(&op, limit)
			value = strconv.FormatInt(limit, 10)
		}
		ops, values = append(ops, op), append(values, value)
	}
	return ops, values
}

func (a *Administrator) describeQuotas(next func()) {
	request := kmsg.NewPtrDescribeClientQuotasRequest()
	a.send(request, 0, func(r kmsg.Response) {
		defer next()
		answer, ok := r.(*kmsg.DescribeClientQuotasResponse)
		if !ok || a.outcomeOf("a request for quotas", answer.ErrorCode) != clientside.CarriedOut {
			return
		}
		seen := map[string]string{}
		for _, entry := range answer.Entries {
			var entity [][2]string
			for _, e := range entry.Entity {
				part := [2]string{e.Type}
				if e.Name != nil {
					part[1] = *e.Name
				}
				entity = append(entity, part)
			}
			for i := range entry.Values {
				seen[quotaName(entity, entry.Values[i].Key)] = strconv.FormatInt(decimal.Limit(&entry.Values[i]), 10)
			}
		}
		for _, entity := range adminQuotas {
			for _, key := range quotaKeys {
				a.sees(quotaName(entity, key), seen[quotaName(entity, key)], false)
			}
		}
	})
}
