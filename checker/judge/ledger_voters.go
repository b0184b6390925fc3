package judge

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/hosting"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// votersOfMetadata follows whether faults may have cost the metadata group its majority.
type votersOfMetadata struct {
	index  uint64             // of the newest configuration
	halves [2][]env.ReplicaID // its voters, and the outgoing ones if it is joint
	hurt   []env.ReplicaID    // the replicas that faults have struck; one that is replaced gets a new id
	frail  []*view.Host       // hosts whose damage may still cost them later replicas
}

func firstVoters(nodes int) (v votersOfMetadata) {
	for id := range hosting.InitialVoters(nodes) {
		v.halves[0] = append(v.halves[0], env.ReplicaID(id+1))
	}
	return v
}

func (v *votersOfMetadata) follow(e *env.Event) {
	if e.Index >= v.index {
		v.index = e.Index
		v.halves = [2][]env.ReplicaID{slices.Clone(e.Voters), slices.Clone(e.Outgoing)}
	}
}

// hurtVoter is called when a host may have lost its replica of the metadata. Damage that lingers may be found later.
func (c *Ledger) hurtVoter(h *view.Host, lingers bool) {
	for r, owner := range c.owners { //lockstep:unordered the list is only searched
		if owner == h && r.group == view.MetadataGroup {
			c.voters.hurt = append(c.voters.hurt, r.id)
		}
	}
	if lingers {
		c.voters.frail = append(c.voters.frail, h)
	}
}

// TookOver is called when a node continues the metadata group alone.
func (c *Ledger) TookOver(h *view.Host) {
	c.Renewed(h)
	clear(c.owners)
	c.voters = votersOfMetadata{}
	if ruins(h.Disk().Damaged(), view.MetadataGroup) {
		c.hurtVoter(h, true)
	}
}

// MajorityMayBeLost reports whether faults have struck so many voters that the metadata group may have lost its
// majority.
func (c *Ledger) MajorityMayBeLost() bool {
	v := &c.voters
	if v.halves[0] == nil { // the node that has taken over has not started yet
		return len(v.hurt)+len(v.frail) > 0
	}
	return slices.ContainsFunc(v.halves[:], func(voters []env.ReplicaID) bool {
		hurt := 0
		for _, id := range voters {
			if slices.Contains(v.hurt, id) || slices.Contains(v.frail, c.owners[groupReplica{view.MetadataGroup, id}]) {
				hurt++
			}
		}
		return hurt > 0 && 2*hurt >= len(voters)
	})
}
