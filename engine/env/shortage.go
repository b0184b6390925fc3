package env

// Shortage is a resource that the operating system has run out of. It becomes available again when
// another process releases it. A shortage does no damage: an operation that failed because of it
// can be repeated later, except for a Sync.
type Shortage uint8

// The shortages.
const (
	NoShortage Shortage = iota
	// ShortOfMeans means that the system has no file descriptor or no memory for a call. The disk
	// repeats the operation until it succeeds, so it only seems slow to the engine.
	ShortOfMeans
	// ShortOfRoom means that the disk has no block or no inode left, or that a quota is used up. The
	// operation fails with ErrNoSpace, because only the engine can make room.
	ShortOfRoom
)
