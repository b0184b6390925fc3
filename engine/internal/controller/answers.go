package controller

import "github.com/lockstep-log/lockstep/engine/wire"

// answers has the controller's newest final answers to the commands of other nodes. A copy of a command may still be on
// its way when the node gets the answer, because the node has repeated it or the network has. If the controller
// executed that copy, it could undo a later command: an access rule that was created and deleted would be back.
//
// Known gap: a late copy is executed if it reaches a controller that has not given the answer, or has restarted or
// forgotten the answer since.
type answers struct {
	byID  map[uint64]*wire.Answer
	order []uint64 // the ids, the oldest first
	bytes int
}

const (
	// answersBytes limits the memory for answers, which is enough for several thousand of them.
	answersBytes = 1 << 20
	// answerBytes is about how much memory an answer needs in addition to its data.
	answerBytes = 200
)

// Answered returns the final answer that a command has got, or nil.
func (c *Controller) Answered(id uint64) *wire.Answer { return c.answers.byID[id] }

// Remember keeps a final answer, unless its command has one already, and forgets the oldest ones.
func (c *Controller) Remember(answer *wire.Answer) {
	a := &c.answers
	if a.byID == nil {
		a.byID = map[uint64]*wire.Answer{}
	}
	if a.byID[answer.ID] != nil {
		return
	}
	a.byID[answer.ID] = answer
	a.order = append(a.order, answer.ID)
	a.bytes += answerBytes + len(answer.Data)
	for a.bytes > answersBytes && len(a.order) > 1 {
		a.bytes -= answerBytes + len(a.byID[a.order[0]].Data)
		delete(a.byID, a.order[0])
		a.order = a.order[1:]
	}
}
