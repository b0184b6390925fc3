package metadata

import (
	"fmt"

	"github.com/lockstep-log/lockstep/engine/varints"
)

// commandVersion is the version of the encoding of all commands.
const commandVersion = 1

// kind is the second byte of a command.
type kind byte

// These numbers are part of the encoding of commands, so they must not change.
const (
	kindRegisterNode      kind = 1
	kindRemoveNode        kind = 2
	kindDrainNode         kind = 3
	kindUndrainNode       kind = 4
	kindCreateTopic       kind = 5
	kindDeleteTopic       kind = 6
	kindReportDropped     kind = 7
	kindAlterTopic        kind = 8
	kindAddPartitions     kind = 9
	kindReassign          kind = 10
	kindCancelReassign    kind = 11
	kindSettled           kind = 12
	kindAllocateProducers kind = 13

	// A CreateTopic or AlterTopic command has one of these kinds if it contains something that was
	// added after the first release, such as a new setting. A node that still runs the first
	// release does not know these kinds, so it stops when it has to apply such a command. With the
	// old kinds, it would reject the command and go on, while newer nodes apply it. Their states
	// would then differ.

	kindCreateTopicLater kind = 14
	kindAlterTopicLater  kind = 15

	kindAlterUser   kind = 16
	kindCreateRules kind = 17
	kindDeleteRules kind = 18
	kindAlterQuota  kind = 19

	// These kinds have the fields of kindCreateTopicLater and kindAlterTopicLater, and the texts of
	// settings as they were given.

	kindCreateTopicGiven kind = 20
	kindAlterTopicGiven  kind = 21

	kindEnableTransactions kind = 22

	// These kinds have the fields of kinds 9 to 11, and follow other rules (revised.go).

	kindAddPartitionsRevised  kind = 23
	kindReassignRevised       kind = 24
	kindCancelReassignRevised kind = 25

	kindPlaceAlone   kind = 26
	kindSkipIDs      kind = 27
	kindReportHolder kind = 28
)

// Command is a change of the state. Only types of this package implement it.
type Command interface {
	kind() kind
	// body appends the encoded fields of the command.
	body(dst []byte) []byte
	// apply changes t, or returns the reason why the command is rejected.
	apply(t *transaction) (Answer, *Error)
}

// bodies has, for each kind of command, the function that decodes its fields.
var bodies = [...]func(r *reader) Command{
	kindRegisterNode:       readRegisterNode,
	kindRemoveNode:         readRemoveNode,
	kindDrainNode:          readDrainNode,
	kindUndrainNode:        readUndrainNode,
	kindCreateTopic:        readCreateTopic,
	kindDeleteTopic:        readDeleteTopic,
	kindReportDropped:      readReportDropped,
	kindAlterTopic:         readAlterTopic,
	kindAddPartitions:      readAddPartitions,
	kindReassign:           readReassign,
	kindCancelReassign:     readCancelReassign,
	kindSettled:            readSettled,
	kindAllocateProducers:  readAllocateProducers,
	kindCreateTopicLater:   readCreateTopic,
	kindAlterTopicLater:    readAlterTopic,
	kindAlterUser:          readAlterUser,
	kindCreateRules:        readCreateRules,
	kindDeleteRules:        readDeleteRules,
	kindAlterQuota:         readAlterQuota,
	kindCreateTopicGiven:   readCreateTopicGiven,
	kindAlterTopicGiven:    readAlterTopicGiven,
	kindEnableTransactions: func(*reader) Command { return EnableTransactions{} },
	kindPlaceAlone:         readPlaceAlone,
	kindSkipIDs:            readSkipIDs,
	kindReportHolder:       readReportHolder,

	kindAddPartitionsRevised:  revised(readAddPartitions),
	kindReassignRevised:       revised(readReassign),
	kindCancelReassignRevised: revised(readCancelReassign),
}

// AppendCommand encodes a command. The bytes are the data of a log entry.
func AppendCommand(dst []byte, c Command) []byte {
	return c.body(append(dst, commandVersion, byte(c.kind())))
}

// DecodeCommand reads what AppendCommand wrote. It returns ErrVersion if this program is too
// old for the command, and ErrMalformed if the bytes are damaged.
func DecodeCommand(b []byte) (Command, error) {
	switch {
	case len(b) < 2:
		return nil, fmt.Errorf("%w: a command of %d bytes", ErrMalformed, len(b))
	case b[0] != commandVersion:
		return nil, fmt.Errorf("%w: a command of version %d", ErrVersion, b[0])
	case int(b[1]) >= len(bodies) || bodies[b[1]] == nil:
		return nil, fmt.Errorf("%w: a command of kind %d", ErrVersion, b[1])
	}
	r := &reader{varints.Reader{B: b[2:]}}
	c := bodies[b[1]](r)
	if err := r.end("a command"); err != nil {
		return nil, err
	}
	if c.kind() != kind(b[1]) {
		return nil, fmt.Errorf("%w: the settings of a command do not fit its kind, %d", ErrMalformed, b[1])
	}
	return c, nil
}
