package kafka

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/quota"
	"github.com/lockstep-log/lockstep/engine/varints"
	"github.com/lockstep-log/lockstep/internal/input/decimal"
)

// Quotas can be set for entities of these types.
const (
	userEntity   = "user"
	clientEntity = "client-id"
)

func refuseQuota(format string, args ...any) *metadata.Error {
	return &metadata.Error{Code: metadata.InvalidRequest, Text: fmt.Sprintf(format, args...)}
}

func (s *Server) alterQuotas(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.AlterClientQuotasRequest)
	out := request.ResponseKind().(*kmsg.AlterClientQuotasResponse)
	out.Entries = quotaAnswers(request, 0)
	one := countdown(len(request.Entries), func() { done(out) })
	named := map[quota.Entity]bool{}
	for i := range request.Entries {
		in, entry := &request.Entries[i], &out.Entries[i]
		command, bad := quotaChange(in)
		if bad == nil && named[command.Entity] {
			bad = refuseQuota("the request names this entity twice")
		}
		named[command.Entity] = true
		if state := s.node.Cluster(); state != nil {
			command.Entity = state.Quotas().Stored(command.Entity)
		}
		if bad != nil {
			entry.ErrorCode, entry.ErrorMessage = bad.Code, text(bad.Text)
			one()
			continue
		}
		s.administer(command, request.ValidateOnly, answerWithin, func(_ *metadata.State, a engine.AdminResponse) {
			entry.ErrorCode, entry.ErrorMessage = int16(a.Err), text(a.Text)
			one()
		})
	}
}

// quotaAnswers returns an answer for each entity of a request. All answers have the given error
// code.
func quotaAnswers(r *kmsg.AlterClientQuotasRequest, code int16) (all []kmsg.AlterClientQuotasResponseEntry) {
	for i := range r.Entries {
		entry := kmsg.NewAlterClientQuotasResponseEntry()
		entry.ErrorCode = code
		for _, e := range r.Entries[i].Entity {
			who := kmsg.NewAlterClientQuotasResponseEntryEntity()
			who.Type, who.Name = e.Type, e.Name
			entry.Entity = append(entry.Entity, who)
		}
		all = append(all, entry)
	}
	return all
}

// quotaChange returns the command that changes the quotas of one entity: a user, a client id or a
// combination of both.
func quotaChange(in *kmsg.AlterClientQuotasRequestEntry) (c metadata.AlterQuota, bad *metadata.Error) {
	for _, e := range in.Entity {
		if e.Name != nil && *e.Name == "" {
			return c, refuseQuota("the name of a %s is empty", e.Type)
		}
		switch {
		case e.Type == userEntity && !c.PerUser:
			c.PerUser, c.User = true, value(e.Name)
		case e.Type == clientEntity && !c.PerClient:
			c.PerClient, c.Client = true, value(e.Name)
		case e.Type == userEntity, e.Type == clientEntity:
			return c, refuseQuota("the entity has two names of the type %s", e.Type)
		default:
			return c, refuseQuota("there are quotas for users and client ids, not for the type %q", e.Type)
		}
	}
	named := map[quota.Kind]bool{}
	for i := range in.Ops {
		op := &in.Ops[i]
		kind, known := quota.KindOf(op.Key)
		if !known {
			return c, refuseQuota("there is no quota %q here, only %s, %s and %s", op.Key, quota.ProducedBytes, quota.FetchedBytes, quota.RequestTime)
		}
		if named[kind] {
			return c, refuseQuota("the request names %s twice", kind)
		}
		named[kind] = true
		if op.Remove {
			c.Remove = append(c.Remove, kind)
			continue
		}
		limit, whole, ok := decimal.Thousandths(op)
		switch {
		case !ok:
			return c, refuseQuota("%s must be greater than 0; to have no limit, delete the quota", kind)
		case !whole && kind != quota.RequestTime:
			return c, refuseQuota("%s must be a whole number of bytes", kind)
		}
		c.Set = append(c.Set, metadata.Limit{Kind: kind, Value: limit})
	}
	return c, nil
}

func (s *Server) describeQuotas(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.DescribeClientQuotasRequest)
	out := request.ResponseKind().(*kmsg.DescribeClientQuotasResponse)
	wanted, bad := quotaFilterOf(request)
	if bad != nil {
		out.ErrorCode, out.ErrorMessage = bad.Code, text(bad.Text)
		done(out)
		return
	}
	s.newest(answerWithin, func(state *metadata.State, bad *metadata.Error) {
		if bad != nil {
			out.ErrorCode, out.ErrorMessage = bad.Code, text(bad.Text)
			done(out)
			return
		}
		out.Entries = []kmsg.DescribeClientQuotasResponseEntry{} // Java clients take null for an error
		for _, q := range state.Quotas().All() {
			if wanted.has(q.Entity) {
				out.Entries = append(out.Entries, quotaEntry(&q))
			}
		}
		done(out)
	})
}

func quotaEntry(q *quota.Quota) kmsg.DescribeClientQuotasResponseEntry {
	entry := kmsg.NewDescribeClientQuotasResponseEntry()
	add := func(is bool, kind, name string) {
		if is {
			e := kmsg.NewDescribeClientQuotasResponseEntryEntity()
			e.Type, e.Name = kind, text(name)
			entry.Entity = append(entry.Entity, e)
		}
	}
	add(q.PerUser, userEntity, q.User)
	add(q.PerClient, clientEntity, q.Client)
	for k, limit := range q.Limits {
		if limit > 0 {
			v := kmsg.NewDescribeClientQuotasResponseEntryValue()
			v.Key = quota.Kind(k).String()
			decimal.SetThousandths(&v, limit)
			entry.Values = append(entry.Values, v)
		}
	}
	return entry
}

// quotaFilter says whose quotas a client asks for.
type quotaFilter struct {
	user, client nameFilter
	none         bool // no entity matches, because the filter asks for a type that never has quotas
	strict       bool // an entity does not match if it also has a type that the filter does not name
}

// nameFilter selects users or client ids. A quotaFilter has one nameFilter for each of these two
// types.
type nameFilter struct {
	given, any bool
	name       string // empty for the default quota of the type
}

func quotaFilterOf(r *kmsg.DescribeClientQuotasRequest) (f quotaFilter, bad *metadata.Error) {
	f.strict = r.Strict
	for _, c := range r.Components {
		one := &f.user
		switch c.EntityType {
		case userEntity:
		case clientEntity:
			one = &f.client
		case "ip":
			f.none = true
			continue
		default:
			return f, &metadata.Error{Code: unsupportedVersion, Text: fmt.Sprintf("there are no quotas for the type %q", c.EntityType)}
		}
		if one.given {
			return f, refuseQuota("the request names the type %s twice", c.EntityType)
		}
		one.given = true
		switch c.MatchType {
		case kmsg.QuotasMatchTypeExact:
			if c.Match == nil {
				return f, refuseQuota("the name of the %s is missing", c.EntityType)
			}
			one.name = *c.Match
		case kmsg.QuotasMatchTypeDefault:
		case kmsg.QuotasMatchTypeAny:
			one.any = true
		default:
			return f, refuseQuota("there is no match type %d", c.MatchType)
		}
	}
	return f, nil
}

func (f *quotaFilter) has(e quota.Entity) bool {
	return !f.none && f.user.has(e.PerUser, e.User, f.strict) && f.client.has(e.PerClient, e.Client, f.strict)
}

func (f *nameFilter) has(is bool, name string, strict bool) bool {
	if !f.given {
		return !is || !strict
	}
	return is && (f.any || f.name == varints.UTF8(name))
}
