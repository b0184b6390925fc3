package embedded

import (
	"fmt"
	"log/slog"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// idMeter shows what the copies on a live node remember of the ids of ProposeOnce. Only the event loop calls its methods.
type idMeter struct {
	ids, reach *prometheus.GaugeVec
	reused     prometheus.Counter

	log      *slog.Logger
	logged   time.Time // when a reused id was last logged
	unlogged int       // reused ids since then
}

// reuseLogEvery limits the warnings about reused ids, because a program that reuses one usually reuses many.
const reuseLogEvery = 10 * time.Second

func newIDMeter(log *slog.Logger) *idMeter {
	return &idMeter{
		log: log,
		ids: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "lockstep_remembered_ids", Help: "The ids of ProposeOnce that this node's copy of a state remembers.",
		}, []string{"partition"}),
		reach: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "lockstep_remembered_ids_reach_seconds", Help: "How far back these ids reach at least: for how long the copy has had the oldest one.",
		}, []string{"partition"}),
		reused: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "lockstep_reused_ids_total", Help: "The commands that this node's copies have dropped, because their id was used for another command before.",
		}),
	}
}

func (m *idMeter) collectors() []prometheus.Collector {
	return []prometheus.Collector{m.ids, m.reach, m.reused}
}

// show sets the gauges of a partition, or removes them if the node has no copy of it.
func (m *idMeter) show(partition, ids int, reach time.Duration, hasCopy bool) {
	label := strconv.Itoa(partition)
	if !hasCopy {
		m.ids.DeleteLabelValues(label)
		m.reach.DeleteLabelValues(label)
		return
	}
	m.ids.WithLabelValues(label).Set(float64(ids))
	m.reach.WithLabelValues(label).Set(reach.Seconds())
}

// reuse is replicated.Live.Reused.
func (m *idMeter) reuse(id string) {
	m.reused.Inc()
	if !m.logged.IsZero() && time.Since(m.logged) < reuseLogEvery {
		m.unlogged++
		return
	}
	// The event loop must not wait for the program's logger.
	go m.log.Warn("an id of ProposeOnce was used again for another command, "+
		"which was not applied; give each command an id of its own",
		"id", fmt.Sprintf("%.200s", id), "notLogged", m.unlogged)
	m.logged = time.Now()
	m.unlogged = 0
}
