package runs

import (
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
)

// Attempt is one request of a client to a node, and its answer. An operation of a client can take
// several attempts. The fields from Kind to Batch are only set for requests to a log.
type Attempt struct {
	Client     int
	Node       uint64
	SentNs     int64
	AnsweredNs int64 // 0 if there was neither an answer nor an error

	Kind         checker.OpKind
	Topic        string
	Partition    int32
	Offset       int64 // offset that the client requested
	Linearizable bool
	Batch        []byte // the batch in a produce request; it must not be changed

	Request  string // the request in words, if it is not about a log; otherwise empty
	Error    string // why there was no answer, such as a refused connection
	Code     int    // error code of the answer
	Answer   int64  // offset in the answer: the offset of the first record, or the end of the log
	Answered string // the answer in words, empty if there was none
	Done     bool   // a command of a user's program was carried out and not refused

	// Tries is only set if a run is described from a recorded history, which does not list the
	// attempts of an operation. One Attempt then stands for all of them, and Tries is their number.
	Tries int
}

// Ends is called when the client has got the answer or an error. It records the time and the error.
func (a *Attempt) Ends(now sim.Time, err error) {
	if a == nil {
		return
	}
	a.AnsweredNs = now
	if err != nil {
		a.Error = err.Error()
	}
}

// Answers stores the answer to a request that is not about a log. The parameter `in` is the
// cluster of the run, which knows the time.
func (a *Attempt) Answers(in interface{ Scheduler() *sim.Scheduler }, text string, done bool) {
	if a != nil {
		a.Answered = text
		a.AnsweredNs = in.Scheduler().Now()
		a.Done = done
	}
}
