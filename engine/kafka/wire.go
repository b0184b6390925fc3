package kafka

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/varints"
)

// ErrRequest means that the bytes of a connection are not a request that can be answered. The
// connection must be closed.
var ErrRequest = errors.New("kafka: malformed request")

// Request is a request of a client.
type Request struct {
	Key         int16
	Version     int16
	Correlation int32
	Client      string        // the name that the client gives itself
	Host        string        // the address of the client, as tools show it
	Listener    string        // the name of the listener that has received the request; empty for the default one
	Principal   string        // who has logged in, such as "User:alice"; empty if nobody has
	Former      string        // see access.Who
	Size        int           // size of the request in bytes
	Spent       time.Duration // time that the node has spent with the request so far, for the quotas
	Age         time.Duration // how long the connection has been open; 0 if that is not known
	// Body is nil if the client asks for the list of supported requests (ApiVersions) in a version that
	// the server does not support.
	Body kmsg.Request
	// Session is the place for the fetch session of the connection. If it is nil, the client gets no session.
	Session *FetchSession

	noTransaction bool // the access rules forbid the transactional id of a produce
	guessed       bool // the response names a leader that this node has only guessed, perhaps with an old epoch
	noEpoch       bool // the response has such a guess without its epoch

	fetches engine.FetchGroup // the partitions of a fetch

	release []func()        // passed on to Response.release
	later   []func()        // passed on to Response.later
	omitted func()          // passed on to Response.omitted
	opened  []record.Opened // results of Open for the batches of a produce, in the order of the request
}

// Open checks the batches of a produce request, which includes decompressing them. This takes long,
// so it should be done outside of the event loop. If Open is not called, the node checks the
// batches itself.
func (r *Request) Open(o *record.Opener) {
	produce, ok := r.Body.(*kmsg.ProduceRequest)
	if !ok {
		return
	}
	for i := range produce.Topics {
		for k := range produce.Topics[i].Partitions {
			r.opened = append(r.opened, o.Open(produce.Topics[i].Partitions[k].Records, 0))
		}
	}
}

// openedAt returns the result of Open for the n-th batch of the request, counted from 0.
func (r *Request) openedAt(n int) record.Opened {
	if n < len(r.opened) {
		return r.opened[n]
	}
	return record.Opened{}
}

// headerBytes is the size of the key, the version and the correlation id.
const headerBytes = 8

// ReadRequest reads a request from b. The length that precedes the request on a connection must not
// be in b. The result shares memory with b.
func ReadRequest(b []byte) (*Request, error) {
	r, rest, err := readHeader(b)
	if err != nil || r.Body == nil {
		return r, err
	}
	if len(rest) > largestFields {
		if fields := r.fieldBytes(rest); fields > largestFields {
			return nil, fmt.Errorf("%w: %s with %d bytes of fields; at most %d are accepted", ErrRequest, kmsg.NameForKey(r.Key), fields, largestFields)
		}
	}
	if err := r.Body.ReadFrom(rest); err != nil {
		return nil, fmt.Errorf("%w: %s version %d: %w", ErrRequest, kmsg.NameForKey(r.Key), r.Version, err)
	}
	if n := replaceTexts(r.Body); n > longestText {
		return nil, fmt.Errorf("%w: %s with a text of %d bytes; at most %d are accepted", ErrRequest, kmsg.NameForKey(r.Key), n, longestText)
	}
	return r, nil
}

