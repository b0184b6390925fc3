// Package metadata is the cluster's own replicated state. It contains the nodes, the topics, the
// target replicas of each partition, and the next free ids. Raft group 1, the metadata group,
// replicates it. The package works in memory only, without I/O, clock and randomness. Package
// memstate makes the state durable.
//
// # A guided tour
//
// A State (state.go) is a value that never changes. State.Do (transaction.go) applies a Command to
// it. It returns the next State and an Answer, or an *Error.
//
//	command_*.go          the commands: for nodes, topics, moves, recoveries, users, access rules and quotas
//	rules.go              judges what a command has changed, before it takes effect
//	revised.go            the commands that have two versions
//	node.go, topic.go,    parts of the state
//	partition.go,
//	config.go,
//	compaction.go
//	setting_info.go       the settings of topics in Kafka, and the values that they accept
//	given.go              settings as they were given, next to the values that the engine uses
//	place.go              chooses the nodes for the replicas of new partitions
//	plan.go, level.go     plan moves of replicas
//	loads.go              counts the replicas on each node
//	trie.go               the immutable map that holds the parts of the state
//	encode.go, decode.go  the format of checkpoints
//	sections.go           the parts of this format that the first release does not know
//	machine.go            applies the entries of a log
//
//	s, err := metadata.New(metadata.Genesis{Cluster: 7, Nodes: nodes})
//	m := metadata.NewMachine(s)
//	result := m.Apply(index, metadata.AppendCommand(nil, metadata.CreateTopic{Name: "t", Partitions: 6, Factor: 3}))
//	p := m.State().Partition(m.State().Topic("t").Group(0))
//
// To find out what a command would do, apply it to a State and drop the result.
//
// # Target replicas and actual members
//
// Partition.Targets lists the target replicas, which are the nodes that should have a replica. The
// actual members are in the configuration of the partition's group (package membership). One
// command can change the targets of many partitions. The leader of each group compares the group's
// members with the targets and changes the members step by step. When the members are equal to the
// targets, the leader reports this with the command Settled.
//
// A move of the partition begins with the first change of the targets and ends with that report.
// During this time the partition has two more lists. The list Before has the nodes that had the
// replicas, so that CancelReassign can restore them. The list Tried has other nodes that may have a
// replica. Any node in one of the three lists may have data of the partition.
//
// A report may arrive late, so the leader must follow these rules:
//
//   - It reads the targets first, and then confirms its leadership by a read index or an entry of
//     its term.
//   - The report contains the version of the targets (TargetsVersion).
//   - The report contains the index of the log entry that gave the group the reported members.
//
// Another leader of the group may have an older copy of the metadata, and may later change the
// members to earlier targets. So the report does not allow any node to delete its replica. A node
// may do that only if a committed configuration of the group has removed it, or if State.Verdict
// returns Drop, which means that the topic was deleted.
//
// # Deleting
//
// DeleteTopic marks the topic as Deleting. Each node that may have a replica deletes it and reports
// that with ReportDropped. Removed nodes count as if they had reported. A partition is removed from
// the state when all its nodes have reported, and a topic when it has no partition left.
//
// Nodes that cannot reach the metadata group do not know of the deletion. If they are a quorum of a
// group, they continue to serve the old topic. Clients must not find an old and a new topic under
// one name. So the name stays taken as long as at least one partition of the old topic could still
// be served. This is possible if the nodes that have not reported may be a quorum of the
// partition's group. For example, two nodes that are down can keep the name taken until they are
// back or are removed.
//
// Group ids only grow. So if a group does not exist and its id is below NextGroup, it was deleted.
// A node that restarts with files of such a group deletes them, see State.Verdict.
//
// # Placement
//
// The replicas of a new partition are placed one by one by these rules. Within a rule, a later
// criterion counts only if the earlier ones are equal.
//
//  1. The rack is the one with the fewest replicas of the partition, then of the topic, then of all
//     topics. For the topic and for all topics, the number of replicas is divided by the number of
//     nodes in the rack.
//  2. The node in this rack is the one with the fewest replicas of the topic, then of all topics,
//     then the one with the lowest id.
//  3. The preferred leader is the replica whose node leads the fewest partitions of the topic, then
//     of all topics.
//
// At the end, some of the new partitions get another preferred leader if this spreads the topic's
// leaders more evenly over the nodes. As a result, each topic is spread evenly, and an empty node
// does not get all replicas of a new topic. Nodes that are joining, draining or gone get no
// replicas. All nodes without a rack name form one rack.
//
// A partition that is added to a topic gets as many replicas as partition 0, as in Kafka. While that
// partition moves, its targets count. Kafka counts its old and its new nodes together.
//
// Evacuate plans how replicas leave draining and removed nodes. Rebalance plans moves that make the
// cluster more even. Both return a Reassign command that starts no more moves than a limit allows.
// When the command is applied, it skips partitions whose targets have changed since the plan was
// made. Rebalance goes through all partitions, so it should be called when Version has changed, and
// not on every tick.
//
// # Settings as they were given
//
// A setting has a value in Configs, which the engine uses. Its range has not changed since the first
// release. If that value does not show what was given, Topic.Given has the text as well. For example,
// retention.ms=0 is stored as 1 and "0". Settings that are not
// in Configs have only a text.
//
// Kafka keeps the records of a topic for 7 days if retention.ms is not given. So a topic of a Kafka client
// has that value in Configs without a text, and State.Describe returns it as a default. If somebody has
// given the 7 days, there is a text. A topic without the setting keeps its records for ever, and
// State.Describe returns that as its own value.
//
// # Promises
//
//   - The result of a command depends only on the state, the index and the bytes. Equal states have
//     equal bytes (Append) and equal fingerprints. Oracle: replicas-equal.
//   - A rejected command changes nothing. Its error is equal on all replicas.
//   - Topics, settings, users, access rules and quotas are what the accepted commands have made of them.
//     Oracle: administration.
//   - If all nodes respond, the replicas of a new partition are in as many racks as possible, and the
//     replicas and the preferred leaders of a new topic are spread evenly over nodes whose racks have
//     the same size. Oracle: even-placement.
//   - When Rebalance plans nothing more, no single replica and no single preferred leader has a place
//     that would make the cluster more even. Oracle: even-placement.
//   - Moves, drains and deletions that can end do end. Oracle: deadlines.
//   - The replicas on removed nodes are replaced if there are enough active nodes. Oracle: convergence.
//   - A State is a snapshot and never changes. Applying a command copies only the changed parts and
//     the branches of the tries that lead to them. A lookup by id or group visits at most 4
//     branches for ids up to 1,000,000.
//   - Ids of nodes, groups, topics and producers are never reused. Version and all counters only
//     grow.
//   - The targets of a partition never contain a node twice. When the targets were set, each of
//     these nodes accepted new replicas or already had a replica of the partition. A removed node
//     can be a target only if it was removed by force.
//   - The min.insync.replicas in force for a partition (ConfigsOf) is the smaller of the setting and
//     the number of its replicas, both in Targets and in Before. It rises again when the replicas are back.
//   - No request of an operator takes a partition further below its topic's min.insync.replicas. One
//     that is below it, as after a recovery, can still be moved, and its topic can be changed.
//   - These commands may be repeated, and change nothing the second time: RegisterNode, RemoveNode,
//     DrainNode, UndrainNode, CreateTopic with a token (a random number that identifies the
//     command), DeleteTopic with an id, ReportDropped, AlterTopic, Reassign, CancelReassign,
//     Settled, AlterUser, CreateRules, DeleteRules, AlterQuota, EnableTransactions, ReportHolder.
//   - Every command that DecodeCommand accepts can be applied to every state that Decode accepts.
//     Both can be encoded again. Decode accepts every state that commands can reach.
//
// # Versions
//
// A command begins with a version and a kind. If the program of a replica does not support them,
// the replica cannot apply the command as the others do, so it must not continue. Machine.Apply
// then panics, which stops the replica until a newer program runs. So the leader must not propose a
// command before the programs of all members support it. If a command of a known kind cannot be
// decoded, all replicas reject it. Decode refuses a State of another version with ErrVersion.
//
// # Encodings
//
// All numbers are uvarints in their shortest form, unless a size in bytes or "signed" (zigzag
// varint) is given. A text is its length and its bytes. A list is its length and its elements. A
// flag is a byte, 0 or 1. A setting is its key (1 byte) and its value (signed). No bytes may follow
// after the last field.
//
// A command:
//
//	offset  field
//	     0  version, 1 (1 byte)
//	     1  kind (1 byte)
//	     2  fields, by kind
//
//	 1 RegisterNode       node, text address, text rack, disk, incarnation
//	 2 RemoveNode         node, flag force
//	 3 DrainNode          node
//	 4 UndrainNode        node
//	 5 CreateTopic        text name, signed partitions, signed factor, list of
//	                      lists of nodes, list of settings, flags (1: unreplicated,
//	                      2: token follows, 4: consumer groups)
//	 6 DeleteTopic        text name, topic id
//	 7 ReportDropped      node, group
//	 8 AlterTopic         text name, topic id, list of settings, list of the keys (1 byte) of
//	                      settings that get their defaults again
//	 9 AddPartitions      text name, topic id, signed total, list of lists of nodes
//	10 Reassign           list of: group, list of nodes, TargetsVersion that is replaced, or 0
//	11 CancelReassign     list of groups
//	12 Settled            group, list of nodes, config index, TargetsVersion
//	13 AllocateProducers  count
//	14 CreateTopic        as 5, if it has a setting with key 7 or higher, or flag 4
//	15 AlterTopic         as 8, if it has a setting or a key of 7 or higher
//	16 AlterUser          text name, list of credentials, list of mechanisms (1 byte)
//	17 CreateRules        list of rules
//	18 DeleteRules        list of rules
//	19 AlterQuota         entity, list of new limits: kind (1 byte), limit in thousandths; list of
//	                      the kinds (1 byte) whose limits are removed
//	20 CreateTopic        as 5, then a list of settings as they were given: text name, text value
//	21 AlterTopic         as 8, then the same list, and a list of the names of settings that lose
//	                      their text
//	22 EnableTransactions no fields
//	23 AddPartitions      as 9, revised
//	24 Reassign           as 10, revised
//	25 CancelReassign     as 11, revised
//	26 PlaceAlone         group, node
//	27 SkipIDs            topic id, group
//	28 ReportHolder       group, node
//
// Settings with keys from 7 on need the kinds 14 and 15, because the first release does not know
// these keys. It would decode and reject a command of kind 5 or 8 with such a key, while later
// versions would accept it, and the replicas would differ. A program of the first release that gets
// a command of kind 14 or 15 stops instead. For the same reason, a topic that stores consumer
// groups is created by kind 14.
//
// The keys of the settings, and what their values mean:
//
//	 1 min.insync.replicas        replicas
//	 2 retention.bytes            bytes, or -1 for ever
//	 3 retention.ms               milliseconds, or -1 for ever
//	 4 segment.bytes              bytes
//	 5 max.message.bytes          bytes
//	 6 replica.lag.time.max.ms    milliseconds
//	 7 cleanup.policy             1 delete, 2 compact, 3 both
//	 8 min.cleanable.dirty.ratio  millionths
//	 9 delete.retention.ms        milliseconds
//	10 min.compaction.lag.ms      milliseconds
//	11 segment.ms                 milliseconds
//
// A credential is: mechanism (1 byte), iterations, text salt, text stored key, text server key. A
// rule is: type of resource, pattern, operation, permission (1 byte each), text name, text
// principal, text host. Package access has the numbers. The entity of a quota is: flag per user,
// flag per client id, text user, text client id. Package quota has the numbers of the kinds of
// quotas.
//
// An answer:
//
//	offset  field
//	     0  version, 1 (1 byte)
//	     1  kind (1 byte)
//	     2  fields: 1 Done: flag changed. 2 TopicCreated: topic id, first group,
//	        partitions. 3 PartitionsAdded: first group, first number, partitions.
//	        4 Moved: partitions, skipped. 5 Producers: first id, count.
//
// A state:
//
//	version, 1, or 2 if sections follow (1 byte)
//	cluster id, index of the last change, limit of max.message.bytes,
//	next group, next topic id, next producer id
//	list of all default settings with the keys 1 to 6, by key
//	list of nodes by id: id, state (1 byte), text address, text rack, disk,
//	  incarnation
//	list of topics by id: id, text name, flags (1: deleting, 2: unreplicated, 4: token
//	  follows, 8: consumer groups), index of creation, first factor, list of settings by key,
//	  index of their last change, list of runs (first group, partitions), then each
//	  partition
//	in version 2, list of sections by key: key, length in bytes, content
//
// The state has these sections. Empty ones are left out. Nodes of the first release cannot read a
// state with sections, so the commands that fill them are proposed only once all nodes support
// them:
//
//	1 list of users by name: text name, list of credentials by mechanism
//	2 list of rules in the order of access.Rule.Compare
//	3 list of quotas in the order of quota.Entity.Compare: entity, limit of each kind in thousandths
//	4 list of topics by id: id, list of settings as they were given, by name: text name, text value
//	5 no content: the section exists if transactions are enabled
//
// A partition (one that was deleted is the single byte 0):
//
//	flags: 1: exists, 2: Before follows, 4: Tried follows, 8: Dropped follows
//	list of the replicas that the group began with: node, replica id, disk (8 bytes, little-endian)
//	list of nodes: the target replicas, the preferred leader first
//	TargetsVersion, config index of the last report
//	list of nodes for each of Before, Tried and Dropped whose flag is set
//
// # Limits and known gaps
//
//   - There can be 100,000 partitions, 10,000 nodes including removed ones, 9 replicas of a
//     partition, 10,000 users, 50,000 access rules, and 10,000 entities with quotas; see limits.go.
//   - Unreplicated partitions cannot move. Their node can be drained only after their topics were
//     deleted.
//   - Two nodes may have equal addresses for a while. This happens if a node gets the old address
//     of another node, and registers it before the other node has registered its new address.
//   - Only the last disk of a node is remembered. If the node registers with an earlier disk again,
//     that disk counts as new.
//   - Rebalance moves one replica at a time. It does not find improvements that need two replicas
//     to change places between racks.
package metadata
