package clients

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/sim"
)

// groupHabits is how a member uses the group protocol.
type groupHabits struct {
	join, sync, heartbeat, leave, commit, offsets int16 // versions of the requests

	session, rebalance time.Duration
	beatEvery, think   time.Duration
}

// drawGroupHabits draws the habits of a member. Its timeouts are at most `longest`; 0 means that they are close to
// the shortest ones that nodes allow.
func drawGroupHabits(draw *sim.Rand, static bool, longest time.Duration) groupHabits {
	h := groupHabits{
		join: int16(draw.Between(0, 9)), sync: int16(draw.Between(0, 5)), heartbeat: int16(draw.Between(0, 4)),
		leave: int16(draw.Between(0, 5)), commit: int16(draw.Between(2, 8)), offsets: int16(draw.Between(1, 8)),
		session:   draw.Duration(6*time.Second, 10*time.Second),
		rebalance: draw.Duration(4*time.Second, 10*time.Second),
		beatEvery: draw.Duration(500*time.Millisecond, 2*time.Second),
		think:     draw.Duration(200*time.Millisecond, time.Second),
	}
	if longest > 0 {
		h.session, h.rebalance = draw.Duration(shortestSession, longest), draw.Duration(time.Second, longest)
		h.beatEvery = draw.Duration(500*time.Millisecond, h.session/3)
	}
	if static { // use only versions that know static members (KIP-345)
		h.join, h.sync, h.heartbeat, h.leave, h.commit = max(h.join, 5), max(h.sync, 3), max(h.heartbeat, 3), max(h.leave, 3), max(h.commit, 7)
	}
	return h
}

// shortestSession is the shortest session timeout that nodes allow (Kafka's group.min.session.timeout.ms).
const shortestSession = 6 * time.Second

// consumer is a process that is a member of a consumer group. It behaves like Kafka's Java client: one
// loop joins the group, reads and commits, while another one sends heartbeats.
//
// A member uses either Kafka's classic group protocol or the newer consumer protocol. The fields
// apply to both, unless their comments say otherwise.
type consumer struct {
	groupClient
	seat     *seat
	over     bool
	paused   bool
	deferred []func() // what the process will do when it continues
	// hangs is the time until which the member does nothing but send heartbeats, because it is still busy with
	// the records that it has read.
	hangs  sim.Time
	topics []string // what the member subscribes to (classic protocol)

	assignee   *assignee // nil if the member uses the classic protocol
	id         string
	generation int32 // in the consumer protocol: the member epoch; -1 if the member has none
	joined     bool  // the member has its assignment in this generation
	joining    bool  // the member waits for the end of a rebalance, and sends no heartbeats
	rejoin     bool  // the coordinator wants all members to join again
	owned      []*position
	since      int32 // the generation in which the member received the partitions that it owns
}

// position is how far a member has read a partition.
type position struct {
	partition int32
	offset    int64 // -1 until the committed offset is known
	stored    int64 // the offset that was committed last
}

func newConsumer(s *seat) *consumer {
	p := &consumer{
		groupClient: groupClient{c: s.group.all.c, conn: s.conn, draw: s.draw, group: s.group.id},
		seat:        s, generation: -1, since: -1, topics: []string{Topic},
	}
	if s.group.assigns {
		if p.assignee = drawAssignee(s.draw); p.assignee.version > 0 {
			// Since version 1 of ConsumerGroupHeartbeat, the client chooses its id.
			p.id = fmt.Sprintf("member-%016x", s.draw.Uint64())
		}
	}
	return p
}

// run calls f at once. If the process is paused, run calls f when the pause ends. If the process has
// ended, run does not call f.
func (p *consumer) run(f func()) {
	switch {
	case p.over:
	case p.paused:
		p.deferred = append(p.deferred, f)
	default:
		f()
	}
}

func (p *consumer) after(d time.Duration, f func()) { p.c.Scheduler().After(d, func() { p.run(f) }) }

// end ends the process without leaving the group, as a crash does.
func (p *consumer) end() {
	p.over, p.deferred = true, nil
	if p.seat.process == p {
		p.seat.process = nil
	}
	if p.seat.stray == p {
		p.seat.stray = nil
	}
	p.seat.group.all.changed = p.c.Scheduler().Now()
}

func (p *consumer) pause(d time.Duration) {
	p.paused = true
	p.c.Scheduler().After(d, p.resume)
}

func (p *consumer) resume() {
	if !p.paused {
		return
	}
	p.paused = false
	all := p.deferred
	p.deferred = nil
	for _, f := range all {
		p.run(f)
	}
}

// reads reports whether the member believes that it owns a partition.
func (p *consumer) reads(partition int32) bool {
	return p.joined && !p.rejoin && p.position(partition) != nil
}

func (p *consumer) position(partition int32) *position {
	i := slices.IndexFunc(p.owned, func(o *position) bool { return o.partition == partition })
	if i < 0 {
		return nil
	}
	return p.owned[i]
}

// tell sends a request to the coordinator, and calls `done` with the response. The response is nil
// if none arrives in time, or if the consumer does not know the coordinator any more.
func (p *consumer) tell(request kmsg.Request, patience time.Duration, done func(kmsg.Response)) {
	if p.coordinator == 0 {
		done(nil)
		return
	}
	p.askCoordinator(request, patience, func(r kmsg.Response) { p.run(func() { done(r) }) })
}

