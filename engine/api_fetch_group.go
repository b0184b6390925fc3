package engine

// FetchGroup joins the fetches that belong to one request of a client. As soon as one of them is
// answered, the others stop waiting for more records and are answered, too. The zero value is ready
// for use.
type FetchGroup struct {
	// MaxBytes limits what the fetches read together; 0 means no limit. They share it in the order in which
	// they were made. The last one that gets records may exceed it by a batch, and later ones get none.
	MaxBytes int

	ended    bool
	waiting  []func() // each function answers one waiting fetch
	bytes    int      // what the fetches have read so far
	reserved int      // what their unfinished reads are expected to return
	deferred []func() // each function continues a fetch that waits whether these reads leave room for it
	resuming bool     // resume is running
}

// End makes the fetches stop waiting for more records. They are answered with what they have. End must be
// called on the event loop.
func (g *FetchGroup) End() {
	if g == nil || g.ended {
		return
	}
	waiting := g.waiting
	g.ended, g.waiting = true, nil
	for _, answer := range waiting {
		answer()
	}
}

// room returns how many bytes a fetch of the group may read.
func (g *FetchGroup) room(f *fetch) int {
	if g == nil || g.MaxBytes <= 0 {
		return f.request.MaxBytes
	}
	return min(f.request.MaxBytes, g.MaxBytes-g.reserved-(g.bytes-f.counted))
}

// reserve changes the bytes that the group's unfinished reads are expected to return.
func (g *FetchGroup) reserve(bytes int64) {
	if g != nil {
		g.reserved += int(bytes)
	}
}

// resume continues the deferred fetches, as far as it is known whether there is room for them.
func (g *FetchGroup) resume() {
	if g == nil || g.resuming {
		return
	}
	g.resuming = true
	for len(g.deferred) > 0 && (g.reserved == 0 || g.bytes+g.reserved < g.MaxBytes) {
		next := g.deferred[0]
		g.deferred = g.deferred[1:]
		next()
	}
	g.resuming = false
}
