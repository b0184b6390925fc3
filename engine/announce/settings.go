package announce

import (
	"fmt"
	"time"
)

// These are the keys of the settings that nodes announce. They must not change after a release. The
// value of a setting is a number, or a digest if the setting is a list.
const (
	FirstNodes    uint64 = 1 // digest of the ids of the first nodes
	Partitions    uint64 = 2 // digest of a static cluster's partitions and their nodes
	SegmentBytes  uint64 = 3 // segment size of a static cluster
	MaxBatchBytes uint64 = 4
	Tick          uint64 = 5 // length of a tick in nanoseconds
	FileVersion   uint64 = 6 // version of the format in which nodes send log files to each other
	StateVersion  uint64 = 7 // newest version of the rules of a user's state machine that the node knows
)

// SettingName returns the name of a setting in a node's configuration.
func SettingName(key uint64) string {
	switch key {
	case FirstNodes:
		return "firstNodes"
	case Partitions:
		return "topics"
	case SegmentBytes:
		return "tuning.segmentBytes"
	case MaxBatchBytes:
		return "tuning.maxBatchBytes"
	case Tick:
		return "tuning.tick"
	case FileVersion:
		return "the version of log files"
	case StateVersion:
		return "the version of the state's rules"
	}
	return fmt.Sprintf("setting %d", key)
}

// Peer is another node with the settings that it has announced.
type Peer struct {
	Node     uint64    // id of the other node
	Settings []Setting // sorted by key
}

// Difference describes a setting that has different values on this node and on another one.
type Difference struct {
	Node     uint64 // id of the other node
	Key      uint64
	Own, Its uint64
}

// String describes the difference. If the values are digests, it omits them, because they mean
// nothing to people.
func (d Difference) String() string {
	switch d.Key {
	case FirstNodes, Partitions:
		return fmt.Sprintf("%s differs from that of node %d", SettingName(d.Key), d.Node)
	case Tick:
		return fmt.Sprintf("%s is %v, and %v on node %d", SettingName(d.Key), time.Duration(d.Own), time.Duration(d.Its), d.Node)
	}
	return fmt.Sprintf("%s is %d, and %d on node %d", SettingName(d.Key), d.Own, d.Its, d.Node)
}

// Differences compares this node's settings with those of other nodes. The list `own` must be in
// ascending order of the keys. A setting that only one of two nodes announces is not compared,
// because these nodes run different versions. The result has the nodes in the order of `others`,
// and the settings of each node in the order of their keys.
func Differences(own []Setting, others []Peer) (out []Difference) {
	for _, peer := range others {
		its := peer.Settings
		for _, s := range own {
			for len(its) > 0 && its[0].Key < s.Key {
				its = its[1:]
			}
			if len(its) > 0 && its[0].Key == s.Key && its[0].Value != s.Value {
				out = append(out, Difference{peer.Node, s.Key, s.Value, its[0].Value})
			}
		}
	}
	return out
}

// Least returns the smallest value that a setting has on any node, and the id of a node with this
// value. The parameters `self` and `own` are the id and the value of this node. Least ignores nodes
// that have not announced the setting.
func Least(key uint64, self, own uint64, others []Peer) (value, node uint64) {
	value, node = own, self
	for _, peer := range others {
		for _, s := range peer.Settings {
			if s.Key == key && s.Value < value {
				value, node = s.Value, peer.Node
			}
		}
	}
	return value, node
}