// readHeader reads the header of a request. The result `body` is the encoded body, which is not
// decoded into r.Body yet. If the request is ApiVersions in a version that is not supported, r.Body
// is nil. For all other requests, such a version is an error.
func readHeader(b []byte) (r *Request, body []byte, err error) {
	if len(b) < headerBytes+2 {
		return nil, nil, fmt.Errorf("%w: %d bytes", ErrRequest, len(b))
	}
	be := binary.BigEndian
	r = &Request{Key: int16(be.Uint16(b)), Version: int16(be.Uint16(b[2:])), Correlation: int32(be.Uint32(b[4:])), Size: len(b)}
	offered := versionsOf(r.Key)
	if offered == nil {
		return nil, nil, fmt.Errorf("%w: request %d (%s) is not served", ErrRequest, r.Key, kmsg.NameForKey(r.Key))
	}
	if r.Version < offered.min || r.Version > offered.max {
		if r.Key == apiVersions {
			// ApiVersions is answered even if its version is not supported, because the answer lists the
			// supported versions.
			return r, nil, nil
		}
		return nil, nil, fmt.Errorf("%w: version %d of %s is not served, only %d to %d", ErrRequest, r.Version, kmsg.NameForKey(r.Key), offered.min, offered.max)
	}
	r.Body = kmsg.RequestForKey(r.Key)
	r.Body.SetVersion(r.Version)
	rest := b[headerBytes:]
	if n := int(int16(be.Uint16(rest))); n >= 0 {
		if len(rest) < 2+n {
			return nil, nil, fmt.Errorf("%w: the client's name is cut off", ErrRequest)
		}
		r.Client, rest = varints.UTF8(string(rest[2:2+n])), rest[2+n:]
	} else {
		rest = rest[2:]
	}
	if r.Body.IsFlexible() {
		tagged := cursor{b: rest, compact: true}
		if tagged.tags(); tagged.bad {
			return nil, nil, fmt.Errorf("%w: the tagged fields of the header are cut off", ErrRequest)
		}
		rest = tagged.b
	}
	return r, rest, nil
}

// Response answers a request.
type Response struct {
	Correlation int32
	Body        kmsg.Response // nil if the client gets no response, but has to pause
	// Pause is how long the next requests of the connection must wait, because the client exceeds a
	// quota. The response itself is sent at once.
	Pause time.Duration
	// Close means that the connection must be closed instead of sending the response. This happens
	// if the client wants no acknowledgements, but some of its records were refused. When the
	// connection ends, the client asks which node leads the partitions now.
	Close bool
	// Elsewhere is set together with Close for another reason: the node is cut off from its cluster or from a
	// replica, and other nodes may know better. The client should connect to one of them.
	Elsewhere bool

	release []func() // the Release functions of the engine's fetch responses
	later   []func() // see Finish
	omitted func()   // tells the fetch session of OmitRecords; may be nil
}

// Unfinished reports whether Finish has something to do.
func (r *Response) Unfinished() bool { return len(r.later) > 0 }

// Finish adds the parts of the body that take long to compute. It should be called outside of the event
// loop, while the bytes of the request are still unchanged. AppendTo calls it if nobody else has.
func (r *Response) Finish() {
	for _, f := range r.later {
		f()
	}
	r.later = nil
}

// Release returns the memory of fetched records to the node. Call it on the event loop, once
// nobody uses the records any more.
func (r *Response) Release() {
	for _, f := range r.release {
		f()
	}
	r.release = nil
}

// RecordBytes returns the size of the records in the response to a fetch, and 0 for other responses.
func (r *Response) RecordBytes() (sum int) {
	r.eachRecords(func(b *[]byte) { sum += len(*b) })
	return sum
}

// OmitRecords removes the records from the response to a fetch. The client will fetch them again.
// If the request had a Session, OmitRecords must be called on the event loop, before the next fetch.
func (r *Response) OmitRecords() {
	r.eachRecords(func(b *[]byte) { *b = []byte{} })
	if r.omitted != nil {
		r.omitted()
		r.omitted = nil
	}
}

func (r *Response) eachRecords(f func(*[]byte)) {
	fetched, ok := r.Body.(*kmsg.FetchResponse)
	if !ok {
		return
	}
	for i := range fetched.Topics {
		for k := range fetched.Topics[i].Partitions {
			f(&fetched.Topics[i].Partitions[k].RecordBatches)
		}
	}
}

// AppendTo appends the response with its length.
func (r *Response) AppendTo(dst []byte) []byte {
	r.Finish()
	start := len(dst)
	dst = append(dst, 0, 0, 0, 0)
	dst = binary.BigEndian.AppendUint32(dst, uint32(r.Correlation))
	if r.Body.IsFlexible() && r.Body.Key() != apiVersions {
		dst = append(dst, 0) // the header has no tagged fields
	}
	replaceTexts(r.Body)
	dst = r.Body.AppendTo(dst)
	binary.BigEndian.PutUint32(dst[start:], uint32(len(dst)-start-4))
	return dst
}
