package lockstep

// State is what a type needs to be replicated: C is the type of its commands, and R of their results.
// Usually, the method belongs to a pointer, such as *Bank. The fields of the type, of C and of R are stored
// and sent as they are, including those that are not exported. Start refuses what cannot be stored, such as
// functions and interfaces.
//
// A state that a node has saved and read behaves as before: shared maps and slices, pointers to fields, cycles
// and time zones are kept. If something is not, such as a pointer to a global variable, the node logs a warning
// that names the field. States, commands and results may contain messages of Protocol Buffers.
// docs/replicate/values.md has the details. Tags change how a field is stored:
//
//	Title string       `lockstep:"Name"`   // renamed: it is still stored as Name
//	_     []int        `lockstep:"Scores"` // removed: older values of Scores are dropped
//	log   *slog.Logger `lockstep:"-"`      // left out: it may have any type
//
// Each of these methods replaces a default:
//
//   - MarshalBinary() ([]byte, error) and UnmarshalBinary([]byte) error choose another encoding. Equal states
//     must have equal bytes. UnmarshalBinary is called on a new first state.
//   - Snapshot() S returns a copy that later commands do not change. From time to time, a node saves the state,
//     and its commands wait meanwhile. With this method, they wait only for Snapshot, and the copy is saved.
//   - Upgrade(version int) is called when new rules begin to apply: see Config.Version.
//   - Fingerprint() uint64 returns a checksum of the state, by which its copies are compared, live and in the
//     simulator. The default is one of the encoded state. If the method changes, increase Config.Version.
type State[C, R any] interface {
	// Apply carries out a command. If it returns an error, it should leave the state unchanged.
	Apply(command C) (R, error)
}
