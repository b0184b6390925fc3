package native

// This file describes the memory that the simulator shares with a program. It is also compiled into the program's
// package runtime, so it imports nothing and all its names have a prefix. Only one side runs at a time.

// The descriptors that a program really has.
const (
	simMemoryFD   = 3 // the shared memory
	simMappingsFD = 4 // the content of mapped files
	simWakeFD     = 5 // a byte from here begins a turn
	simDoneFD     = 6 // a byte to here ends it
)

const (
	simDescriptors = 8192
	simNumbers     = 512 // system calls have lower numbers
	simBufferBytes = 64 << 10
	simCallBytes   = 16 << 20  // the most that one argument of a call passes; a longer write takes several calls
	simBoxBytes    = 512 << 20 // only the part that is used takes memory
	simReportBytes = 64 << 20
	simSlowPlaces  = 4096
	simHangSeconds = 10
	simMemoryBytes = 4 << 30
)

// simMemory is the shared memory.
type simMemory struct {
	command uint64 // what the program does in its next turn
	subject uint64 // the goroutine for simShowStack

	now     int64 // the monotonic clock
	wall    int64 // how far the wall clock is ahead of it
	horizon int64 // nothing comes from outside before this time
	next    int64 // when the program wants its next turn; 0 if it has no timer

	hangs, overflows uint64 // 1 if the program has ended for this reason

	outboxBytes, inboxBytes, reportBytes uint64

	seed uint64
	slow simSlow

	filterLength uint64
	filter       [128]uint64           // for seccomp
	inputs       [simNumbers][6]uint16 // what each argument of each call points to
	constants    [simNumbers]int32     // the result of a call plus 1, if it is always the same
	ignored      [simNumbers]bool      // the next such call is to be reported

	streams [simDescriptors]simStream
	buffers [simDescriptors][simBufferBytes]byte
	outbox  [simBoxBytes]byte // simRecords from the program
	inbox   [simBoxBytes]byte // simRecords to the program
	report  [simReportBytes]byte
}

// simSlow says which places at locks and channels are slow.
type simSlow struct {
	longest int64 // the longest delay; 0 if no place is slow
	version uint64
	salt    uint64
	ppm     uint64
	count   uint64
	places  [simSlowPlaces]uint64 // hashes of names
}

// simStream lets a program read and write a descriptor without waiting for the simulator.
type simStream struct {
	from, to uint32 // the unread part of its buffer
	room     uint32 // how much may be written
	pollable bool
	again    bool // reading fails with EAGAIN when the buffer is empty
}

// The commands.
const (
	simRun = iota
	simShowStack
	simShowStacks
	simShowCounters
)

// simRecord is followed by its data, and by padding to a multiple of eight bytes.
type simRecord struct {
	kind      uint32
	number    uint32
	goroutine uint64
	callers   uint64 // a hash of the return addresses of a call that waits
	args      [6]uint64
	bytes     [6]uint32 // length of the data of each argument
}

// The kinds of records. The first six come from the program, and the others go to it.
const (
	simCalls   = iota // the goroutine waits for the result; without a goroutine, it has got one already
	simPrints         // the runtime has printed the data
	simEscapes        // the function named by the data has made the call directly, in assembly
	simIgnores        // the call `number` has got a constant result, and has had no effect
	simDelays         // the place named by the data has delayed a goroutine for the first time
	simCallers        // the data has a line "file:line" for each of the callers whose hash is args[0]

	simReturns // the goroutine continues with the result args[0]
	simPuts    // the data goes to the address args[0]
	simReadies // the descriptor `number` is ready in the mode args[0]
	simSignals // the signal `number` arrives
	simMaps    // the program really makes the call, which changes its memory
)

// What an argument may point to. Lower values are a fixed number of bytes.
const (
	simString  = 0xff00 + iota
	simBytes   // as many as the next argument says
	simVectors // as many iovecs as the next argument says
	simContent // the bytes in these iovecs
	simHeader  // a msghdr; the next three pieces of data are its name, its iovecs and nothing
	simMessage // the same, but the last piece has the bytes in the iovecs
)

// simHash continues an FNV-1a hash, which begins with simHashBegin.
func simHash(hash uint64, text []byte) uint64 {
	for _, c := range text {
		hash = (hash ^ uint64(c)) * 0x100000001b3
	}
	return hash
}

const simHashBegin = 0xcbf29ce484222325
