package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

var (
	paused    = expect.Sometimes("a topic or a channel is paused or resumed")
	usedSpare = expect.Sometimes("a channel is created, emptied or deleted")
	restarted = expect.Sometimes("nsqd has started again")
)

// request calls the HTTP interface. The channel may be "".
func request(ctx context.Context, method, path, topic, channel string, body []byte) ([]byte, error) {
	query := url.Values{"topic": {topic}, "format": {"json"}}
	if channel != "" {
		query.Set("channel", channel)
	}
	r, err := http.NewRequestWithContext(ctx, method, fmt.Sprintf("http://%s:4151%s?%s", *host, path, query.Encode()), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return nil, err
	}
	answer, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", path, response.Status, answer)
	}
	return answer, errors.Join(err, response.Body.Close())
}

// post makes a request that may be repeated.
func post(path, topic, channel string) error {
	return load.Repeat(func(ctx context.Context) error {
		_, err := request(ctx, http.MethodPost, path, topic, channel, nil)
		return err
	})
}

func pauseOrResume(t *topic) {
	if verb := expect.OneOf("pause", "unpause", "unpause"); expect.OneIn(2) {
		paused(post("/topic/"+verb, t.name, "") == nil)
	} else {
		paused(post("/channel/"+verb, t.name, expect.OneOf(t.channels...).name) == nil)
	}
}

// useSpareChannel changes a channel that nobody consumes, which must not disturb the others.
func useSpareChannel(t *topic) {
	if !t.buffers {
		usedSpare(post("/channel/"+expect.OneOf("create", "empty", "delete"), t.name, expect.OneOf("spare", "spare#ephemeral")) == nil)
	}
}

// watcher finds out since when the process of nsqd runs. It leaves an ephemeral topic there, which no restart survives.
type watcher struct {
	marker string
	since  time.Time // whatever began later has reached the process that has the marker
}

// watch goes on while the workers are quiet, because a restart that is noticed late excuses more losses.
func (w *watcher) watch() {
	for ; expect.DuringFaults().Err() == nil; time.Sleep(200 * time.Millisecond) {
		_ = load.Try(w.look) // nsqd may be down
	}
}

func (w *watcher) look(ctx context.Context) error {
	if w.marker != "" {
		stats, err := request(ctx, http.MethodGet, "/stats", w.marker, "", nil)
		if err != nil || bytes.Contains(stats, []byte(w.marker)) {
			return err
		}
		restarted(true)
	}
	marker := fmt.Sprintf("marker-%d#ephemeral", time.Now().UnixNano())
	_, err := request(ctx, http.MethodPost, "/topic/create", marker, "", nil)
	if err == nil {
		w.marker, w.since = marker, time.Now()
	}
	return err
}
