package ship

import (
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// mostOvertaken is how many later requests must be answered before a missing piece counts as lost.
const mostOvertaken = 3

// A piece is requested again before its timeout if two conditions hold: the wait has lasted at
// least repeatFactor times as long as for recent pieces, and at least 1/repeatFraction of
// ChunkTimeout.
const (
	repeatFactor   = 4
	repeatFraction = 16
)

// mostDoublings limits how often the timeout is doubled when answers are late.
const mostDoublings = 3

// A download requests the pieces of one file and returns them in order. It verifies each piece by
// its own checksum. The caller verifies the whole file.
type download struct {
	pace
	s     *Ship
	x     *transfer
	group env.GroupID
	ref   Ref              // identifies the manifest to fetch; zero for any other file
	file  machine.FileInfo // the file to fetch; its name is empty for the manifest

	sources  []env.NodeID // nodes that may still deliver this file
	current  int          // index in sources of the node that is asked now
	failures int          // failures of the current source since the last piece arrived
	misses   int          // failed attempts with any source since the last piece arrived
	busy     int          // "busy" answers since the last piece; many of them count as a failure
	answers  error        // why nodes were removed from `sources`; nil if none was

	next   int64    // offset of the first byte for which there is no piece yet
	pieces []*piece // the next pieces that the method `take` returns, in order; at most Window
	timer  env.Timer
	wake   func() // resumes the task that waits for the first piece
	err    error  // why the download failed

	holders  []env.NodeID // nodes that have a copy, perhaps a damaged one
	lacking  []env.NodeID // nodes that have no copy, or a shorter one
	servedBy env.NodeID   // node that sent the first piece; reset when the download starts again
	// mixed is true if the bytes come from several nodes, or partly from this node's disk. If the
	// file's checksum is then wrong, it is unknown which copy is damaged.
	mixed    bool
	restarts int // how often the download has started from the beginning again
}

// pace determines how long a download waits for an answer.
type pace struct {
	doublings   uint          // how many times the timeout is doubled, because the link is slow
	fastAnswers int           // answers in a row that took at most a quarter of the timeout
	typical     time.Duration // time within which recent answers arrived; 0 before the first answer
}

// piece is a part of the file that is being fetched.
type piece struct {
	off       int64
	count     int
	due       time.Duration // when the piece may be requested
	allowed   time.Duration // when the limit of bytes per second allows that; at most `due`
	at        time.Duration // when the piece was last requested
	expires   time.Duration
	asked     bool
	refused   bool       // whether the piece waits because the source was busy
	repeated  bool       // whether the piece was requested again before its timeout
	reminders uint       // how often the wait before the next reminder is doubled; see remind
	overtaken int        // number of later requests that were answered before this one
	questions []question // all requests for this piece; the answer to any of them is accepted
	data      []byte     // content; nil until it arrives
}

// question is one request for a piece. A repeated request has an id of its own. So each answer
// shows which request it belongs to, and how long it took.
type question struct {
	id    uint64
	at    time.Duration
	aside bool // it went to another node than the current source
}

// question returns the request with this id and its piece, or nil if the download has no such
// request.
func (d *download) question(id uint64) (*piece, question) {
	for _, p := range d.pieces {
		for _, q := range p.questions {
			if q.id == id {
				return p, q
			}
		}
	}
	return nil, question{}
}

func (x *transfer) download(ref Ref, f machine.FileInfo, sources []env.NodeID, from int64) *download {
	d := &download{s: x.s, x: x, group: x.group, ref: ref, file: f, sources: sources, next: from, mixed: from > 0}
	if len(sources) == 0 {
		d.err = fmt.Errorf("%w: no other node has it", ErrSources)
	}
	x.s.downloads = append(x.s.downloads, d)
	x.fetching = append(x.fetching, d)
	return d
}

func (d *download) close() {
	d.stopTimer()
	d.x.fetching = slices.DeleteFunc(d.x.fetching, func(o *download) bool { return o == d })
	d.s.downloads = slices.DeleteFunc(d.s.downloads, func(o *download) bool { return o == d })
}

// take waits for the next bytes of the file and returns them.
func (d *download) take(t *env.Task, stopped func() error) ([]byte, error) {
	d.fill()
	for {
		if err := stopped(); err != nil {
			return nil, err
		}
		if d.err != nil {
			return nil, d.err
		}
		if len(d.pieces) > 0 && d.pieces[0].data != nil {
			data := d.pieces[0].data
			d.pieces = slices.Delete(d.pieces, 0, 1)
			d.fill()
			return data, nil
		}
		t.Await(func(done func()) { d.wake = done })
	}
}

// resume wakes the task that waits inside the method `take`, if there is one. The task then checks
// its conditions again.
func (d *download) resume() {
	if wake := d.wake; wake != nil {
		d.wake = nil
		wake()
	}
}

// fill adds pieces to be requested until the window is full.
func (d *download) fill() {
	for d.err == nil && len(d.pieces) < d.s.cfg.Window && d.next < d.file.Bytes {
		p := &piece{off: d.next, count: int(min(d.file.Bytes-d.next, int64(d.s.cfg.ChunkBytes)))}
		p.due = d.allowedAt(p.count)
		d.pieces = append(d.pieces, p)
		d.next += int64(p.count)
	}
	d.requestDue()
}

// requestDue requests the pieces that may be requested now. Then it sets a timer for the earlier of
// two times: when the next piece may be requested, and when the next missing answer counts as late.
func (d *download) requestDue() {
	d.stopTimer()
	if d.err != nil {
		return
	}
	now := d.s.now()
	first := time.Duration(-1)
	for _, p := range d.pieces {
		if p.data != nil {
			continue
		}
		if !p.asked && p.due <= now {
			d.ask(p, now)
		}
		at := p.due
		if p.asked {
			at = d.repeat(p, now)
		}
		if first < 0 || at < first {
			first = at
		}
	}
	if first >= 0 {
		d.timer = d.s.env.Clock.AfterFunc(first-now, d.expire)
	}
}

func (d *download) stopTimer() {
	if d.timer != nil {
		d.timer.Stop()
		d.timer = nil
	}
}

func (d *download) ask(p *piece, now time.Duration) {
	p.asked, p.repeated, p.overtaken, p.at, p.expires = true, false, 0, now, now+d.timeout()
	d.send(p)
}

// repeat requests a piece again if it takes much longer than others did. On a fast link a lost
// frame then costs less than a timeout. The result is the time at which to check the piece again.
func (d *download) repeat(p *piece, now time.Duration) time.Duration {
	if d.typical == 0 || p.repeated {
		return p.expires
	}
	at := p.at + max(repeatFactor*d.typical, d.s.cfg.ChunkTimeout/repeatFraction)
	switch {
	case at >= p.expires:
		return p.expires
	case at > now:
		return at
	case d.s.receive.free > now && !d.x.urgent(): // the limit of bytes per second allows no request yet
		return min(d.s.receive.free, p.expires)
	}
	d.allowedAt(p.count)
	p.repeated = true
	d.send(p)
	return p.expires
}

func (d *download) send(p *piece) { d.sendTo(d.sources[d.current], p) }

func (d *download) sendTo(node env.NodeID, p *piece) {
	q := question{id: d.s.nextID(), at: d.s.now(), aside: node != d.sources[d.current]}
	p.questions = append(p.questions, q)
	o := &wire.Fetch{
		ID: q.id, Index: d.ref.Index, Term: d.ref.Term,
		File: d.file.Name, FileBytes: d.file.Bytes, FileSum: d.file.Sum, Offset: p.off, Length: uint32(p.count),
		Urgent: d.x.urgent(),
	}
	d.s.port.Send(node, wire.Message{Group: d.group, Control: o})
}

// timeout returns how long the download waits for an answer. If commits wait for a snapshot, and one source lacks the file, a
// source that has not sent any of it gets little time. It may be down, and the leader can offer a newer snapshot at once.
func (d *download) timeout() time.Duration {
	if d.answers != nil && d.x.urgent() && !slices.Contains(d.holders, d.sources[d.current]) {
		return d.s.cfg.ChunkTimeout / 4 << d.doublings
	}
	return d.s.cfg.ChunkTimeout << d.doublings
}

// requestLater schedules another request for a piece.
func (d *download) requestLater(p *piece, wait time.Duration) {
	now := d.s.now()
	p.asked = false
	p.allowed = d.allowedAt(p.count)
	p.due, p.refused = max(now+wait, p.allowed), wait > 0
}

// expire is called by the timer when a piece may be requested, or when an answer is late. If
// several pieces are late, only the first one is requested again, and the others get more time. On
// a slow link all pieces are late, and repeating all requests would make the link even slower. But
// if the download switches to another node, it requests all missing pieces from that node.
func (d *download) expire() {
	d.timer = nil
	if d.s.closed {
		return
	}
	now := d.s.now()
	if late := d.late(now); late != nil {
		d.doublings, d.fastAnswers = min(d.doublings+1, mostDoublings), 0
		for _, p := range d.pieces {
			p.expires = max(p.expires, now+d.timeout())
		}
		d.requestLater(late, 0)
		d.failures++
		source := d.sources[d.current]
		d.miss(fmt.Errorf("node %d does not answer", source))
		d.leaveIfSilent(source, late.at)
		d.dropFormerMembers()
	}
	d.requestDue()
}

// late returns the first piece whose answer is late.
func (d *download) late(now time.Duration) *piece {
	for _, p := range d.pieces {
		if p.asked && p.data == nil && p.expires <= now {
			return p
		}
	}
	return nil
}

// fail ends the download with an error.
func (d *download) fail(last error) {
	what := d.file.Name
	if what == "" {
		what = "the manifest"
	}
	d.err = fmt.Errorf("%w: %s: %w", ErrSources, what, errors.Join(d.answers, last))
	d.resume()
}

// answer handles a chunk, which is the answer to a request for a piece. It returns false if the
// chunk belongs to another download.
func (d *download) answer(from env.NodeID, o *wire.Chunk) bool {
	p, q := d.question(o.ID)
	if p == nil {
		return false
	}
	if d.err != nil || p.data != nil || o.File != d.file.Name || !slices.Contains(d.sources, from) {
		return true
	}
	current := d.sources[d.current] == from
	switch {
	case o.Code == wire.OK && d.matches(p, o):
		d.accept(p, q, from, o)
		if q.aside && !current {
			d.switchTo(slices.Index(d.sources, from)) // it has delivered first, although it was asked later
		}
	case !current && (!q.aside || o.Code != wire.Gone):
		// Ignore errors of this source, because the download uses another one.
	case o.Code == wire.OK:
		d.requestLater(p, 0)
		d.failures++
		d.miss(fmt.Errorf("node %d sent wrong pieces", from))
	case o.Code == wire.Busy:
		d.handleBusy(p, from)
	case o.Code == wire.Gone:
		d.lacking = append(d.lacking, from)
		d.drop(from, fmt.Errorf("node %d: %w", from, ErrGone))
	case o.Code == wire.Damaged:
		d.holds(from)
		d.drop(from, fmt.Errorf("node %d: %w", from, ErrDamaged))
	default:
		d.drop(from, fmt.Errorf("node %d: %s", from, o.Code))
	}
	d.requestDue()
	d.resume()
	return true
}

// handleBusy handles the answer "busy". A node that is busy for a whole timeout counts as one
// that does not answer.
func (d *download) handleBusy(p *piece, from env.NodeID) {
	const parts = 8 // a busy node is asked again after 1/parts of the timeout
	d.s.stats.Busy++
	d.requestLater(p, d.s.cfg.ChunkTimeout/parts)
	if d.busy++; d.busy >= parts*d.s.cfg.Window {
		d.busy = 0
		d.failures++
		d.miss(fmt.Errorf("node %d is busy", from))
	}
}

// matches reports whether a chunk is the piece that was requested.
func (*download) matches(p *piece, o *wire.Chunk) bool {
	return o.Offset == p.off && len(o.Data) == p.count && o.Sum == chunkSum(o.File, o.Offset, o.Data)
}

func (d *download) holds(node env.NodeID) {
	if !slices.Contains(d.holders, node) {
		d.holders = append(d.holders, node)
	}
}

// copies returns the nodes whose copies are worth putting together. If any node has one, the beginning of the file on a
// replica that is behind may help, too.
func (d *download) copies() []env.NodeID {
	if len(d.holders) > 0 {
		for _, node := range d.lacking {
			d.holds(node)
		}
	}
	return d.holders
}

func (d *download) accept(p *piece, q question, from env.NodeID, o *wire.Chunk) {
	d.holds(from)
	took := d.s.now() - q.at
	d.s.stats.ReceivedBytes += int64(p.count)
	d.failures, d.misses, d.busy = 0, 0, 0
	if d.servedBy == 0 {
		d.servedBy = from
	}
	d.mixed = d.mixed || d.servedBy != from
	p.data = o.Data
	d.typical = max(took, d.typical-d.typical/8, 1)
	d.countOvertaken(p, q)
	d.x.delivered(from)
	if d.doublings == 0 || took > d.timeout()/4 {
		d.fastAnswers = 0
	} else if d.fastAnswers++; d.fastAnswers >= d.s.cfg.Window {
		d.doublings, d.fastAnswers = d.doublings-1, 0
	}
}

// countOvertaken is called when request q was answered. A piece that was requested before q and has
// not arrived may be lost. It is requested again after a few answers to later requests. But if it
// was requested much earlier than q, it is requested again immediately. A broken connection may
// have lost all pieces of a window, and waiting for the timeout of each of them would take long.
func (d *download) countOvertaken(answered *piece, q question) {
	for _, p := range d.pieces {
		long := p.at+d.s.cfg.ChunkTimeout/2 <= q.at
		switch {
		case p.data != nil || !p.asked:
			continue
		case long:
			d.requestLater(p, 0)
			continue
		case p.at > q.at || p.off > answered.off:
			continue
		}
		if p.overtaken++; p.overtaken >= min(mostOvertaken, d.s.cfg.Window-1) {
			d.requestLater(p, 0)
		}
	}
}

// restart fetches the file from the beginning again, because its checksum is wrong. If one node has
// sent all of it, that node gets a damage report and is not asked again.
func (d *download) restart() error {
	d.restarts++
	switch {
	case d.err != nil:
		return d.err
	case !d.mixed && d.servedBy == 0:
		d.fail(errors.New("the checksum of the empty file is wrong"))
		return d.err
	case d.mixed && d.restarts > rounds*len(d.sources):
		d.fail(errors.New("the pieces of several nodes do not fit together"))
		return d.err
	}
	d.pieces, d.next = nil, 0
	if bad := d.servedBy; !d.mixed && bad != 0 {
		report := &wire.DamageReport{File: d.file.Name, FileBytes: d.file.Bytes, FileSum: d.file.Sum}
		d.s.port.Send(bad, wire.Message{Group: d.group, Control: report})
		d.drop(bad, fmt.Errorf("node %d: its copy is %w", bad, ErrDamaged))
	}
	d.servedBy, d.mixed = 0, false
	return d.err
}

// chunkSum returns the checksum of a chunk, which covers the file name, the offset and the data.
func chunkSum(file string, off int64, data []byte) uint32 {
	var at [8]byte
	for i := range at {
		at[i] = byte(off >> (8 * i))
	}
	sum := crc32.Update(0, castagnoli, []byte(file))
	return crc32.Update(crc32.Update(sum, castagnoli, at[:]), castagnoli, data)
}
