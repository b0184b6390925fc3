package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
)

// delayRounds is the default number of runs for each row and cluster.
const delayRounds = 3

// delayOptions are the flags of the part delays.
type delayOptions struct {
	rows, results, plot string
	rate                float64
	partitions, backlog int
	length, warmUp      time.Duration
}

func (o *delayOptions) addFlags() {
	flag.StringVar(&o.rows, "rows", allRowNames(), "the `rows` that the part delays measures")
	flag.Float64Var(&o.rate, "rate", 0, "`MB/s` in the part delays, instead of each row's own rate")
	flag.IntVar(&o.partitions, "partitions", 0, "`number` of partitions in the part delays, instead of each row's own")
	flag.IntVar(&o.backlog, "backlog", 1000, "`MB` that the row deletion deletes, and that the row backlog reads")
	flag.DurationVar(&o.length, "length", time.Minute, "how long a run of the part delays is measured")
	flag.DurationVar(&o.warmUp, "warm-up", 3*time.Minute, "how long Kafka first runs each load of the part delays")
	flag.StringVar(&o.results, "results", "out/delays.jsonl",
		"the part delays appends its runs to this `file`, and reports the newest ones of each row and cluster")
	flag.StringVar(&o.plot, "plot", "", "the part delays draws its percentiles in this SVG `file`")
}

// delayContest is the state of the part delays.
type delayContest struct {
	*contest
	history *history
	began   time.Time
	topics  int // number of topics so far; each gets a new name
	failed  []error
}

// runDelays measures the delays of records under steady loads. It reports all results even if some runs have failed.
func (o *options) runDelays(ctx context.Context, dir string) error {
	if o.parts != "delays" {
		return errors.New("the part delays needs its own clusters, so it cannot be combined with other parts")
	}
	rows, err := o.delays.chosenRows()
	if err != nil {
		return err
	}
	h, err := openHistory(o.delays.results)
	if err != nil {
		return err
	}
	if o.rounds > 0 {
		d := &delayContest{contest: newContest(o), history: h, began: time.Now()}
		err = d.measure(ctx, dir, rows)
	}
	return errors.Join(err, report(h.newest(), o.delays.plot))
}

// kafkaBackground makes Apache Kafka do its background work within a run. By default, it looks at retention every
// five minutes, and removes a file a minute after it has decided to.
const kafkaBackground = `log.initial.task.delay.ms=1000
log.segment.delete.delay.ms=500
log.retention.check.interval.ms=%d
log.cleaner.backoff.ms=%d
`

func (d *delayContest) measure(ctx context.Context, dir string, rows []row) error {
	debug.SetGCPercent(800) // collections in this process delay records, too
	defer d.stop()
	// In runs of a minute or more, these are Lockstep's default for retention, and Kafka's for its cleaner.
	retentionEvery := min(30*time.Second, d.delays.length/2)
	cleanerEvery := min(15*time.Second, d.delays.length/4)
	tuning := adapter.TuningConfig{RetentionEvery: adapter.Duration(retentionEvery)}
	kafka := fmt.Sprintf(kafkaBackground, retentionEvery.Milliseconds(), cleanerEvery.Milliseconds())
	if err := d.startSpeakingKafka(ctx, dir, tuning, kafka); err != nil {
		return err
	}
	var clusters []*cluster
	for _, r := range d.speakingKafka() {
		c, err := connect(r)
		if err != nil {
			return err
		}
		defer c.client.Close()
		clusters = append(clusters, c)
	}
	for _, r := range rows {
		d.measureRow(ctx, r, clusters)
	}
	return errors.Join(append(d.failed, ctx.Err())...)
}

// measureRow makes all runs of a row. Each round begins with a different cluster.
func (d *delayContest) measureRow(ctx context.Context, r row, clusters []*cluster) {
	var ready []*cluster
	for _, c := range clusters {
		if d.note(ctx, r, c, d.warm(ctx, r, c)) {
			ready = append(ready, c)
		}
	}
	for round := range d.rounds {
		for i := range ready {
			c := ready[(i+round)%len(ready)]
			d.note(ctx, r, c, d.measureRun(ctx, r, c))
		}
	}
	for _, c := range clusters {
		d.note(ctx, r, c, c.dropBacklog(ctx))
	}
}

// note reports whether a step has succeeded. If not, it prints the error and keeps it for the end.
func (d *delayContest) note(ctx context.Context, r row, c *cluster, err error) bool {
	if err != nil && ctx.Err() == nil {
		err = fmt.Errorf("%s, %s: %w", r.name, c.name, err)
		progress("FAILED: " + err.Error())
		d.failed = append(d.failed, err)
	}
	return err == nil
}

// shortWarmUp is the warm-up of Lockstep, which has no compiler to wait for.
const shortWarmUp = 10 * time.Second

// warm runs the load of a row without measuring it: on Apache Kafka once for each load, on Lockstep only once.
func (d *delayContest) warm(ctx context.Context, r row, c *cluster) error {
	length := d.delays.warmUp
	if c.servers != &d.kafka {
		if len(c.warmed) > 0 {
			return nil
		}
		length = min(length, shortWarmUp)
	}
	if c.warmed[r.load] || length == 0 || ctx.Err() != nil {
		return ctx.Err()
	}
	progress(fmt.Sprintf("%s, %s: warming up for %v", r.name, c.name, length))
	plain := row{name: r.name, load: r.load}
	// Retention warms the code that deletes, and keeps the disk from filling up.
	plain.retention = r.keys == 0
	_, err := d.newTrial(plain, c, length).run(ctx)
	if err != nil && !errors.Is(err, errDisturbed) {
		return fmt.Errorf("warm up: %w", err)
	}
	c.warmed[r.load] = true
	return nil
}

// measureRun makes one run, prints it, and adds it to the history. It repeats a run that another cluster has disturbed.
func (d *delayContest) measureRun(ctx context.Context, r row, c *cluster) error {
	const attempts = 3
	for attempt := 1; ctx.Err() == nil; attempt++ {
		result, err := d.newTrial(r, c, d.delays.length).run(ctx)
		if ctx.Err() != nil {
			break
		}
		if result.Delays != nil {
			progress(result.String())
		}
		if errors.Is(err, errDisturbed) && attempt < attempts {
			progress(fmt.Sprintf("the run is repeated: %v", err))
			continue
		}
		if err != nil {
			result.Failure = err.Error()
		}
		return errors.Join(err, d.history.add(result))
	}
	return ctx.Err()
}

func (d *delayContest) newTopicName() string {
	d.topics++
	return fmt.Sprint("delays", d.topics)
}
