package accessmodel

import (
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/engine/access"
)

// User is the sender of a request, with the access rules of the cluster.
type User struct {
	Principal, Host string
	Rules           []access.Rule
}

// grants has the operations whose permission also includes another operation.
var grants = map[access.Operation][]access.Operation{
	access.Describe:        {access.Read, access.Write, access.Delete, access.Alter},
	access.DescribeConfigs: {access.AlterConfigs},
}

// may reports whether the user may carry out an operation. One rule that denies it is enough to refuse it.
func (u *User) may(op access.Operation, kind access.ResourceType, name string) bool {
	allowed := false
	for i := range u.Rules {
		r := &u.Rules[i]
		covers := r.Name == name || r.Name == "*"
		if r.Pattern == access.Prefixed {
			covers = strings.HasPrefix(name, r.Name)
		}
		concerns := (r.Principal == u.Principal || r.Principal == "User:*") && (r.Host == u.Host || r.Host == "*")
		if r.Type != kind || !covers || !concerns {
			continue
		}
		named := r.Operation == op || r.Operation == access.All
		if r.Permission == access.Deny && named {
			return false
		}
		if r.Permission == access.Allow && (named || slices.Contains(grants[op], r.Operation)) {
			allowed = true
		}
	}
	return allowed
}

func (u *User) mayOnCluster(op access.Operation) bool {
	return u.may(op, access.Cluster, access.ClusterName)
}

// mayWriteAny reports whether there can be a topic to which the user may write. If a rule is for more than one
// topic, a name that no other rule mentions stands for all of them.
func (u *User) mayWriteAny() bool {
	const unmentioned = "\x00"
	return slices.ContainsFunc(u.Rules, func(r access.Rule) bool {
		name := r.Name
		if r.Pattern == access.Prefixed {
			name += unmentioned
		} else if name == "*" {
			name = unmentioned
		}
		return u.may(access.Write, access.Topic, name)
	})
}

// operations has the operations that exist for each type of resource (KIP-430).
var operations = map[access.ResourceType][]access.Operation{
	access.Topic: {
		access.Read, access.Write, access.Create, access.Delete, access.Alter, access.Describe, access.DescribeConfigs, access.AlterConfigs,
	},
	access.Group: {access.Read, access.Delete, access.Describe},
	access.Cluster: {
		access.Create, access.ClusterAction, access.DescribeConfigs, access.AlterConfigs, access.IdempotentWrite, access.Alter, access.Describe,
	},
}

// allowed returns the operations that the user may carry out, with one bit for each.
func (u *User) allowed(kind access.ResourceType, name string) (bits int32) {
	for _, op := range operations[kind] {
		if u.may(op, kind, name) {
			bits |= 1 << op
		}
	}
	return bits
}
