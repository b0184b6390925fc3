package main

import (
	"bytes"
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

	web = http.Client{Timeout: 2 * time.Second}
)

// request calls the HTTP interface. The channel may be "".
func request(method, path, topic, channel string, body []byte) ([]byte, error) {
	query := url.Values{"topic": {topic}, "format": {"json"}}
	if channel != "" {
		query.Set("channel", channel)
	}
	r, err := http.NewRequest(method, fmt.Sprintf("http://%s:4151%s?%s", *host, path, query.Encode()), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	response, err := web.Do(r)
	if err != nil {
		return nil, err
	}
	answer, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", path, response.Status, answer)
	}
	return answer, errors.Join(err, response.Body.Close())
}

func post(path, topic, channel string) error {
	_, err := request(http.MethodPost, path, topic, channel, nil)
	return err
}

func pauseOrResume() {
	t, verb := oneOf(topics...), oneOf("pause", "unpause", "unpause")
	paused(oneOf(
		func() error { return post("/topic/"+verb, t.name, "") },
		func() error { return post("/channel/"+verb, t.name, oneOf(t.channels...).name) },
	)() == nil)
}

// useSpareChannel changes a channel that nobody consumes, which must not disturb the others.
func useSpareChannel() {
	if t := oneOf(topics...); !t.buffers {
		usedSpare(post("/channel/"+oneOf("create", "empty", "delete"), t.name, oneOf("spare", "spare#ephemeral")) == nil)
	}
}

// watcher finds out since when the process of nsqd runs. It leaves an ephemeral topic there, which no restart survives.
type watcher struct {
	marker string
	since  time.Time // whatever began later has reached the process that has the marker
}

func (w *watcher) look() error {
	if w.marker != "" {
		stats, err := request(http.MethodGet, "/stats", w.marker, "", nil)
		if err != nil || bytes.Contains(stats, []byte(w.marker)) {
			return err
		}
		restarted(true)
	}
	marker := fmt.Sprintf("marker-%d#ephemeral", time.Now().UnixNano())
	err := post("/topic/create", marker, "")
	if err == nil {
		w.marker, w.since = marker, time.Now()
	}
	return err
}
