package checker

// silence is the reason why a replica must not make promises. Promises are votes, acknowledgements
// and other messages on which a client or another replica relies.
type silence uint8

const (
	speaking  silence = iota
	fencedNow         // the running process has fenced the replica
	released          // the running process has fenced the replica, because its group has removed it
	askedFor          // the replica is durably fenced and has asked to be replaced
	gaveWay           // another replica id has replaced this one on its node
	diskGone          // the disk of the replica was lost
)

// because() returns the reason in words, for the end of a message.
func (s silence) because() string {
	return [...]string{"", "after it was fenced", "after it stopped as a removed replica", "after it asked to be replaced", "after another id took its place", "after its disk was lost"}[s]
}

// mute forbids a replica to make promises. That is one check of the oracle, which fails if the replica speaks again.
func (m *Monitor) mute(r *replica, why silence) {
	if r.silence == speaking {
		m.checked[oFencedSpeaks]++
	}
	r.silence = max(r.silence, why)
}

// speaks checks that a replica may still act in its group, and that the event comes from the
// replica's own node. For example, a replica must not vote after it was fenced.
func (m *Monitor) speaks(r *replica, e *Event) {
	if r.silence == speaking && (e.Node == r.node) {
		return
	}
	if e.Node != r.node {
		m.object(oFencedSpeaks, e, "group %d: replica %d belongs to node %d, but node %d acts as it (%v)", r.group.ID, r.id, r.node, e.Node, e.Kind)
		return
	}
	m.object(oFencedSpeaks, e, "group %d: replica %d still acts %s (%v)", r.group.ID, r.id, r.silence.because(), e.Kind)
}

// fenced is called when a process has fenced its replica. Until this process ends, it is a
// violation if the replica votes or acknowledges anything. After a restart the replica may work
// again, because the reason for the fence may be gone. For example, a file may be readable again.
func (m *Monitor) fenced(r *replica) {
	r.role = Follower
	m.mute(r, fencedNow)
}

// reported is called when a replica has asked to be replaced. A replica is durably fenced before it
// asks. So from now on it must not vote or acknowledge anything, even after a restart.
func (m *Monitor) reported(e *Event) {
	if e.Replica != 0 {
		r := m.replica(e)
		r.role = Follower
		m.mute(r, askedFor)
	}
}

// diskLost is called when a node has lost its disk. Its replicas have forgotten what they voted and
// acknowledged, so from now on it is a violation if they vote or acknowledge anything.
func (m *Monitor) diskLost(e *Event) {
	n := m.node(e.Node)
	n.incarnation = 0
	for _, r := range n.replicas {
		r.role = Follower
		m.mute(r, diskGone)
	}
	for _, l := range n.alone {
		l.diskGone()
	}
	m.forgetDamage(e.Node, "")
}

// Believe tells the monitor that a replica runs on an old copy of a lost disk, and that other nodes cannot know it.
// They may then count it as a holder of entries. The monitor gets none of its events.
func (m *Monitor) Believe(group, replica uint64) {
	if g := m.groups[group]; g != nil && g.alone == nil {
		m.named(g.history(replica), replica).believed = true
	}
}

// comesToLife handles the recovery of a replica, and checks that it may still act in its group. The
// replica may have a new id for which there was no EventReplica, because the previous process ended
// before it reported that event. The new id then replaces the older ids on the node.
//
// A removed replica marks itself as fenced on its disk, with the next write of the journal. If its process ends before
// that write is durable, the replica acts again. It still remembers all its promises, and stops when it hears of its
// removal again.
func (m *Monitor) comesToLife(r *replica, e *Event) {
	if r.silence == released && r.down {
		r.silence = speaking
	}
	m.speaks(r, e)
	if !r.lives && len(r.group.Members) > 0 {
		m.takesOver(r, e)
	}
}

// takesOver marks all other replicas of the group on the node as replaced, because a node has only
// one replica of a group. They must not vote or acknowledge anything any more.
func (m *Monitor) takesOver(r *replica, e *Event) {
	for _, o := range m.node(e.Node).replicas {
		if o == r || o.group != r.group {
			continue
		}
		if o.id > r.id {
			m.object(oFencedSpeaks, e, "group %d: node %d goes back from replica %d to replica %d", r.group.ID, e.Node, o.id, r.id)
		}
		o.role = Follower
		m.mute(o, gaveWay)
	}
}

// replaced handles a new replica id that replaces an older one on the same node. The new replica
// starts from a checkpoint of the node, which must be committed state.
func (m *Monitor) replaced(r *replica, e *Event) {
	m.checked[oFencedSpeaks]++
	if r.lives {
		m.object(oFencedSpeaks, e, "group %d: node %d takes the id %d, which was used before, on node %d", r.group.ID, e.Node, r.id, r.node)
	}
	m.takesOver(r, e)
	m.checked[oSnapshotSafety]++
	m.isCommitted(r, e, "begins with its checkpoint")
	r.whole, r.down, r.queue = true, false, r.queue[:0]
	r.restartLog(e.Index)
	r.log.below = e.Term
}
