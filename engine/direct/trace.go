package direct

import "github.com/lockstep-log/lockstep/engine/env"

// traceWritten traces the file and the position of a batch that was just appended. The bytes may
// still be in memory.
func (l *Log) traceWritten(base int64, batch []byte) {
	file, size := l.wal.Tip()
	bytes := int64(len(batch))
	e := env.Event{Kind: env.EventWritten, File: file, Offset: size - bytes, Length: bytes, Data: batch}
	e.SetOffsets(base, l.wal.EndOffset())
	l.cfg.Trace(e)
}

func (l *Log) traceAcked(w *waiter) {
	records := w.end - w.base
	if w.repeated {
		records = 0 // the producer sent this batch before, and its records were counted then
	}
	e := env.Event{Kind: env.EventProduceAcked, Offset: w.base}
	e.SetEndOffset(w.end)
	e.SetRecords(records)
	e.SetMinISR(1)
	l.cfg.Trace(e)
}
