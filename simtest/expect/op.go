package expect

// Op is an operation that has begun. Begin it before the request is sent, and end it once, after the answer has
// arrived. One that is never ended counts as Unknown. At the end of the run, the operations of all programs must be
// linearizable: each has taken effect at one moment between its beginning and its end.
//
// Put, Get and Swap work on a map, in which each key is a register. Append and Read work on logs.
type Op struct {
	link *link
	id   string
}

// Put begins to set a key. The value "" stands for a missing key, so it records a deletion.
func Put(key, value string) Op { return begin("put", key, value) }

// Get begins to read a key. Pass the value to OK, or "" if the key is missing.
func Get(key string) Op { return begin("get", key) }

// Swap begins to set a key if it has the value old. If it has another one, the operation has Failed.
func Swap(key, old, value string) Op { return begin("swap", key, old, value) }

// Append begins to add a value to the end of a log.
func Append(log, value string) Op { return begin("append", log, value) }

// Read begins to read a log, from its beginning to its end. Pass all values to OK.
func Read(log string) Op { return begin("read", log) }

func begin(verb string, words ...string) Op {
	l := connect()
	if l == nil {
		return Op{}
	}
	op := Op{l, l.newID()}
	op.say(verb, words...)
	return op
}

// OK ends an operation that was carried out. One that reads passes what it has read.
func (op Op) OK(values ...string) { op.say("ok", values...) }

// Failed ends an operation that certainly has no effect, neither now nor later.
func (op Op) Failed() { op.say("failed") }

// Unknown ends an operation that may have taken effect, or may still do so, as after a timeout.
func (op Op) Unknown() { op.say("unknown") }

// Done calls OK if err is nil, and otherwise Unknown, which is right for any error.
func (op Op) Done(err error, values ...string) {
	if err != nil {
		op.Unknown()
		return
	}
	op.OK(values...)
}

func (op Op) say(verb string, words ...string) {
	op.link.say(verb, append([]string{op.id}, words...)...)
}
