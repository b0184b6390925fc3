package machine

// Digest sums up the state of a state machine at one applied index.
type Digest struct {
	// Version names the meaning of Sum. Digests of different versions are not compared, so a program
	// that computes Sum in another way must use another version. 0 means that there is no digest.
	Version uint64
	Sum     uint64
}

// Comparer is implemented by state machines whose replicas are compared while they run. The leader
// names an index, and each replica takes a digest when it has applied exactly that index.
type Comparer interface {
	// Digest passes the digest of the state after the last applied entry to done, at once or later.
	// It must cover only what is equal on all replicas. Apply may be called before done, but Digest
	// is not called again until then. After a slow digest, the next comparison waits a hundred times
	// as long as the digests of all state machines on the node took.
	Digest(done func(Digest))
	// StopsOnDifference reports whether all replicas stop when two of them differ, until an operator
	// has chosen one. Otherwise the difference is only reported.
	StopsOnDifference() bool
}
