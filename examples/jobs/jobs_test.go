package jobs_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/examples/jobs"
	"github.com/lockstep-log/lockstep/simtest"
)

// TestJobs simulates a client and a worker on each machine. At the end, each job that was accepted must be done
// or still be in the queue, and no job may be in it twice.
func TestJobs(t *testing.T) {
	simtest.Replicated(t, jobs.New, func(run *simtest.Run[*jobs.Queue, jobs.Command, jobs.Job]) {
		var world sync.Mutex
		clients, accepted, done := 0, map[string]bool{}, map[string]bool{}
		run.Program(func(ctx context.Context, node *jobs.Node) {
			world.Lock()
			clients++
			client := clients
			world.Unlock()
			go jobs.Work(ctx, node, func(j jobs.Job) {
				time.Sleep(30 * time.Millisecond)
				world.Lock()
				defer world.Unlock()
				done[j.Text] = true
			})
			for i := 0; ctx.Err() == nil; i++ {
				text := fmt.Sprintf("job %d of client %d", i, client)
				if jobs.Submit(ctx, node, text, text) == nil {
					world.Lock()
					accepted[text] = true
					world.Unlock()
				}
				if backlog, err := jobs.Backlog(ctx, node); err == nil && backlog > 100 {
					time.Sleep(time.Second) // the workers do not keep up
				}
				time.Sleep(200 * time.Millisecond)
			}
		})
		run.Finally(func(q *jobs.Queue) error {
			waiting := map[string]bool{}
			for _, text := range q.Waiting() {
				if waiting[text] {
					return fmt.Errorf("%s was added twice", text)
				}
				waiting[text] = true
			}
			for text := range accepted {
				if !done[text] && !waiting[text] {
					return fmt.Errorf("%s was accepted, and is neither done nor in the queue", text)
				}
			}
			return nil
		})
	})
}
