package replicated

import (
	"encoding/binary"
	"errors"

	"github.com/lockstep-log/lockstep/internal/stable"
)

// ErrIDReused is lockstep.ErrIDReused.
var ErrIDReused = errors.New("lockstep: the id was used for another command")

// Two commands with one id are the same if their bytes are, or else their contents. The bytes of equal commands differ
// if one has an empty map and the other nil, or if a part encodes itself with encoding/gob. The proposer sums up the
// content and puts the sum into the entry, so that all copies keep the same one whatever their programs are.

// Content returns a checksum of what a command says, which is never 0. The entry is that of the command. The error is
// that of CheckOwn.
func (k *Kind[S, C, R]) Content(entry []byte, c C) (uint64, error) {
	if !k.commands.CallsUser() {
		b, _ := k.contents.Append(make([]byte, 0, len(entry)), &c) // it has been encoded before
		return max(stable.Sum(b), 1), nil
	}
	decoded := new(C)
	if err := k.decodeEntry(entry, decoded); err != nil {
		return 0, err
	}
	return max(stable.SumFields(decoded), 1), nil
}

// timedOnto is like onto, for the rules that keep ids for a time.
func (st stamp) timedOnto(entry []byte, content uint64) []byte {
	timed := append(make([]byte, 0, len(entry)+9+binary.MaxVarintLen64), timedCommand)
	return append(st.appendTo(binary.LittleEndian.AppendUint64(timed, content)), entry[1:]...)
}

// isOther reports whether a command is known not to be the one for which an id was used.
func (k *Kind[S, C, R]) isOther(u *used, command []byte, content uint64) bool {
	switch {
	case u.command == 0 || u.command == stable.Sum(command):
		return false
	case u.content == 0: // the id is from before the switch
		return !k.commands.CallsUser()
	}
	return u.content != content
}

// reportReuse tells a live node that a command was dropped, because another one had its id.
func (k *Kind[S, C, R]) reportReuse(id []byte) {
	if k.Live != nil && k.Live.Reused != nil {
		k.Live.Reused(string(id))
	}
}
