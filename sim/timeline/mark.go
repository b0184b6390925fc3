package timeline

// MarkKind is the kind of an event in the timeline of a run.
type MarkKind uint8

// These are the kinds of events in the timeline. The comments say how each kind uses the fields of
// Mark. Some kinds use Term for a number that is not a term.
const (
	MarkLoad          MarkKind = iota // the load began
	MarkFault                         // a fault began on Nodes; Text describes it
	MarkOver                          // a fault on Nodes was undone; Text names it
	MarkServes                        // Node has recovered and serves; Term is the number of its process
	MarkRecovered                     // Node found Group's log on its disk; Term is the log's last index
	MarkStopped                       // Node stopped itself; Text is the reason
	MarkLeader                        // Node leads Group in Term and has committed an entry of that term
	MarkISR                           // Node leads Group and has Nodes in the in-sync set
	MarkHealed                        // the faults ended; Nodes has the healed nodes, Text the others
	MarkCoreSettled                   // the healed nodes have recovered from the faults
	MarkUnrecoverable                 // no correct system could recover; Text is the proof
	MarkRestHealed                    // the remaining nodes were healed, too
	MarkFenced                        // Node stopped using its replica of Group; Text is the reason
	MarkDamage                        // a fault has damaged Node's disk; Text describes the damage, and Group is 0 if it affects all groups
	MarkConverged                     // the whole cluster has recovered from the faults
	MarkPanic                         // Node panicked; Text is the value of the panic

	// These kinds are only for programs. Here and in their other marks, Node is a netmodel.Addr, because it may also
	// be a client.

	MarkLogged     // the program on Node has written Text to its log
	MarkConnection // something happened to a connection of Node; Text continues a sentence that begins with the machine
	MarkFile       // the program on Node has changed the name or the size of a file; Text is as for MarkConnection
	MarkRefused    // the disk of Node has refused an operation; Text is as for MarkConnection
	MarkLost       // a power loss has undone a change on the disk of Node; Text is as for MarkConnection
	MarkDeclined   // the program on Node has tried an optional feature that the simulator lacks; Text is as for MarkConnection
)

// Mark is one event in the timeline of a run, for the checks of scenarios. A Note describes such
// events to people.
type Mark struct {
	AtNs  int64
	Kind  MarkKind
	Node  uint64
	Group uint64
	Term  uint64
	Nodes []uint64
	Text  string
	File  string // the file of a MarkDamage, a MarkRefused or a MarkLost, if it has one
}
