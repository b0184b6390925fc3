package accessmodel

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine/quota"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// OracleQuotas is the oracle for quotas.
var OracleQuotas = runs.Declare(runs.Administration, checker.Oracle{
	Name: "quotas", About: "a client has to pause only if it exceeds a quota, and then until its average rate is allowed again",
	Meaning: "A client was told to pause for no reason or for too long, or it could exceed its quota.",
})

var (
	quotasChanged = excuse.Declare(excuse.Excuse{
		Name: "quotas-changed", Oracles: []string{OracleQuotas},
		When: "the client was busy before the quotas changed, which may or may not count", Until: "that use has left the average, after ten seconds",
	})
	recordsWithheld = excuse.Declare(excuse.Excuse{
		Name: "records-withheld", Oracles: []string{OracleQuotas},
		When: "a fetch has returned nothing, so records that were left out may count", Until: "the next request",
	})
	pauseRounded = excuse.Declare(excuse.Excuse{
		Name: "pause-rounded", Oracles: []string{OracleQuotas}, When: "a pause differs only by rounding", For: 10 * time.Millisecond,
	})
)

// Meter knows what clients have used on a node, and how long each of them must pause.
type Meter struct {
	// Excuses counts what the meter tolerates. It may be nil.
	Excuses *excuse.Tally

	uses    []use
	quotas  []quota.Quota
	changes int // how often the quotas have changed
}

// use is what an answered request has used.
type use struct {
	at           time.Duration
	changes      int // Meter.changes at that time; the clock of a node may stand still, so `at` does not tell
	user, client string
	Used
}

// Used has an amount, in bytes or nanoseconds, for each kind of quota that a request counts towards.
type Used map[quota.Kind]int64

// averaged is the length of the complete windows of one second whose average counts, besides the present one.
const averaged = 10 * time.Second

// Judge is called with each answered request of a client, and with the quotas of the node. It returns what is wrong with
// the pause that the client was told to make, or "".
func (m *Meter) Judge(now time.Duration, quotas []quota.Quota, user, client string, used Used, pause time.Duration) string {
	if len(quotas) != len(m.quotas) || len(quotas) > 0 && &quotas[0] != &m.quotas[0] {
		m.quotas = quotas
		m.changes++
	}
	if len(quotas) == 0 {
		if pause != 0 {
			return fmt.Sprintf("client %q of user %q has to pause for %v, but there are no quotas", client, user, pause)
		}
		return ""
	}
	windows := now.Truncate(time.Second) - averaged
	m.uses = slices.DeleteFunc(m.uses, func(u use) bool { return u.at < windows })
	m.uses = append(m.uses, use{now, m.changes, user, client, used})
	least, most := time.Duration(0), time.Duration(0)
	for k := range quota.Kinds {
		q := m.applies(k, user, client)
		if _, counts := used[k]; !counts || q == nil {
			continue
		}
		certain, earlier := int64(0), int64(0)
		for _, u := range m.uses {
			other := u.changes == m.changes && m.applies(k, u.user, u.client) != q
			if other || q.PerUser && u.user != user || q.PerClient && u.client != client {
				continue // the two clients do not share this quota
			}
			if u.changes == m.changes {
				certain += u.Used[k]
			} else {
				earlier += u.Used[k]
			}
		}
		possible := certain
		if m.Excuses.Excuses(OracleQuotas, quotasChanged, earlier > 0) {
			possible += earlier
		}
		if m.Excuses.Excuses(OracleQuotas, recordsWithheld, k == quota.FetchedBytes && used[k] == 0) {
			possible += q.Limits[k] / 1000 * int64(averaged/time.Second)
		}
		least, most = max(least, mustPause(k, certain, q.Limits[k], now-windows)), max(most, mustPause(k, possible, q.Limits[k], now-windows))
	}
	if off := max(least-pause, pause-most); off > 0 && !m.Excuses.Allows(OracleQuotas, pauseRounded, int64(off), 0) {
		return fmt.Sprintf("client %q of user %q has to pause for %v, but its quotas demand %v to %v", client, user, pause, least, most)
	}
	return ""
}

// mustPause returns how long a client has to pause that has used an amount in the given time. The limit is in
// thousandths: of a byte per second, or of a percent of the time.
func mustPause(k quota.Kind, amount, limit int64, in time.Duration) time.Duration {
	if k == quota.RequestTime {
		return min(max(time.Duration(amount*100/limit*1000)-in, 0), time.Second) // as in Kafka, never longer
	}
	amount = min(amount, math.MaxInt64/int64(time.Second))
	return min(max(time.Duration(amount*int64(time.Second)/limit*1000)-in, 0), 10*time.Minute)
}

// applies returns the quota that limits a client, or nil. Kafka uses the first one in this order that exists.
func (m *Meter) applies(k quota.Kind, user, client string) *quota.Quota {
	for _, e := range []quota.Entity{
		{PerUser: true, PerClient: true, User: user, Client: client},
		{PerUser: true, PerClient: true, User: user},
		{PerUser: true, User: user},
		{PerUser: true, PerClient: true, Client: client},
		{PerUser: true, PerClient: true},
		{PerUser: true},
		{PerClient: true, Client: client},
		{PerClient: true},
	} {
		if i := slices.IndexFunc(m.quotas, func(q quota.Quota) bool { return q.Entity == e && q.Limits[k] > 0 }); i >= 0 {
			return &m.quotas[i]
		}
	}
	return nil
}
