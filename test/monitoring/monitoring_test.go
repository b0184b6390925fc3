package monitoring

import (
	"encoding/json"
	"log/slog"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/rulefmt"
	"github.com/prometheus/prometheus/promql/parser"
)

const dir = "../../deploy/monitoring/"

var promQL = parser.NewParser(parser.Options{})

func alerts(t *testing.T) []rulefmt.Rule {
	t.Helper()
	groups, errs := rulefmt.ParseFile(dir+"alerts.yaml", false, model.UTF8Validation, promQL, slog.New(slog.DiscardHandler))
	for _, err := range errs {
		t.Error(err)
	}
	if t.Failed() || len(groups.Groups) != 1 {
		t.Fatalf("the file has %d groups of rules", len(groups.Groups))
	}
	return groups.Groups[0].Rules
}

// query is an expression of the dashboard.
type query struct{ panel, expr, legend string }

// variables replaces the variables in the dashboard's expressions by values, as Grafana does.
var variables = strings.NewReplacer("$job", "lockstep", "$__rate_interval", "5m")

func dashboard(t *testing.T) (all []query) {
	t.Helper()
	b, err := os.ReadFile(dir + "dashboard.json")
	if err != nil {
		t.Fatal(err)
	}
	var board struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr, LegendFormat string }
		}
	}
	if err := json.Unmarshal(b, &board); err != nil {
		t.Fatal(err)
	}
	for _, p := range board.Panels {
		for _, target := range p.Targets {
			all = append(all, query{p.Title, variables.Replace(target.Expr), target.LegendFormat})
		}
	}
	if len(all) < 10 {
		t.Fatalf("the dashboard has only %d queries", len(all))
	}
	return all
}

// checkSelectors checks that the nodes have the metrics and the labels that an expression selects.
func checkSelectors(t *testing.T, where, expr string, all []series) {
	t.Helper()
	e, err := promQL.ParseExpr(expr)
	if err != nil {
		t.Errorf("%s: %v", where, err)
		return
	}
	for _, matchers := range parser.ExtractSelectors(e) {
		found := false
		for i := range all {
			found = found || selects(matchers, all[i].labels)
		}
		if !found {
			t.Errorf("%s: no node has a metric for %v", where, matchers)
		}
	}
}

// selects reports whether a series has all labels of the matchers, and the right values.
func selects(matchers []*labels.Matcher, l labels.Labels) bool {
	for _, m := range matchers {
		if !l.Has(m.Name) || !m.Matches(l.Get(m.Name)) {
			return false
		}
	}
	return true
}

// These expressions find the labels that the legend of a panel uses, and those that the annotations of
// an alert use.
var (
	legendLabel     = regexp.MustCompile(`{{ *(\w+) *}}`)
	annotationLabel = regexp.MustCompile(`\$labels\.(\w+)`)
)

// checkLabels checks that the result of a query has the labels that a text uses.
func checkLabels(t *testing.T, where, text string, use *regexp.Regexp, result labels.Labels) {
	t.Helper()
	for _, name := range use.FindAllStringSubmatch(text, -1) {
		if !result.Has(name[1]) {
			t.Errorf("%s uses the label %s, but the result has only %v", where, name[1], result)
		}
	}
}

// slow returns a change that adds 100 slow operations per minute to a histogram of durations. As the
// buckets are cumulative, it adds them to every bucket with a bound of 2 seconds or more.
func slow(metric, label, value string) change {
	return func(s *series, minute int) float64 {
		if s.labels.Get(labels.MetricName) != metric || s.labels.Get(label) != value {
			return s.value
		}
		if le, err := strconv.ParseFloat(s.labels.Get("le"), 64); err != nil || le < 2 {
			return s.value
		}
		return s.value + float64(minute)*100
	}
}

// rises returns a change that adds 1 per minute to a counter.
func rises(metric string) change {
	return func(s *series, minute int) float64 {
		if s.labels.Get(labels.MetricName) != metric {
			return s.value
		}
		return s.value + float64(minute)
	}
}

