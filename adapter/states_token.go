package adapter

import "github.com/lockstep-log/lockstep/engine/metadata"

// All clusters of package lockstep that begin empty have the id 1, so their nodes need something else to refuse each
// other (rpc.Network.SetToken). The command that creates the topic of the states has a random token, which every node
// keeps in the metadata, and that topic cannot be deleted. A node copies the token into its note, because it
// accepts peers before it has applied the metadata again.

// clusterToken is the token of a cluster, as a node's note has it.
type clusterToken struct {
	Value uint64 `yaml:"value"`
	// Disk is the id of the data directory from which the token is. A note outlives a directory that is moved away.
	Disk uint64 `yaml:"disk"`
}

// notedToken returns the token in the node's note if it belongs to the data directory, and otherwise 0.
func (c *Config) notedToken() uint64 {
	n := readNote(c.Data)
	if c.StateTopic == "" || n == nil {
		return 0
	}
	if id, found := identify(c.Data); !found || id.Disk != n.Token.Disk {
		return 0
	}
	return n.Token.Value
}

// learnToken passes the cluster's token to the network and to the note, once the node has the topic of the states. It
// reports whether it has. The parameter c is the caller's copy of the configuration.
func (n *Node) learnToken(c *Config) bool {
	var topic *metadata.Topic
	n.loop.Call(func() {
		if s := n.engine.Cluster(); s != nil {
			topic = s.Topic(c.StateTopic)
		}
	})
	if topic == nil {
		return false
	}
	n.network.SetToken(topic.Token)
	id, _ := identify(c.Data) // without the disk's id, the next process waits for the metadata
	c.states.token = clusterToken{Value: topic.Token, Disk: id.Disk}
	if err := c.remember(0); err != nil {
		n.log.Warn("the node cannot write the file that describes it", "reason", err)
	}
	return true
}