// step does what the member has to do next: find the coordinator, join the group, ask for committed
// offsets, or read.
func (p *consumer) step() {
	switch {
	case p.hangs > p.c.Scheduler().Now():
		p.after(coordinatorPause, p.step)
	case p.coordinator == 0:
		p.find(func() { p.run(p.located) })
	case p.assignee != nil && p.stepAssignee():
	case !p.joined || p.rejoin:
		p.commit(p.joined && p.draw.Chance(1, 2), p.join)
	case slices.ContainsFunc(p.owned, func(o *position) bool { return o.offset < 0 }):
		p.fetchOffsets()
	case len(p.owned) == 0 || p.seat.group.all.closed || p.seat.group.transacts:
		p.after(p.seat.habits.think, p.step)
	default:
		p.read()
	}
}

// located is called when a node has answered where the coordinator is.
func (p *consumer) located() {
	if p.coordinator == 0 {
		p.after(coordinatorPause, p.step)
		return
	}
	p.step()
}

// refused handles an error of the coordinator as Kafka's clients do.
func (p *consumer) refused(request kmsg.Request, code int16) {
	if p.seat.group.changes && (groups.Code(code) == groups.InconsistentGroupProtocol || groups.Code(code) == groups.GroupIDNotFound) {
		// The group was deleted, or its old members, which use another protocol, are still there.
		if p.lose(); p.assignee == nil {
			p.id = ""
		}
		p.hangs = p.c.Scheduler().Now() + sim.Time(time.Second)
		return
	}
	switch groups.Code(code) {
	case groups.NotCoordinator:
		p.coordinator = 0
		p.seat.group.movedNs = p.c.Scheduler().Now()
	case groups.CoordinatorNotAvailable:
		p.coordinator = 0
	case groups.RebalanceInProgress:
		p.rejoin = true
	case groups.IllegalGeneration, groups.FencedMemberEpoch:
		p.lose()
	case groups.UnknownMemberID:
		if p.lose(); p.assignee == nil {
			p.id = ""
		}
	case groups.CoordinatorLoadInProgress: // the member asks the same coordinator again
	case groups.StaleMemberEpoch: // the next heartbeat tells the member its new epoch
	case groups.FencedInstanceID, groups.UnreleasedInstanceID:
		s := p.seat
		current := s.process == p
		p.end()
		if current { // no other process has replaced this one, so a supervisor starts it again
			p.c.Scheduler().After(s.draw.Duration(time.Second, 3*time.Second), s.come)
		}
	default:
		p.conn.garbled(p.coordinator, request, fmt.Errorf("unexpected error code %d", code))
		p.coordinator = 0
	}
}

// lose takes all partitions away from the member, because they may already belong to other members.
// It is called when the member is not part of the group's present generation any more.
func (p *consumer) lose() {
	p.joined, p.generation, p.owned, p.since = false, -1, nil, -1
	if p.assignee != nil {
		p.assignee.loseAll()
	}
}

// beat sends heartbeats until the process ends.
func (p *consumer) beat() {
	p.after(p.seat.habits.beatEvery, p.beat)
	if p.assignee != nil {
		p.heartbeat()
		return
	}
	if p.coordinator == 0 || p.generation < 0 || p.joining {
		return
	}
	request := kmsg.NewPtrHeartbeatRequest()
	request.Version, request.Group, request.MemberID, request.Generation = p.seat.habits.heartbeat, p.group, p.id, p.generation
	request.InstanceID = optional(p.seat.instance)
	p.tell(request, coordinatorPatience, func(r kmsg.Response) {
		if r == nil || p.generation != request.Generation || p.id != request.MemberID || p.joining {
			return // the answer is about an older generation
		}
		if code := r.(*kmsg.HeartbeatResponse).ErrorCode; code != 0 {
			p.refused(request, code)
		}
	})
}

func optional(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

// leave makes the member leave its group, and ends its process. The member comes back later.
func (p *consumer) leave() {
	s := p.seat
	away := s.group.hurry(s.draw.Duration(200*time.Millisecond, 8*time.Second))
	finish := func() {
		p.end()
		p.c.Scheduler().After(away, s.comeBack)
	}
	if p.coordinator == 0 || p.id == "" {
		finish()
		return
	}
	if p.assignee != nil {
		p.leaveAssignee()
		finish()
		return
	}
	request := kmsg.NewPtrLeaveGroupRequest()
	request.Version, request.Group, request.MemberID = p.seat.habits.leave, p.group, p.id
	m := kmsg.NewLeaveGroupRequestMember()
	m.MemberID, m.InstanceID = p.id, optional(p.seat.instance)
	request.Members = append(request.Members, m)
	p.askCoordinator(request, coordinatorPatience, func(kmsg.Response) {})
	finish()
}

// read fetches records of one of the member's partitions. Sometimes it then commits how far the
// member has read.
func (p *consumer) read() {
	at := p.owned[p.draw.Pick(len(p.owned))]
	request := engine.FetchRequest{Topic: Topic, Partition: at.partition, Offset: at.offset, MaxBytes: p.c.Schedule().Workload.FetchBytes}
	p.seat.api.Fetch(request, coordinatorPatience, func(r client.FetchResult) {
		p.run(func() {
			switch r.Err {
			case engine.OffsetOutOfRange:
				at.offset = max(r.LogStart, at.offset)
			case engine.None:
				if next, err := AfterBatches(r.Batches, at.offset); err == nil {
					at.offset = next
				}
			default:
			}
			p.commit(p.joined && p.draw.Chance(1, 2), func() { p.after(p.seat.habits.think, p.step) })
		})
	})
}
