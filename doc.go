// Package lockstep keeps equal copies of a Go value on several machines. docs/replicate/embedding.md begins with a complete
// program. In short:
//
//	type Bank struct{ balance map[string]int }
//
//	type Transfer struct {
//		From, To string
//		Amount   int
//	}
//
//	func (b *Bank) Apply(t Transfer) (int, error) { ... }
//
//	node, err := lockstep.Start(ctx, cfg, newBank)
//	balance, err := node.Propose(ctx, "", Transfer{"ada", "bob", 5})
//	err = node.Read(ctx, "", func(b *Bank) error { ... })
//
// Each node has a copy of the state. A command takes effect once a majority of the nodes has it on disk, and
// every copy then applies the same commands in the same order.
//
// # Promises
//
//   - A command whose result was returned is never lost, even if all machines lose power.
//   - Read sees every command that was acknowledged before it, on any node.
//   - Each node takes each request, and passes it on to the node that leads.
//   - All methods may be called from any goroutine.
//
// # What Apply has to do
//
// The result and the new state must depend only on the state and the command. A clock, random numbers, the
// order of a map, goroutines and the name of the machine differ between the copies. If Apply needs the time
// or a random number, put it into the command. Package simtest finds mistakes of this kind. Live nodes compare
// their copies all the time, and stop a state whose copies differ (see [ErrCopiesDiffer]).
//
// # Errors
//
// If Apply returns an error, Propose returns it to the caller, on whatever node. errors.Is finds it by its
// text. [ErrOutcomeUnknown] means that the command may or may not have been applied. Use ProposeOnce for
// commands that must not be applied twice.
//
// # Backups and lost nodes
//
// [Node.Backup] writes all states, and [Restore] begins a new cluster with them. [Recover] continues with one node
// after a majority is lost. A longer Config.Nodes grows the cluster. docs/replicate/recovery.md has the steps.
//
// # Limits
//
// Each node keeps the state in memory. A state that does not fit needs a state machine with files of its own,
// and the API of package engine: see package engine/machine. Commands wait while their state is read or saved, so a
// large state should have the method Snapshot (see [State]). A command has at most 1 MiB, unless you change
// Config.Tuning.MaxBatchBytes.
//
// The ports of the nodes are only for the nodes and for administrators. A node that other machines can reach
// starts only with Config.TLS, which demands a certificate from both, or with Config.TrustNetwork.
package lockstep
