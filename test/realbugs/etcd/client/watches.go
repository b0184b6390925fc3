package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

const (
	watchOrdered   promise = "a watch never goes back in revisions"
	watchStart     promise = "a watch gets nothing older than its start"
	watchReliable  promise = "a watch gets every event, or an error"
	watchBookmark  promise = "no event follows a progress notification that covers it"
	watchSelects   promise = "a watch gets only the events that it has asked for"
	watchPrevious  promise = "an event has the previous value, unless that is compacted"
	watchCompacted promise = "a watch is only canceled as compacted if it needs a compacted revision"
	watchCatchesUp promise = "an open watch catches up when the faults are over"
)

var (
	gotEvent     = expect.Sometimes("a watch gets an event")
	gotPast      = expect.Sometimes("a watch from a past revision gets an event")
	gotFuture    = expect.Sometimes("a watch from a future revision gets an event")
	gotProgress  = expect.Sometimes("a watch gets a progress notification")
	gotCompacted = expect.Sometimes("a watch is canceled as compacted")
)

// watcher is one watch of a stream.
type watcher struct {
	*pb.WatchCreateRequest
	span     span
	opened   witness // the latest revision when it was requested
	next     int64   // the first revision that it has not been told about; 0 until it is created
	received witness // its last event
	progress witness // its last progress notification
	canceled bool
	broken   bool // it has broken a promise
}

// check reports only the first promise that a watch breaks, because the others would be consequences.
func (w *watcher) check(p promise, holds bool, format string, args ...any) {
	if !holds && !w.broken {
		w.broken = true
		p.note(false, format, args...)
	}
}

func (w *watcher) String() string {
	return fmt.Sprintf("the watch of %v from revision %d, opened at %.3fs after revision %d,", w.span, w.StartRevision, w.opened.at.Seconds(), w.opened.revision)
}

func (w *watcher) wants(c *change) bool {
	filter := pb.WatchCreateRequest_NOPUT
	if c.write == 0 {
		filter = pb.WatchCreateRequest_NODELETE
	}
	return w.span.has(c.key) && !slices.Contains(w.Filters, filter)
}

func (c call) newWatcher(m *member, id int64) *watcher {
	s, latest := everything, known.bounds().latest.revision
	if chance(50) {
		s = spanFrom(c.key)
	}
	request := &pb.WatchCreateRequest{Key: []byte(s.key), RangeEnd: []byte(s.end), WatchId: id, PrevKv: chance(30), ProgressNotify: chance(20)}
	request.StartRevision = expect.OneOf(0, c.revision, latest+int64(between(1, 1000)))
	if chance(10) {
		request.Filters = append(request.Filters, pb.WatchCreateRequest_FilterType(rand.N(2)))
	}
	return &watcher{WatchCreateRequest: request, span: s, opened: saw(m, "a watch", latest)}
}

// watch has a stream with a few watches, on a connection of its own. It may stop reading, ask for progress and cancel watches.
func (c call) watch() {
	m := dial(anyMember().address)
	defer m.close()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	lifetime := time.AfterFunc(duration(200*time.Millisecond, time.Minute), cancel)
	stream, err := m.Watch(ctx)
	if err != nil {
		return
	}
	var watchers []*watcher
	for i := range int64(between(1, 5)) {
		watchers = append(watchers, c.newWatcher(m, i+1))
		if stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: watchers[i].WatchCreateRequest}}) != nil {
			return
		}
	}
	if chance(25) {
		go steer(ctx, stream, len(watchers))
	}
	defer context.AfterFunc(written, func() {
		defer cancel()
		lifetime.Stop()
		expect.Eventually(string(watchCatchesUp), func(context.Context) error {
			if ctx.Err() != nil {
				return nil // the stream has ended
			}
			return known.awaited(watchers)
		})
	})()
	for response, err := stream.Recv(); err == nil; response, err = stream.Recv() {
		known.watched(m, watchers, response)
		load.Stall()
	}
}

// steer asks for progress, and sometimes cancels a watch.
func steer(ctx context.Context, stream pb.Watch_WatchClient, watchers int) {
	for wait(ctx, duration(20*time.Millisecond, 2*time.Second)) && faults.Err() == nil {
		request := &pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}}
		if chance(10) {
			request.RequestUnion = &pb.WatchRequest_CancelRequest{CancelRequest: &pb.WatchCancelRequest{WatchId: int64(1 + rand.N(watchers))}}
		}
		if stream.Send(request) != nil {
			return
		}
	}
}

