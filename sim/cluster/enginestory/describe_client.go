package enginestory

import (
	"fmt"
	"sort"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/runs"
)

func requestText(a *runs.Attempt) (text string) {
	to := ""
	if a.Node != 0 {
		to = fmt.Sprintf(" node %d", a.Node)
	}
	where := fmt.Sprintf(" %s/%d", a.Topic, a.Partition)
	if a.AnsweredNs == 0 {
		defer func() { text += " and gets no answer" }()
	}
	switch a.Kind {
	case checker.Produce:
		text := "sends" + to + " a batch"
		if value := firstValue(a.Batch); value != "" {
			text = fmt.Sprintf("sends%s the record %q", to, clip(value))
		}
		h, err := record.ParseHeader(a.Batch)
		if err == nil && h.Count > 1 {
			text = fmt.Sprintf("sends%s a batch of %d records, the first is %q", to, h.Count, clip(firstValue(a.Batch)))
		}
		if err == nil && h.ProducerID >= 0 {
			text += fmt.Sprintf(" (producer %d, epoch %d, sequence %d)", h.ProducerID, h.ProducerEpoch, h.BaseSequence)
		}
		return text
	case checker.Fetch:
		if to != "" {
			to = " at" + to
		}
		return fmt.Sprintf("reads%s from offset %d%s%s", where, a.Offset, to, linearizable(a))
	case checker.ListOffsets:
		return fmt.Sprintf("asks%s where%s ends", to, where)
	case checker.DeleteRecords:
		return fmt.Sprintf("asks%s to delete the records of%s below offset %d", to, where, a.Offset)
	default:
		if a.Request != "" {
			return fmt.Sprintf("%s (request to%s)", a.Request, to)
		}
		return fmt.Sprintf("sends%s a request", to)
	}
}

func linearizable(a *runs.Attempt) string {
	if a.Linearizable {
		return ", linearizably"
	}
	return ""
}

// doubts explains why a successful answer may be wrong: another node leads in a later term. If
// there is no such node, it returns "". For a read, the text adds a remark if the answering node
// has received no message from another node since the request.
func (t *teller) doubts(a *runs.Attempt) string {
	if a.Error != "" || a.Code != 0 || a.Kind == 0 {
		return ""
	}
	group := t.s.groupOf(a.Topic, a.Partition)
	r, text := t.st.Of(group, a.Node), ""
	for _, other := range t.st.All() {
		if other.Group == group && other.Role == checker.Leader && other.Up && other.Term > r.Term {
			text = fmt.Sprintf("; node %d is a %v in term %d although node %d leads in term %d", a.Node, r.Role, r.Term, other.Node, other.Term)
		}
	}
	if text != "" && a.Kind != checker.Produce && !t.s.heard(a.Node, a.SentNs, a.AnsweredNs) {
		text += ", and has heard from no other node since it was asked"
	}
	return text
}

func answerText(a *runs.Attempt) string {
	text := answerOf(a)
	if a.Tries > 1 {
		text += fmt.Sprintf(" (after %d attempts)", a.Tries)
	}
	return text
}

func answerOf(a *runs.Attempt) string {
	if a.Error != "" && a.Node == 0 {
		return "gets no answer: " + a.Error
	}
	if a.Error != "" {
		return fmt.Sprintf("gets no answer from node %d: %s", a.Node, a.Error)
	}
	if a.Code != 0 {
		return fmt.Sprintf("is refused by node %d: %s", a.Node, a.Answered)
	}
	switch a.Kind {
	case checker.Produce:
		return fmt.Sprintf("is told by node %d: stored at offset %d", a.Node, a.Answer)
	case checker.ListOffsets:
		return fmt.Sprintf("is told by node %d: the log ends at offset %d", a.Node, a.Answer)
	case checker.Fetch:
		return fmt.Sprintf("gets records from node %d, high watermark %d", a.Node, a.Answer)
	case checker.DeleteRecords:
		return fmt.Sprintf("is told by node %d: the log starts at offset %d", a.Node, a.Answer)
	default:
		if a.Answered != "" {
			return fmt.Sprintf("gets an answer from node %d: %s", a.Node, a.Answered)
		}
		return fmt.Sprintf("gets an answer from node %d", a.Node)
	}
}

// firstValue returns the value of the first record of a batch, or "". A tombstone has no value, but
// simulated clients put a unique text into its header. In this case, firstValue returns that text.
func firstValue(batch []byte) string {
	for r, err := range record.Records(batch) {
		if err != nil {
			break
		}
		if r.Value == nil && len(r.Headers) > 0 {
			return string(r.Headers[0].Value)
		}
		return string(r.Value)
	}
	return ""
}

// heard reports whether a node received a message from another node between the two given times.
func (s nodeStory) heard(node uint64, fromNs, toNs int64) bool {
	first := sort.Search(len(s.Messages), func(i int) bool { return s.Messages[i].SentNs >= fromNs-heardBefore })
	for i := first; i < len(s.Messages) && s.Messages[i].SentNs <= toNs; i++ {
		m := &s.Messages[i]
		if m.To == netmodel.Addr(node) && m.From < netmodel.ClientBase && m.ArriveNs >= fromNs && m.ArriveNs <= toNs {
			return true
		}
	}
	return false
}

// heardBefore is the longest time that a message is assumed to be under way.
const heardBefore = int64(5 * time.Second)
