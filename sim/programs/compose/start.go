package compose

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/lockstep-log/lockstep/sim/programs/image"
)

// start writes what later groups, the clients and the faults wait for.
func (g *group) start() {
	for _, name := range slices.Sorted(maps.Keys(g.DependsOn)) {
		if other := g.file.find(name); other != nil && other.client {
			g.warn("It does not wait for %s, because all clients start together, after the servers.", name)
		}
	}
	switch {
	case g.client:
		if g.healthCheck() != nil {
			g.note("healthcheck is not carried over, because nobody waits for a client.")
		}
	case g.job:
		g.set("once", "true")
		g.restart()
		if !g.awaited(types.ServiceConditionCompletedSuccessfully) {
			g.warn("It is taken for a job, because it never restarts and has no port. If it keeps running, remove once.")
		}
	default:
		g.ready()
		g.ports()
		g.restart()
		if g.mayBeJob() || (g.restartPolicy() == types.RestartPolicyNo && !g.serves()) {
			g.warn("It is taken for a server, which must keep running. If it is a job, replace ports by once: true.")
		}
	}
}

// restart writes the policy, unless it is the default of cluster files. That of Compose is to leave a service dead.
func (g *group) restart() {
	switch g.restartPolicy() {
	case "", types.RestartPolicyNo:
		g.set("restart", `"no"`)
	case types.RestartPolicyOnFailure:
		policy := g.Restart
		if g.Deploy != nil && g.Deploy.RestartPolicy != nil {
			policy = types.RestartPolicyOnFailure
			if most := g.Deploy.RestartPolicy.MaxAttempts; most != nil {
				policy += fmt.Sprint(":", min(*most, math.MaxInt32))
			}
		}
		g.set("restart", strconv.Quote(policy))
	}
}

// restartPolicy returns the value of restart or its equivalent in deploy, without a count. It is empty if neither is set.
func (g *group) restartPolicy() string {
	policy, _, _ := strings.Cut(g.Restart, ":")
	if g.Deploy != nil && g.Deploy.RestartPolicy != nil {
		policy = cmp.Or(g.Deploy.RestartPolicy.Condition, types.RestartPolicyAlways)
	}
	if policy == "none" {
		return types.RestartPolicyNo
	}
	return policy
}

// isJob reports whether the compose file shows that the service does its work and exits.
func (g *group) isJob() bool {
	if g.awaited(types.ServiceConditionCompletedSuccessfully) || (g.Deploy != nil && strings.HasSuffix(g.Deploy.Mode, "-job")) {
		return true
	}
	// What others depend on, and depends on nothing itself, is more often a database.
	isBase := len(g.DependsOn) == 0 && g.awaited(types.ServiceConditionStarted)
	return g.restartPolicy() == types.RestartPolicyNo && g.mayBeJob() && !isBase
}

// mayBeJob reports whether Compose would let the service end, and nothing shows that it is a server.
func (g *group) mayBeJob() bool {
	switch {
	case !slices.Contains([]string{"", types.RestartPolicyNo, types.RestartPolicyOnFailure}, g.restartPolicy()):
		return false
	case g.serves(), slices.ContainsFunc(g.file.groups, func(other *group) bool { return other.mentions(g) }):
		return false
	}
	return len(g.DependsOn) > 0 || (g.restartPolicy() != "" && (len(g.Command) > 0 || len(g.Entrypoint) > 0))
}

// serves reports whether the service has a port or a health check.
func (g *group) serves() bool {
	return len(g.Ports) > 0 || len(g.Expose) > 0 || g.healthCheck() != nil || g.awaited(types.ServiceConditionHealthy)
}

func (g *group) ready() {
	check := g.healthCheck()
	if check == nil {
		if g.awaited(types.ServiceConditionHealthy) {
			g.warn("No server waits for it, because the HEALTHCHECK of an image is not used. Write that command as ready.")
		}
		return
	}
	written, isList := g.written("healthcheck", "test").([]any)
	if !isList {
		written = []any{"CMD-SHELL", g.written("healthcheck", "test")}
	}
	if len(check) > len(written) { // the word CMD-SHELL has become two
		written = slices.Insert(slices.Clone(written), 1, nil)
	} else {
		written = written[1:]
	}
	value := "{run: " + sequence(g.words(written, check)) + ", " + timing(g.HealthCheck) + "}"
	if peer := g.laterPeer(); peer != nil {
		g.keys = append(g.keys, "# ready: "+value+" # may need "+peer.name)
		g.warn("ready is commented out, because the check may need a service that would only start after it.")
		return
	}
	g.set("ready", value)
}

// timing returns the keys of ready for a health check, with Docker's defaults.
func timing(h *types.HealthCheckConfig) string {
	value := func(d *types.Duration, usual time.Duration) time.Duration {
		if d == nil || *d <= 0 {
			return usual
		}
		return min(max(time.Duration(*d), time.Millisecond), 24*time.Hour) // the limits of a cluster file
	}
	text := fmt.Sprintf("interval: %v, timeout: %v", value(h.Interval, 30*time.Second), value(h.Timeout, 30*time.Second))
	if h.Retries != nil {
		text += fmt.Sprint(", retries: ", min(*h.Retries, math.MaxInt32))
	}
	if period := value(h.StartPeriod, 0); period > 0 {
		text += fmt.Sprintf(", start_period: %v, start_interval: %v", period, value(h.StartInterval, 5*time.Second))
	}
	return text
}

// healthCheck returns the command of the service's health check, or nil.
func (g *group) healthCheck() []string {
	h := g.HealthCheck
	switch {
	case h == nil || h.Disable || len(h.Test) < 2:
		return nil
	case h.Test[0] == "CMD":
		return h.Test[1:]
	case h.Test[0] == "CMD-SHELL":
		return slices.Concat([]string{"/bin/sh", "-c"}, h.Test[1:])
	}
	return nil
}

// ports lets the faults wait for the end of the first initialization, which few images can resume. A health check is not
// enough, because it may meet the private server that an entry script runs meanwhile.
func (g *group) ports() {
	const mostListed = 32
	exposed := slices.Clone(g.Expose)
	for _, p := range g.Ports {
		exposed = append(exposed, fmt.Sprintf("%d/%s", p.Target, cmp.Or(p.Protocol, "tcp")))
	}
	var ports []string
	for _, port := range image.TCPPorts(exposed) {
		number := fmt.Sprint(port)
		from, _ := g.file.original.find([]any{g.written("ports"), g.written("expose")}, func(f field) bool {
			return f.isLast && strings.TrimSuffix(f.value, "/tcp") == number
		})
		ports = append(ports, referring(from.text, number))
	}
	if len(ports) == 0 || len(ports) > mostListed {
		g.set("ports", "auto")
		return
	}
	g.set("ports", sequence(ports))
}
