package kafka

import (
	"log/slog"
	"time"

	"github.com/lockstep-log/lockstep/engine/kafka"
)

const (
	// coordinatorPatience is how long clients may look for coordinators in vain before the log says so. An election,
	// or the creation of the groups' topic, takes less.
	coordinatorPatience = 5 * time.Second
	// coordinatorPeriod is the least time between two warnings.
	coordinatorPeriod = time.Minute
)

// missingCoordinators logs why clients find no coordinator. It must only be used on the event loop.
type missingCoordinators struct {
	log *slog.Logger
	now func() time.Duration
	// forgetAt is when the failures so far stop counting, unless another one follows.
	forgetAt time.Duration
	warnAt   time.Duration // the next failure from this time on is logged
}

func (l *missingCoordinators) add(m kafka.MissingCoordinator) {
	now := l.now()
	if now >= l.forgetAt {
		l.warnAt = now + coordinatorPatience
	}
	l.forgetAt = now + coordinatorPeriod
	if now < l.warnAt {
		return
	}
	l.warnAt = now + coordinatorPeriod
	kind := "group"
	if m.Transactional {
		kind = "transactionalID"
	}
	l.log.Warn("a Kafka client finds no coordinator",
		kind, shortened(m.Key), "reason", m.Reason, "client", m.Host, "clientID", shortened(m.Client))
}