// faults maps each alert to a change of the metrics that must make the alert fire.
var faults = map[string]change{
	"LockstepNodeDown":                set("up", 0),
	"LockstepPartitionWithoutLeader":  set("lockstep_partition_leader", 0),
	"LockstepReplicasDiffer":          set("lockstep_partition_replicas_differ", 1),
	"LockstepWritesRefused":           set("lockstep_partition_in_sync_replicas", 1),
	"LockstepReplicasOutOfSync":       set("lockstep_partition_in_sync_replicas", 2),
	"LockstepReplicaFenced":           set("lockstep_partition_replica_serves", 0),
	"LockstepDamagedFiles":            set("lockstep_damaged_files", 1),
	"LockstepDiskAlmostFull":          set("lockstep_disk_free_bytes", 1),
	"LockstepLimitAlmostReached":      set("lockstep_bound_used_items", 90_000),
	"LockstepDiskFull":                set("lockstep_disk_full", 1),
	"LockstepDiskHangs":               set("lockstep_disk_stalled_seconds", 40),
	"LockstepDamagedFrames":           rises("lockstep_network_dropped_frames_total"),
	"LockstepSlowDisk":                slow("lockstep_disk_sync_seconds_bucket", "directory", "journal"),
	"LockstepSlowProduce":             slow("lockstep_kafka_request_seconds_bucket", "request", "Produce"),
	"LockstepConsumerStuck":           set("lockstep_partition_high_watermark", 1000),
	"LockstepTransactionHangs":        set("lockstep_partition_oldest_transaction_seconds", 901),
	"LockstepTooManyProducers":        set("lockstep_partition_producers", 220_000),
	"LockstepWrongClock":              set("lockstep_clock_ahead_seconds", -60),
	"LockstepConnectionsAlmostUsedUp": set("lockstep_bound_used_connections", 1e9),

	"LockstepTransactionalIdsAlmostUsedUp": set("lockstep_transactional_ids_needed", 55_000),
}

// TestMonitoringFitsTheMetrics starts a cluster and gives its metrics to Prometheus' engine. Every
// panel must show something. No alert may fire while the cluster is healthy, and each must fire after
// its fault.
func TestMonitoringFitsTheMetrics(t *testing.T) {
	c := startCluster(t)
	c.use(t)
	all := scrape(t, c)
	// The disk of this machine may be almost full, and an alert would fire. So the healthy metrics
	// report a lot of free space.
	healthy := newHistory(t, all, set("lockstep_disk_free_bytes", 1e18))
	for _, q := range dashboard(t) {
		checkSelectors(t, "panel "+q.panel, q.expr, all)
		result := healthy.query(t, q.expr)
		if len(result) == 0 {
			t.Errorf("panel %s is empty: %s", q.panel, q.expr)
			continue
		}
		checkLabels(t, "panel "+q.panel, q.legend, legendLabel, result[0].Metric)
	}
	rules := alerts(t)
	emptied := newHistory(t, all, func(s *series, _ int) float64 {
		switch s.labels.Get(labels.MetricName) {
		case "lockstep_partition_high_watermark", "lockstep_partition_log_start_offset":
			return 1000
		}
		return s.value
	})
	for i := range rules {
		if name := rules[i].Alert; name == "LockstepConsumerStuck" && len(emptied.query(t, rules[i].Expr)) > 0 {
			t.Errorf("%s counts records that were deleted", name)
		}
	}
	for i := range rules {
		rule := &rules[i]
		checkSelectors(t, rule.Alert, rule.Expr, all)
		if result := healthy.query(t, rule.Expr); len(result) > 0 {
			t.Errorf("%s fires in a healthy cluster: %v", rule.Alert, result)
		}
		fault := faults[rule.Alert]
		if fault == nil {
			t.Errorf("the test has no fault for %s", rule.Alert)
			continue
		}
		result := newHistory(t, all, fault).query(t, rule.Expr)
		if len(result) == 0 {
			t.Errorf("%s does not fire", rule.Alert)
			continue
		}
		for _, text := range rule.Annotations {
			checkLabels(t, rule.Alert, text, annotationLabel, result[0].Metric)
		}
	}
}
