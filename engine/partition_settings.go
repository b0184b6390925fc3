package engine

import (
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// agreement shows which changes of the log's settings this node has proposed as the leader.
type agreement struct {
	proposing bool   // the settings of the topic were proposed, and are not applied yet
	retrying  bool   // a timer will propose them again
	term      uint64 // the term in which raiseBatchLimit has proposed a new batch limit
}

// raiseBatchLimit makes all replicas of a log in a static cluster accept the same batches. In the
// first release of this program, each node wrote its own batch limit into its copy of the log when
// it formatted the copy. A replica with a smaller limit would leave out batches that the other
// replicas store. So before the leader proposes a batch, it proposes a command that raises the
// limit on all replicas. The new limit is so high that from then on only the limits in the nodes'
// configurations matter. A log therefore needs this command only once.
func (p *partition) raiseBatchLimit(bytes int) {
	log, ok := p.machine.(*wal.Log)
	if !ok || p.node.managed != nil {
		return
	}
	wants, term := log.Settings(), p.replica.Term()
	alone := len(p.replica.Membership().Members) == 1 && int64(bytes) <= wants.MaxBatchBytes
	if wants.MaxBatchBytes == mostBatchBytes || alone || p.agreement.term == term {
		return
	}
	wants.MaxBatchBytes = mostBatchBytes
	p.agreement.term = term
	command := wal.AppendSettingsCommand(replica.AppendCommand(nil), wants)
	p.replica.ProposeSmall(command, p.node.cfg.ProduceTimeout, func(o replica.Outcome) {
		if o.Err != nil && p.agreement.term == term {
			p.agreement.term = 0
		}
	})
}

// settings returns s with the present settings of the topic filled in.
func (p *partition) settings(s wal.Settings) wal.Settings {
	get := func(k metadata.Key) int64 {
		v, _ := p.configs.Get(k)
		return max(v, 0) // metadata.Forever is negative, but a log uses 0 for it
	}
	s.SegmentBytes, s.MaxBatchBytes = get(metadata.SegmentBytes), get(metadata.MaxMessageBytes)
	if p.configs.Compaction().Delete {
		s.RetentionBytes, s.RetentionMs = get(metadata.RetentionBytes), get(metadata.RetentionMs)
	} else {
		s.RetentionBytes, s.RetentionMs = 0, 0
	}
	return s
}
