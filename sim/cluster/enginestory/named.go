package enginestory

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// These patterns find the ids of replicas and groups in the messages of oracles, such as "group 2:
// replica 101 (node 1)".
var (
	placedReplica = regexp.MustCompile(`replicas? \d+ \((node \d+)\)(?: and \d+ \((node \d+)\))?`)
	groupID       = regexp.MustCompile(`^group (\d+): `)
)

// named replaces the ids of replicas in a message by their nodes, and the id of the group by its
// partition.
func (s nodeStory) named(v *checker.Violation) string {
	message := strings.Replace(story.Brief(firstLine(v.Message)), "(metadata)/0: ", "the cluster's metadata: ", 1)
	if v.Oracle == checker.FencedSpeaks {
		// Keep the ids of replicas in this message. It is about a fenced replica and its successor.
		// Both are on the same node, so only their ids differ.
		return s.namedGroup(message)
	}
	return s.namedGroup(placedReplica.ReplaceAllStringFunc(message, func(text string) string {
		nodes := placedReplica.FindStringSubmatch(text)
		if nodes[2] != "" {
			return nodes[1] + " and " + nodes[2]
		}
		return nodes[1]
	}))
}

// namedGroup replaces the words "group N" at the beginning of a message by the name of that group's
// partition.
func (s nodeStory) namedGroup(message string) string {
	return groupID.ReplaceAllStringFunc(message, func(text string) string {
		id, _ := strconv.ParseUint(groupID.FindStringSubmatch(text)[1], 10, 64)
		for i := range s.Groups {
			if g := &s.Groups[i]; g.ID == id && g.Topic != "" {
				return strings.TrimPrefix(s.partition(id), " of ") + ": "
			}
		}
		return text
	})
}
