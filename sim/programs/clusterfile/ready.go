package clusterfile

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/internal/input"
	"github.com/lockstep-log/lockstep/sim/programs/binaries"
)

// readyKeys has the keys below ready. Those of the timing are spelled as in Compose.
var readyKeys = []string{"run", "interval", "timeout", "retries", "start_period", "start_interval"}

// ready reads a command, or a mapping with a command and its timing.
func (r *reader) ready(n *yaml.Node) (*command, binaries.Timing) {
	const example = "run: pg_isready"
	isKey := func(e entry) bool { return slices.Contains(readyKeys, e.name) }
	if n == nil || n.Kind != yaml.MappingNode || !slices.ContainsFunc(r.entries(n, "ready", example), isKey) {
		return r.command(n, "ready"), binaries.Timing{}
	}
	keys := r.fields(n, "ready", example, readyKeys...)
	if keys["run"] == nil {
		r.fail(n, "ready has no command; add one, as in %s", example)
	}
	duration := func(key string) time.Duration {
		t := r.optional(keys[key], key)
		if t != nil && strings.Contains(t.Text, "${") {
			r.fail(t.at, "%s cannot have variables; write a time such as 10s", key)
		}
		return r.duration(t, scope{used: r.used, budget: &r.budget}, key, 0)
	}
	timing := binaries.Timing{
		Interval: duration("interval"), Timeout: duration("timeout"),
		StartPeriod: duration("start_period"), StartInterval: duration("start_interval"),
	}
	if timing.StartInterval > 0 && timing.StartPeriod == 0 {
		r.fail(keys["start_interval"], "start_interval only applies during start_period; add that, or write interval")
	}
	if n := keys["retries"]; n != nil {
		retries, err := input.Uint(r.word(n, "retries"), 31)
		if err != nil {
			r.fail(n, "retries: %w", err)
		}
		timing.Retries = int(retries)
	}
	return r.command(keys["run"], "ready"), timing
}

var splitNumber = regexp.MustCompile(`^\d\d?[,\pZ]\d{3}$`)

// listOfPorts reads a list or a single value.
func (r *reader) listOfPorts(n *yaml.Node) (all []template) {
	if n != nil && n.Kind == yaml.ScalarNode && splitNumber.MatchString(n.Value) {
		r.fail(n, "%q may be one port or two; write a number without separators, or a list such as [80, 443]", n.Value)
	}
	for _, w := range r.words(n, "a port") {
		all = append(all, template{Text: w.name, at: w.key})
	}
	return all
}

// ports returns the value for binaries.Machine.Ports.
func (r *reader) ports(list []template, s scope) (ports []uint16) {
	for _, t := range list {
		text := strings.TrimSpace(r.expand(t, s))
		if len(list) == 1 && strings.EqualFold(text, "auto") {
			return []uint16{}
		}
		port, err := strconv.ParseUint(strings.TrimSuffix(text, "/tcp"), 10, 16)
		if err != nil || port == 0 {
			r.fail(t.at, "%q is no TCP port; write the numbers that the server itself listens on, as in ports: [5432], or only auto", text)
			return nil
		}
		ports = append(ports, uint16(port))
	}
	return ports
}
