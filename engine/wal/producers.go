package wal

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/record"
)

// witnessed says when things have happened to the producers on this replica, by its monotonic clock. It is not
// replicated, and begins again when a checkpoint is loaded.
type witnessed struct {
	loaded time.Duration           // the checkpoint was loaded
	told   time.Duration           // the log last got the leader's time, or `loaded`
	began  map[int64]time.Duration // by producer, the open transactions that have begun since `loaded`
}

const (
	// tellShare limits how often a log gets the time for its producers: this often within
	// Settings.ProducerExpiryMs. A producer is dated by one command and forgotten by a later one, so it stays
	// for at least this share of the time, whatever the wall clocks do, unless a long transaction needs a date
	// in between.
	tellShare = 24
	// dateAfter is how long a transaction is open before it needs a date. With that, its age survives restarts.
	dateAfter = 10 * time.Second
)

// AppendTimeCommand appends to dst a command that gives the log the leader's time, by which producers expire.
func AppendTimeCommand(dst []byte, now producer.Time) []byte {
	return now.AppendTo(append(dst, kindTime))
}

// executeTime executes a time command. p lacks the first byte, the kind.
func (l *Log) executeTime(p []byte) error {
	now, ok := producer.ParseTime(p)
	if !ok {
		return fmt.Errorf("%w: kind %d with the time %x", ErrUnknownCommand, kindTime, p)
	}
	l.tell(now)
	return nil
}

// Tell gives a log without a journal the time. The change becomes durable with the next checkpoint.
func (l *Log) Tell(now producer.Time) {
	if !l.opened || !l.cfg.Alone {
		panic("wal: Tell before Open, or to a log with a journal")
	}
	l.tell(now)
}

func (l *Log) tell(now producer.Time) {
	l.producers.Tell(now)
	l.witnessed.told = l.env.Clock.Monotonic()
	l.configure(l.state.settings)
}

// configure changes the settings. A log that has been told the time has a higher default for its producers.
func (l *Log) configure(s Settings) {
	if s.MaxProducers == 0 && l.producers.Told() > 0 {
		s.MaxProducers = producer.MostProducers
	}
	l.state.settings = s
	l.producers.SetSettings(s.producers())
}

// ProducerStats describes the producer table of a log.
type ProducerStats struct {
	Count, Limit int64
	// Displaced is how many producers were forgotten because the table was full, since this replica loaded a
	// checkpoint.
	Displaced uint64
	// Told is how often the log has got the leader's time. While it is 0, producers expire by the timestamps of
	// the records.
	Told uint64
}

// ProducerStats returns zeros until the log is open.
func (l *Log) ProducerStats() ProducerStats {
	if l.producers == nil {
		return ProducerStats{}
	}
	t := l.producers
	return ProducerStats{Count: int64(t.Len()), Limit: t.Settings().MaxProducers, Displaced: t.Displaced(), Told: t.Told()}
}

// TimeDue reports whether the leader should give the log the time now. The log must be open.
func (l *Log) TimeDue(now producer.Time) bool {
	if now.LatestMs == 0 {
		return false
	}
	for _, t := range l.producers.Transactions() {
		if l.producers.OpenSinceMs(t.ProducerID) == 0 && l.openFor(t.ProducerID) >= dateAfter {
			return true
		}
	}
	since := l.env.Clock.Monotonic() - l.witnessed.told
	return since.Milliseconds() >= l.state.settings.ProducerExpiryMs/tellShare && l.producers.AwaitsTime(now)
}

// OldestTransaction returns the transaction that holds the last stable offset back, and how long it has been
// open at least. nowMs is the earliest possible time of day, or 0 if it is not known.
func (l *Log) OldestTransaction(nowMs int64) (_ producer.Transaction, age time.Duration, open bool) {
	all := l.Transactions()
	if len(all) == 0 {
		return producer.Transaction{}, 0, false
	}
	id := all[0].ProducerID
	age = l.openFor(id)
	if sinceMs := l.producers.OpenSinceMs(id); sinceMs != 0 {
		age = max(age, time.Duration(max(nowMs-sinceMs, 0))*time.Millisecond)
	}
	return all[0], age, true
}

// openFor returns how long this replica has known the open transaction of a producer.
func (l *Log) openFor(producerID int64) time.Duration {
	return l.env.Clock.Monotonic() - max(l.witnessed.began[producerID], l.witnessed.loaded)
}

// witness is called when a command may have begun or ended a transaction of the producer. `was` says whether
// it had an open one before.
func (l *Log) witness(producerID int64, was bool) {
	w := &l.witnessed
	switch _, is := l.producers.Transaction(producerID); {
	case !is:
		delete(w.began, producerID)
	case !was:
		w.began[producerID] = l.env.Clock.Monotonic()
	}
}

// readmit makes the table accept a batch that Salvage has found. The log has accepted the batch before the
// crash. If the table objects now, the producer had expired after the checkpoint.
func (l *Log) readmit(batch []byte) {
	h, err := record.ParseHeader(batch)
	if err != nil || l.producers.Told() == 0 {
		return
	}
	if decision, err := l.producers.Check(producerBatch(&h)); err != nil || decision.Duplicate {
		l.producers.Forget(h.ProducerID)
	}
}
