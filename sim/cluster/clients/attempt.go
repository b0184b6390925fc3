package clients

import (
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// requests stores in the Attempt what a client has requested of a log.
func requests(a *runs.Attempt, kind checker.OpKind, topic string, partition int32, offset int64) {
	if a != nil {
		a.Kind, a.Topic, a.Partition, a.Offset = kind, topic, partition, offset
	}
}

// receives stores in the Attempt what a node has answered about a log.
func receives(a *runs.Attempt, code engine.Code, offset int64) {
	if a != nil {
		a.Code, a.Answer, a.Answered = int(code), offset, code.String()
	}
}
