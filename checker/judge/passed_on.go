package judge

import (
	"encoding/binary"
	"fmt"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// oraclePassedOn is the oracle for Node.Execute and Node.ReadIndex. Programs with a state machine of their own call
// these methods on any node, which passes the request to the leader.
var oraclePassedOn = runs.Declare(passesRequests, checker.Oracle{
	Name: "passed-on", About: "a command that any node takes is executed at most once, as its answer says, and a read index covers all that was committed before",
	Meaning: "A program's command was executed twice, or although it was refused, or a program could read an outdated state.",
})

var passesRequests = runs.Subject{Runs: "runs that send commands to any node", In: func(s *schedule.Schedule) bool {
	return s.Workload.CommandsPerMinute > 0
}}

// foreignCommand is the first byte of the commands in this file. Logs ignore such commands. The number of the command
// follows, in 8 bytes.
const foreignCommand = 0xc0

// passedCommand is what became of a command.
type passedCommand struct {
	index   uint64      // where it is in the log; 0 if no replica has applied it
	refusal engine.Code // the error in its answer, if that says that the command will never be executed
}

// Passed is the state of the oracle passed-on.
type Passed struct {
	*Judge
	commands []passedCommand // by their numbers
}

// NewCommand returns a command that nobody has sent yet. More bytes may be appended to it.
func (c *Passed) NewCommand() []byte {
	c.commands = append(c.commands, passedCommand{})
	return binary.LittleEndian.AppendUint64([]byte{foreignCommand}, uint64(len(c.commands)-1))
}

// Answered is called when a node answers a command or, if the command is nil, a request for a read index. The log was
// committed up to the given index before the request.
func (c *Passed) Answered(g *view.Group, node env.NodeID, command []byte, committed uint64, r *engine.ProposeResponse) {
	promises := r.Err == engine.None || command != nil && !r.Unknown
	// After a takeover, the model does not follow commands. Indexes still grow, except on the nodes that were given up.
	if promises && !c.found.Excuses(oraclePassedOn, continuedAlone, c.TakenNs != 0 && (command != nil || c.Hosts[node-1].GivenUp)) {
		c.ruleLog(oraclePassedOn, g, node, "a request that was passed on", c.wrongAnswer(command, committed, r))
	}
}

// wrongAnswer returns what is wrong with the answer to a command, or "". If the command is nil, the answer has a read
// index, and the log was committed up to the given index before the request.
func (c *Passed) wrongAnswer(command []byte, committed uint64, r *engine.ProposeResponse) string {
	if command == nil {
		if r.Index < committed {
			return fmt.Sprintf("the read index is %d, although entry %d was committed before", r.Index, committed)
		}
		return ""
	}
	one := &c.commands[binary.LittleEndian.Uint64(command[1:])]
	switch {
	case r.Err == engine.None && (r.Index != one.index || r.Index == 0):
		return fmt.Sprintf("the answer has index %d, but the log has the command at index %d", r.Index, one.index)
	case r.Err == engine.None:
		return ""
	case one.index != 0:
		return fmt.Sprintf("the command is refused with %v, but it was executed at index %d", r.Err, one.index)
	}
	one.refusal = r.Err
	return ""
}

// executed is called when a command is applied for the first time. It judges those of NewCommand.
func (c *Passed) executed(p *view.Process, g *view.Group, index uint64, command []byte) {
	if len(c.commands) == 0 || len(command) == 0 || command[0] != foreignCommand {
		return
	}
	one, wrong := &c.commands[binary.LittleEndian.Uint64(command[1:])], ""
	switch {
	case one.index != 0:
		wrong = fmt.Sprintf("its command was executed at index %d already", one.index)
	case one.refusal != engine.None:
		wrong = fmt.Sprintf("its command was refused with %v", one.refusal)
	}
	one.index = index
	c.ruleLog(oraclePassedOn, g, p.Host.ID, fmt.Sprintf("entry %d", index), wrong)
}
