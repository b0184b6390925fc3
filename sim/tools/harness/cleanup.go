package harness

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/processes"
)

// Cleanups takes the functions of t.Cleanup away from a test, so that they can be called at the end of a run. Mocks
// check their calls there, and a worker process never comes to the end of the test.
type Cleanups struct {
	tests []cleanupsOfTest // the test and its parents
}

// cleanupsOfTest has private fields of one test.
type cleanupsOfTest struct {
	mu     *sync.RWMutex
	list   *[]func()
	cancel *context.CancelFunc
}

// CleanupsOf returns the cleanups of a test, also those that it gets later.
func CleanupsOf(t *testing.T) *Cleanups {
	t.Helper()
	c := &Cleanups{}
	for common := reflect.ValueOf(t).Elem(); common.IsValid(); common = field(t, common, "parent").Elem().Elem() {
		c.tests = append(c.tests, cleanupsOfTest{
			mu: typed[sync.RWMutex](t, common, "mu"), list: typed[[]func()](t, common, "cleanups"),
			cancel: typed[context.CancelFunc](t, common, "cancelCtx"),
		})
	}
	return c
}

// Count returns how many functions the test has, without those of its parents.
func (c *Cleanups) Count() int {
	own := c.tests[0]
	own.mu.Lock()
	defer own.mu.Unlock()
	return len(*own.list)
}

// TakeAfter removes the test's functions but the first count, and returns them in the order in which to call them.
func (c *Cleanups) TakeAfter(count int) []func() { return c.tests[0].takeAfter(count) }

func (c cleanupsOfTest) takeAfter(count int) []func() {
	c.mu.Lock()
	defer c.mu.Unlock()
	count = min(count, len(*c.list))
	taken := slices.Clone((*c.list)[count:])
	*c.list = (*c.list)[:count]
	slices.Reverse(taken)
	return taken
}

// cleanedEarly is set once this process has taken the cleanups of a test that goes on.
var cleanedEarly atomic.Bool

// TakeAll ends the contexts of the test and its parents, as package testing would. It removes all their functions, and
// returns them in the order in which to call them.
func (c *Cleanups) TakeAll() (all []func()) {
	cleanedEarly.Store(true)
	for _, test := range c.tests {
		if cancel := *test.cancel; cancel != nil {
			cancel()
		}
		all = append(all, test.takeAfter(0)...)
	}
	return all
}

const (
	// cleanupTime is how long a function of t.Cleanup that belongs to a run may take in real time.
	cleanupTime = 10 * time.Second
	// testCleanupTime is how long a run waits for a function that belongs to the test around it.
	testCleanupTime = time.Second
)

// ErrCleanupWaits is the error for a function of t.Cleanup that does not return.
var ErrCleanupWaits = fmt.Errorf("a function of t.Cleanup has not returned within %v; it must not wait for a program, or for a deferred call of the test", cleanupTime)

// CleanUp calls functions of t.Cleanup, and returns their failures. It stops at one that does not return.
func (a *Assertions) CleanUp(functions []func()) (failures []error) {
	for _, f := range functions {
		err := a.cleanUp(f, cleanupTime)
		if err != nil {
			failures = append(failures, err)
		}
		if errors.Is(err, ErrCleanupWaits) {
			break
		}
	}
	return failures
}

// CleanUpTest is CleanUp for the functions of the test around a run. One that does not return is left behind without a
// failure, because it may rightly wait for a deferred call of the test, which has not ended.
func (a *Assertions) CleanUpTest(functions []func()) (failures []error) {
	for _, f := range functions {
		switch err := a.cleanUp(f, testCleanupTime); {
		case errors.Is(err, ErrCleanupWaits):
			fmt.Fprintf(os.Stderr, "a function of t.Cleanup has not returned within %v, so it has checked nothing of this run\n", testCleanupTime)
		case err != nil:
			failures = append(failures, err)
		}
	}
	return failures
}

func (a *Assertions) cleanUp(f func(), limit time.Duration) error {
	if dir, err := os.Getwd(); err == nil { // the run has yet to write its files, also after t.Chdir
		defer func() { _ = os.Chdir(dir) }()
	}
	done := make(chan error, 1)
	go func() { done <- a.Check(func() error { f(); return nil }) }()
	err, returned := processes.Await(done, limit)
	if !returned {
		return ErrCleanupWaits
	}
	if err != nil {
		return fmt.Errorf("t.Cleanup: %w", err)
	}
	return nil
}

// cleanupsVariable is an environment variable with a folder. A worker leaves a file there if a cleanup fails that
// belongs to none of its runs.
const cleanupsVariable = "SIM_FAILED_CLEANUPS"

// cleanUpWorker calls the functions that are left when a worker ends, and returns their failures.
func cleanUpWorker(t *testing.T) error {
	t.Helper()
	a, _ := Watch(t) // the process ends, so there is nothing to undo
	a.Begin()
	return errors.Join(a.CleanUpTest(CleanupsOf(t).TakeAll())...)
}

// tellFailedCleanups passes an error of cleanUpWorker on to the test that has started this worker.
func tellFailedCleanups(failure error) error {
	return os.WriteFile(filepath.Join(os.Getenv(cleanupsVariable), fmt.Sprint(os.Getpid())), []byte(failure.Error()), 0o600)
}

// hearFailedCleanups lets the test fail if a cleanup does in one of its workers. The function done must be called when
// these have ended.
func hearFailedCleanups(t *testing.T) (done func()) {
	t.Helper()
	dir, err := os.MkdirTemp("", "simtest-cleanups-") //nolint:usetesting // a run may call the cleanups of the test
	if err != nil {
		t.Fatal(err)
	}
	restore := setenv(cleanupsVariable, dir)
	return func() {
		t.Helper()
		defer func() { _ = os.RemoveAll(dir) }()
		restore()
		if files, _ := os.ReadDir(dir); len(files) > 0 {
			text, _ := os.ReadFile(filepath.Join(dir, files[0].Name())) // the test fails without it, too
			t.Errorf("after the runs of a worker process, %s", text)
		}
	}
}
