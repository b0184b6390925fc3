package harness

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shell"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// callVariable is an environment variable that chooses one simulation of a test, such as TestX:2. The other processes
// of a simulation run the test from its beginning, and must pass over the simulations that come before theirs.
const callVariable = "SIM_CALL"

// Call is one call of programs.Run or simtest.Replicated.
type Call struct {
	T      *testing.T
	Number int  // among the calls of this test, from 1
	later  bool // the test or a parent of it has simulated before

	// Schedule, unless it is nil, is run in place of any seeds.
	Schedule *schedule.Schedule
	// Verify adds its neighbours, as sim verify does.
	Verify bool
}

// calls counts the calls of the tests that run: by the name of the test, and then by that of the test or its subtest.
var calls = struct {
	sync.Mutex
	of map[string]map[string]int
}{of: map[string]map[string]int{}}

// NewCall counts a call. The result `chosen` is false if the call must do nothing.
func NewCall(t *testing.T) (c Call, chosen bool) {
	t.Helper()
	top, wanted := topOf(t), os.Getenv(callVariable)
	if !strings.HasPrefix(wanted, top.Name()+":") && !strings.HasPrefix(wanted, top.Name()+"/") {
		wanted = ""
	}
	calls.Lock()
	defer calls.Unlock()
	made := calls.of[top.Name()]
	if made == nil {
		made = map[string]int{}
		calls.of[top.Name()] = made
		top.Cleanup(func() { forgetCalls(top, wanted) })
	}
	c = Call{T: t, Number: made[t.Name()] + 1}
	for name := range made {
		c.later = c.later || strings.HasPrefix(t.Name()+"/", name+"/")
	}
	made[t.Name()]++
	return c, wanted == "" || wanted == c.String()
}

// forgetCalls is called when a test has ended. It fails if neither it nor a subtest has made the call that was wanted.
func forgetCalls(top testing.TB, wanted string) {
	if cleanedEarly.Load() { // the call was made, and later ones must keep their numbers
		return
	}
	calls.Lock()
	defer calls.Unlock()
	var all []string
	for name, made := range calls.of[top.Name()] {
		for i := range made {
			all = append(all, fmt.Sprintf("%s:%d", name, i+1))
		}
	}
	delete(calls.of, top.Name())
	if slices.Sort(all); wanted != "" && !slices.Contains(all, wanted) && !top.Failed() {
		top.Errorf("%s=%s: the test has no such simulation, only %s", callVariable, wanted, strings.Join(all, ", "))
	}
}

// String returns the value of SIM_CALL that chooses this call.
func (c Call) String() string { return fmt.Sprintf("%s:%d", c.T.Name(), c.Number) }

// pattern returns a value for the option -test.run that chooses this test.
func (c Call) pattern() string {
	return "^" + strings.ReplaceAll(regexp.QuoteMeta(c.T.Name()), "/", "$/^") + "$"
}

// args returns the flags with which another process runs the test as this one does.
func (c Call) args() []string {
	return append([]string{"-test.run=" + c.pattern(), "-test.timeout=0", "-test.short=" + fmt.Sprint(testing.Short())}, ownFlags()...)
}

// command returns the beginning of the shell command with which a user repeats this call.
func (c Call) command() string {
	var words []string
	if c.later {
		words = append(words, callVariable+"="+shell.Quote(c.String()))
	}
	words = append(words, "go test -v")
	if testing.Short() {
		words = append(words, "-short")
	}
	words = append(words, "-run '"+strings.ReplaceAll(c.pattern(), "'", `'\''`)+"' . -args")
	for _, f := range ownFlags() {
		words = append(words, shell.Quote(f))
	}
	return strings.Join(words, " ")
}

// ownFlags returns the flags of this process that do not belong to package testing, as they were written.
func ownFlags() (own []string) {
	args := os.Args[1:max(1, len(os.Args)-flag.NArg())]
	for len(args) > 0 {
		name, _, joined := strings.Cut(strings.TrimLeft(args[0], "-"), "=")
		words := 1
		if f := flag.Lookup(name); f != nil && !joined && len(args) > 1 {
			if b, ok := f.Value.(interface{ IsBoolFlag() bool }); !ok || !b.IsBoolFlag() {
				words = 2
			}
		}
		if name != "" && !strings.HasPrefix(name, "test.") {
			own = slices.Concat(own, args[:words])
		}
		args = args[words:]
	}
	return own
}
