package transactions

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

// finalKeys is the number of keys that one of the final transactions reads.
const finalKeys = 200

// finish checks that the servers recover, and have kept what this machine has written.
func (c *client) finish() {
	found := expect.Sometimes("the final read finds a value")

	// A deposed primary may accept writes for a while, and lacks those of its successor. So the final read waits until
	// a write has reached all servers.
	recovered := expect.Eventually("a new write reaches every server after the faults", c.reachAll)

	var members expect.Op
	if c.Promise == Durable {
		members = c.set.Members()
	}
	var all []string
	for steps := range slices.Chunk(c.written, finalKeys) {
		t := &transaction{steps: steps}
		if !expect.Eventually("the primary answers after the faults", func(ctx context.Context) error { return c.readFinal(ctx, t) }) {
			return
		}
		found(t.hasFound())
		for _, step := range steps {
			for _, value := range t.found[step.Key] {
				all = append(all, member(step.Key, value))
			}
		}
		recovered = recovered && expect.Eventually("each standby has what the primary has", func(ctx context.Context) error {
			return c.compareStandbys(ctx, t)
		})
	}
	members.OK(all...) // the set allows one copy for each attempt that has not failed
	c.finishTables(recovered && c.hasStandbys())
}

// reachAll writes to the primary, and waits until each server shows that write.
func (c *client) reachAll(ctx context.Context) error {
	primary, err := c.find(ctx, false)
	if err != nil {
		return err
	}
	defer primary.Close()
	mark := Step{Kind: Put, Key: "end-" + c.host, Value: c.newValue()}
	if err := primary.run(ctx, &transaction{steps: []Step{mark}}); err != nil {
		return err
	}
	return c.eachOther(ctx, primary.address, func(s *session) error {
		for pause := 10 * time.Millisecond; ; pause *= 2 {
			t := &transaction{steps: []Step{mark.reading()}}
			if err := s.run(ctx, t); err != nil || slices.Contains(t.found[mark.Key], unpadded(mark.Value)) {
				return err
			}
			if deadline, _ := ctx.Deadline(); time.Until(deadline) < 2*pause {
				return fmt.Errorf("%s does not show what was written to %s", s.address, primary.address)
			}
			time.Sleep(pause)
		}
	})
}

func (c *client) readFinal(ctx context.Context, t *transaction) error {
	primary, err := c.find(ctx, false)
	if err != nil {
		return err
	}
	defer primary.Close()
	if c.Promise != Durable {
		t.record = c.database.BeginFinal()
	}
	return primary.run(ctx, t)
}

// compareStandbys checks that the other servers have what a final read has found, or what the primary has by now.
func (c *client) compareStandbys(ctx context.Context, final *transaction) error {
	return c.eachOther(ctx, final.server, func(s *session) error {
		t := &transaction{steps: final.steps}
		if c.Promise != Durable {
			t.record = c.database.BeginStale()
		}
		if err := s.run(ctx, t); err != nil {
			return err
		}
		if compare(final, t) == nil {
			return nil
		}
		again := &transaction{steps: final.steps} // other machines may have written since
		if err := c.readFinal(ctx, again); err != nil {
			return err
		}
		return compare(again, t)
	})
}

// compare returns the first difference between two reads of the same keys.
func compare(primary, standby *transaction) error {
	for _, step := range primary.steps {
		want := primary.found[step.Key]
		got := standby.found[step.Key]
		if !slices.Equal(want, got) {
			return fmt.Errorf("%s is %v on %s, but %v on %s", step.Key, want, primary.server, got, standby.server)
		}
	}
	return nil
}

// eachOther calls do with a connection to each server but one, until it fails.
func (c *client) eachOther(ctx context.Context, except string, do func(*session) error) error {
	all, err := c.servers(ctx)
	if err != nil {
		return err
	}
	for _, to := range all {
		if to.address == except {
			continue
		}
		s, err := c.open(ctx, to)
		if err != nil {
			return err
		}
		err = do(s)
		s.Close()
		if err != nil {
			return err
		}
	}
	return nil
}
