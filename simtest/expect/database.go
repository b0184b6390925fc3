package expect

// Level is what a database promises of its transactions. The definitions are those of Adya's thesis, which are not
// always those of the database: PostgreSQL's "repeatable read" is SnapshotIsolation.
type Level string

// The levels. With a strong session, a transaction follows the earlier ones of its session. With a strong or strict
// level, it follows all that were acknowledged before it began.
const (
	ReadUncommitted                Level = "read-uncommitted"
	ReadCommitted                  Level = "read-committed"
	RepeatableRead                 Level = "repeatable-read"
	SnapshotIsolation              Level = "snapshot-isolation"
	StrongSessionSnapshotIsolation Level = "strong-session-snapshot-isolation"
	StrongSnapshotIsolation        Level = "strong-snapshot-isolation"
	Serializable                   Level = "serializable"
	StrongSessionSerializable      Level = "strong-session-serializable"
	StrictSerializable             Level = "strict-serializable"
)

// Database records transactions over lists and registers. At the end of the run, those of all programs must have no
// anomaly that the level forbids.
type Database struct{ name string }

// NewDatabase declares a database, which starts empty. All clients of one database use the same name and level.
func NewDatabase(name string, promised Level) Database {
	connect().say("database", name, string(promised))
	return Database{name}
}

// Begin begins a transaction. The transactions of a session, such as a connection, run one after the other. The name
// of a session counts only on the caller's machine, and "" is no session.
func (d Database) Begin(session string) Transaction {
	return Transaction{begin("begin", d.name, session)}
}

// BeginStale begins a transaction that only reads, from a replica that may lag behind. It must see a snapshot if the
// level promises that, but that may be an old one.
func (d Database) BeginStale() Transaction { return Transaction{begin("begin-stale", d.name)} }

// BeginFinal begins a transaction that checks durability. Whatever the level, its reads must see every write whose
// commit was acknowledged before it began.
func (d Database) BeginFinal() Transaction { return Transaction{begin("begin-final", d.name)} }

// Transaction is a transaction that has begun. Record its steps in their order: a write before its request is sent, and
// a read after the answer. Write each value only once to a key. A key is either a list or a register, and lists let the
// checker find more. One that is never ended counts as Unknown.
type Transaction struct{ op Op }

// Append records that the transaction adds a value to the end of a list.
func (t Transaction) Append(key, value string) { t.op.say("appends", key, value) }

// Read records that the transaction has read a whole list.
func (t Transaction) Read(key string, values ...string) {
	t.op.say("reads", append([]string{key}, values...)...)
}

// Put records that the transaction sets a register.
func (t Transaction) Put(key, value string) { t.op.say("puts", key, value) }

// Get records that the transaction has read a register. The value is "" if it is missing.
func (t Transaction) Get(key, value string) { t.op.say("gets", key, value) }

// OK ends a transaction whose commit was acknowledged.
func (t Transaction) OK() { t.op.OK() }

// Failed ends a transaction that certainly has not committed and never will, as when no commit was sent.
func (t Transaction) Failed() { t.op.Failed() }

// Unknown ends a transaction that may have committed, or may still do so.
func (t Transaction) Unknown() { t.op.Unknown() }

// Done calls OK if err is nil, and otherwise Unknown.
func (t Transaction) Done(err error) { t.op.Done(err) }