// watched checks a response of a stream. One without the id of a watch is for all of them.
func (h *history) watched(m *member, watchers []*watcher, response *pb.WatchResponse) {
	h.mu.Lock()
	defer h.mu.Unlock()
	at := saw(m, "a watch", response.Header.Revision)
	for _, w := range watchers {
		switch {
		case w.canceled || response.WatchId != w.WatchId && (response.WatchId != -1 || w.next == 0 || response.Created):
		case response.Canceled:
			w.canceled = true
			if compacted := response.CompactRevision; compacted != 0 {
				gotCompacted(true)
				w.check(watchCompacted, w.StartRevision < compacted && compacted <= h.compacting, "%v is told of a compaction at %d by %s", w, compacted, m.name)
			}
		case response.Created:
			if w.next = w.StartRevision; w.next == 0 {
				w.next = at.revision + 1
			}
		case len(response.Events) == 0:
			gotProgress(true)
			at.source = "a progress notification"
			w.progress = at
			h.cover(w, at, nil, watchBookmark)
		default:
			h.events(w, at, response.Events)
		}
	}
}

// events checks the events of one response, revision by revision. No revision may be spread over two responses.
func (h *history) events(w *watcher, at witness, events []*mvccpb.Event) {
	gotEvent(true)
	gotPast(w.StartRevision != 0 && w.StartRevision <= w.opened.revision)
	gotFuture(w.StartRevision > w.opened.revision+1)
	for len(events) > 0 {
		at.revision = events[0].Kv.ModRevision
		w.check(watchStart, at.revision >= w.StartRevision, "%v gets %v", w, at)
		w.check(watchOrdered, at.revision > w.received.revision, "%v gets %v after %v", w, at, w.received)
		w.check(watchBookmark, at.revision > w.progress.revision, "%v gets %v after %v", w, at, w.progress)
		var changes []*change
		for ; len(events) > 0 && events[0].Kv.ModRevision == at.revision; events = events[1:] {
			c := h.event(w, at, events[0])
			w.check(watchOrdered, !slices.ContainsFunc(changes, func(d *change) bool { return d.key == c.key }), "%v gets %v twice", w, c)
			changes = append(changes, c)
		}
		h.cover(w, at, changes, watchReliable)
		if !w.broken && w.span == everything && len(w.Filters) == 0 && at.revision > h.compacting {
			h.learnAll(changes)
		}
		w.received = at
		h.advance(at)
	}
}

func (h *history) event(w *watcher, at witness, event *mvccpb.Event) *change {
	c := &change{witness: at, key: string(event.Kv.Key)}
	if event.Type == mvccpb.PUT {
		c = h.putShown(at, event.Kv)
	}
	w.check(watchSelects, w.wants(c), "%v gets %v", w, c)
	h.learn(c)
	if event.PrevKv != nil {
		at.revision--
		h.read(at, span{key: c.key}, []*mvccpb.KeyValue{event.PrevKv})
	} else if w.PrevKv {
		w.check(watchPrevious, event.Kv.Version == 1 || at.revision <= h.compacting, "%v gets %v without it", w, c)
	}
	return c
}

// cover moves a watch beyond a revision, and checks that it has got no more and no less than these changes on the way.
func (h *history) cover(w *watcher, at witness, got []*change, p promise) {
	first, compacted := w.next, h.compacting
	w.next = max(w.next, at.revision+1)
	h.nowAndLater(func() {
		if c := h.missing(w, first, at.revision, got); c != nil {
			note := ""
			if c.revision == compacted || c.revision == h.compacted {
				note = ", which is the revision of a compaction"
			}
			w.check(p, false, "%v gets %v without %v%s", w, at, c, note)
		}
	})
}

// missing returns a known change between two revisions, both included, that the watch wants and has not got.
func (h *history) missing(w *watcher, first, last int64, got []*change) *change {
	for i := first; i <= last; i++ {
		if r := h.revisions[i]; r != nil {
			for _, c := range r.changes {
				if w.wants(c) && !slices.ContainsFunc(got, func(g *change) bool { return g.revision == i && g.key == c.key }) {
					return c
				}
			}
		}
	}
	return nil
}

// awaited says what one of the watches still has to get, if anything.
func (h *history) awaited(watchers []*watcher) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, w := range watchers {
		if w.canceled || w.broken {
			continue
		}
		if w.next == 0 {
			return fmt.Errorf("%v is not created by %s", w, w.opened.member)
		}
		if c := h.missing(w, w.next, h.latest.revision, nil); c != nil {
			return fmt.Errorf("%v waits at %s for %v", w, w.opened.member, c)
		}
	}
	return nil
}
