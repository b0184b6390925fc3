package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/simtest/expect"
)

var monitored = expect.Sometimes("a page for monitoring is read during the faults")

// get reads a page of a node's address for monitoring.
func get(ctx context.Context, address, path string) error {
	answer, err := http.DefaultClient.Do(must(http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+path, nil)))
	if err != nil {
		return err
	}
	defer release(answer.Body)
	text, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode == http.StatusOK {
		return err
	}
	// With logins, the console is closed to other machines. The previous release does not know the key that opens it.
	isConsole := slices.Contains([]string{"/", "/overview", "/status"}, path)
	if useLogin && isConsole && answer.StatusCode == http.StatusForbidden {
		return nil
	}
	expect.Always(answer.StatusCode == http.StatusServiceUnavailable, "monitoring answers with 200 or 503", path, answer.Status, string(text))
	return fmt.Errorf("%s%s: %s", address, path, text)
}

// monitor reads what probes, Prometheus and the console read.
func monitor() {
	for ; pause(); time.Sleep(time.Second / 2) {
		monitored(attempt("monitor", func(ctx context.Context) error {
			return get(ctx, oneOf(addresses("9201")...), oneOf("/", "/overview", "/status", "/metrics", "/healthz", "/readyz"))
		}))
	}
}

// awaitHealth checks that the cluster recovers completely without an operator.
func awaitHealth() {
	for _, address := range addresses("9201") {
		eventually("each node becomes ready", func(ctx context.Context) error { return get(ctx, address, "/readyz") })
	}
	eventually("each replica becomes whole and in sync", func(ctx context.Context) error {
		status, err := adapter.AskStatus(asAdmin(ctx), addresses("9101"))
		expect.Always(len(status.DifferingReplicas) == 0, "replicas do not differ", status.DifferingReplicas)
		for _, p := range status.Partitions {
			broken := slices.ContainsFunc(p.Held, func(r adapter.ReplicaStatus) bool { return !r.Whole() })
			if broken || p.Leader == 0 || len(p.Held) != len(p.Replicas) || len(p.ISR) != len(p.Replicas) {
				return fmt.Errorf("%+v", p)
			}
		}
		return err
	})
}
