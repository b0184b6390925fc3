package clients

import (
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/internal/input/decimal"
)

// crowdBytes is a batch limit with which nodes accept every request of addCrowd.
const crowdBytes = 16 << 10

// crowdFits reports whether the nodes can replicate the requests of addCrowd. They refuse a command that is larger
// than a batch.
func (a *Administrator) crowdFits() bool {
	limit := a.c.Schedule().Engine.MaxBatchBytes
	return limit == 0 || limit >= crowdBytes
}

// addCrowd creates so many users, access rules or quotas that their number does not fit into one byte. It is the last
// request of some runs: nodes only have to store and load all of them.
func (a *Administrator) addCrowd(next func()) {
	users, rules, quotas := kmsg.NewPtrAlterUserSCRAMCredentialsRequest(), kmsg.NewPtrCreateACLsRequest(), kmsg.NewPtrAlterClientQuotasRequest()
	for i := range 256 + a.draw.Pick(50) {
		name := "crowd" + strconv.Itoa(i)
		users.Upsertions = append(users.Upsertions, kmsg.AlterUserSCRAMCredentialsRequestUpsertion{
			Name: name, Mechanism: 1, Iterations: 4096, Salt: make([]byte, 8), SaltedPassword: make([]byte, saltedBytes[1]),
		})
		rule := adminRules[i%len(adminRules)]
		rule.Principal = "User:" + name
		rules.Creations = append(rules.Creations, rule)
		op := kmsg.AlterClientQuotasRequestEntryOp{Key: quotaKeys[i%len(quotaKeys)]}
		decimal.SetLimit(&op, 1_000_000)
		quotas.Entries = append(quotas.Entries, kmsg.AlterClientQuotasRequestEntry{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: &name}}, Ops: []kmsg.AlterClientQuotasRequestEntryOp{op},
		})
	}
	a.send([]kmsg.Request{users, rules, quotas}[a.draw.Pick(3)], 0, func(r kmsg.Response) {
		switch answer := r.(type) {
		case *kmsg.AlterUserSCRAMCredentialsResponse:
			for _, one := range answer.Results {
				a.outcomeOf("the creation of one of many users", one.ErrorCode)
			}
		case *kmsg.CreateACLsResponse:
			for _, one := range answer.Results {
				a.outcomeOf("the creation of one of many rules", one.ErrorCode)
			}
		case *kmsg.AlterClientQuotasResponse:
			for _, one := range answer.Entries {
				a.outcomeOf("the creation of one of many quotas", one.ErrorCode)
			}
		}
		next()
	})
}
