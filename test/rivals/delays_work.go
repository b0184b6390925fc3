package main

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// work is what a cluster has to do beside the load. Either function may be nil.
type work struct {
	prepare func(context.Context, *trial) error
	// during runs beside the load, with a context that ends with the run. It fails unless the work is done by then.
	during func(context.Context, *trial) error
}

var (
	shrinking  = work{during: checkShrunk}
	deleting   = work{prepare: fillBacklog, during: deleteBacklog}
	catchingUp = work{prepare: evictBacklog, during: readBacklog}
	returning  = work{during: stopAndReturn}
)

// lookEvery is how often the progress of the work is looked at in a run. It is long, because looking disturbs.
const lookEvery = time.Second

// awaitCue waits until a twentieth of the measured time has passed, at which the work begins.
func (t *trial) awaitCue(ctx context.Context) error {
	return pause(ctx, time.Until(t.stream.start.Add(leadIn+t.length/20)))
}

// checkShrunk checks at the end of the run that retention or compaction has removed records from the disk.
func checkShrunk(ctx context.Context, t *trial) error {
	<-ctx.Done()
	percent := 100 * float64(t.cluster.stored().bytes()) / (nodes * t.sentBytes())
	t.note("%.0f%% of the bytes are still on the disk", percent)
	if percent > 90 {
		return fmt.Errorf("too little was removed within the run: %.0f%% of the bytes are still on the disk", percent)
	}
	return nil
}

func (t *trial) backlogRecords() int { return t.contest.delays.backlog * 1e6 / recordBytes }

// fillBacklog gives the cluster a backlog, unless it has one.
func fillBacklog(ctx context.Context, t *trial) error {
	c := t.cluster
	if c.backlog != "" {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, 5*patience)
	defer cancel()
	name := t.contest.newTopicName()
	err := c.create(limited, name, partitions, nil)
	if err == nil {
		err = t.contest.fill(limited, c.addresses, name, partitions, t.backlogRecords())
	}
	if err != nil {
		return errors.Join(fmt.Errorf("fill the backlog: %w", err), c.remove(ctx, name))
	}
	c.rest(limited)
	c.backlog = name
	c.backlogDirs = c.stored()
	return nil
}

// deleteBacklog deletes the backlog's topic, and waits until its files are gone.
func deleteBacklog(ctx context.Context, t *trial) error {
	c := t.cluster
	if err := t.awaitCue(ctx); err != nil {
		return err
	}
	// Apache Kafka renames directories before it removes them. So everything but the run's own topic must go.
	own := c.stored().without(c.backlogDirs)
	t.note("the topic is deleted")
	if err := c.deleteTopic(ctx, c.backlog); err != nil {
		return err
	}
	c.backlog = ""
	c.backlogDirs = nil
	if err := c.awaitOnly(ctx, lookEvery, own); err != nil {
		return err
	}
	t.note("its files are gone")
	return nil
}

// evictBacklog gives the cluster a backlog that is not in the page cache.
func evictBacklog(ctx context.Context, t *trial) error {
	if err := fillBacklog(ctx, t); err != nil {
		return err
	}
	return t.cluster.evict()
}

// readBacklog reads the backlog with another consumer, and checks that it came from the disk.
func readBacklog(ctx context.Context, t *trial) error {
	c := t.cluster
	if err := t.awaitCue(ctx); err != nil {
		return err
	}
	before := c.readFromDisk()
	t.note("the consumer of the backlog starts")
	if err := consumeApart(ctx, c.addresses, c.backlog, t.backlogRecords()); err != nil {
		return fmt.Errorf("the backlog was not read within the run: %w", err)
	}
	read := (c.readFromDisk() - before) / 1e6
	t.note("it has all records, and the nodes have read %.0f MB from the disk", read)
	// Lockstep keeps the newest records of each log in its own memory.
	if read < float64(t.contest.delays.backlog)/2 {
		return fmt.Errorf("only %.0f MB of the backlog came from the disk", read)
	}
	return nil
}

// stopAndReturn stops a node cleanly, starts it again, and waits until it is in sync. It is always the same node, so
// the other nodes of Apache Kafka stay warm.
func stopAndReturn(ctx context.Context, t *trial) error {
	const node = nodes - 1
	c := t.cluster
	if err := t.awaitCue(ctx); err != nil {
		return err
	}
	t.note("a node is told to stop")
	err := c.stopNode(ctx, node)
	if err == nil {
		t.note("it has stopped")
		err = pause(ctx, min(15*time.Second, t.length/4))
	}
	if err == nil {
		// Otherwise, the wait below could end before the cluster has noticed anything.
		err = poll(ctx, lookEvery, func() error { return c.checkInSync(ctx, t.topic, nodes-1) })
	}
	if err := errors.Join(err, c.startNode(node)); err != nil { // the next run needs the node in any case
		return err
	}
	t.note("it starts")
	// The wait outlasts the run, because Apache Kafka may keep the files of a topic that is deleted while it starts.
	longer, cancel := context.WithTimeout(t.program, t.length+patience)
	defer cancel()
	if err := poll(longer, lookEvery, func() error { return c.checkInSync(longer, t.topic, nodes) }); err != nil {
		return fmt.Errorf("the node is not back in sync: %w", err)
	}
	t.note("it is in sync")
	if ctx.Err() != nil {
		return errors.New("the node was back in sync only after the run")
	}
	return nil
}
