package lockstep_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/internal/replicated"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// payroll counts how often each person was paid. A receipt has as many bytes as the payment asks for.
type payroll struct{ paid map[string]int }

type payment struct {
	To           string
	ReceiptBytes int
}

type payrollNode = lockstep.Node[*payroll, payment, string]

func newPayroll() *payroll { return &payroll{paid: map[string]int{}} }

func (p *payroll) Apply(one payment) (string, error) {
	p.paid[one.To]++
	return strings.Repeat("x", one.ReceiptBytes), nil
}

// startPayroll starts a cluster of one node.
func startPayroll(t *testing.T, log io.Writer) (*payrollNode, lockstep.Config) {
	cfg := local(t, 1)[0]
	cfg.Nodes, cfg.Admin, cfg.Log = []string{livetest.Address(t)}, livetest.Address(t), slog.New(slog.NewTextHandler(log, nil))
	return startAs(t, cfg, newPayroll), cfg
}

// startFive starts a cluster of five nodes, of which some have no copy of the state.
func startFive(t *testing.T) *testCluster[*payroll, payment, string] {
	var addresses []string
	for range 5 {
		addresses = append(addresses, livetest.Address(t))
	}
	c := newCluster(t, newPayroll, func(cfg *lockstep.Config) {
		cfg.Nodes = addresses
		cfg.Address = ""
		cfg.Log = slog.New(slog.DiscardHandler)
	})
	c.start(4)
	c.start(5)
	return c
}

type payrollKind = replicated.Kind[*payroll, payment, string]

// changeKind changes the Kind of a running node, on its event loop.
func changeKind(t *testing.T, n *payrollNode, change func(*payrollKind)) {
	t.Helper()
	_, err := private[replicated.Host](n, "host").Ask(limited(t), replicated.Request{
		Serve: func(_ *engine.Node, done func(replicated.Answer)) {
			change(private[*payrollKind](n, "kind"))
			done(replicated.Answer{})
		},
	})
	succeeds(t, err)
}

// losing returns a node that loses the first answer to a command that was applied. It calls `meanwhile` before it notices.
func losing(n *payrollNode, meanwhile func()) *payrollNode {
	lost := false
	return through(n, meddler{meddle: func(ask func() replicated.Answer) replicated.Answer {
		a := ask()
		if lost || a.Code != engine.None {
			return a
		}
		lost = true
		meanwhile()
		return replicated.Answer{Code: engine.RequestTimedOut, Unknown: true}
	}})
}

// payOthers makes payments with new ids.
func payOthers(t *testing.T, n *payrollNode, prefix string, count int64, receiptBytes int) {
	ctx := limited(t)
	var next atomic.Int64
	var callers sync.WaitGroup
	for range min(count, 512) {
		callers.Go(func() {
			for i := next.Add(1); i <= count; i = next.Add(1) {
				if _, err := n.ProposeOnce(ctx, "", fmt.Sprint(prefix, i), payment{ReceiptBytes: receiptBytes}); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	callers.Wait()
}

// paysOnce calls ProposeOnce, and checks its error and that the person has been paid exactly once.
func paysOnce(ctx context.Context, t *testing.T, n *payrollNode, one payment, want error) {
	t.Helper()
	_, err := n.ProposeOnce(ctx, "", one.To, one)
	if !errors.Is(err, want) || err != nil && !errors.Is(err, lockstep.ErrOutcomeUnknown) {
		t.Errorf("%s: the error is %v instead of %v", one.To, err, want)
	}
	succeeds(t, n.Read(limited(t), "", func(p *payroll) error {
		if p.paid[one.To] != 1 {
			t.Errorf("%s was paid %d times", one.To, p.paid[one.To])
		}
		return nil
	}))
}

// TestARepetitionAfterTooManyIDs has calls that repeat their commands by themselves, and one that ends and is made
// again. The ids outlast any number of others, and are forgotten when they are old.
func TestARepetitionAfterTooManyIDs(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	n, cfg := startPayroll(t, io.Discard)
	ctx, end := context.WithTimeout(t.Context(), 10*time.Minute)
	defer end()
	short, cancel := context.WithCancel(ctx)
	defer cancel()
	impatient := losing(n, cancel)
	began := time.Now()
	paysOnce(short, t, impatient, payment{To: "bob"}, context.Canceled)
	paysOnce(ctx, t, losing(n, func() {
		paysOnce(ctx, t, n, payment{To: "eve"}, nil)
		payOthers(t, n, "other", replicated.RememberedIDs, 0)
		paysOnce(ctx, t, n, payment{To: "eve"}, nil)
		time.Sleep(2 * time.Second) //nolint:forbidigo // the metric is updated once a second
		left := fmt.Sprintf("\nlockstep_remembered_ids{partition=\"0\"} %d\n", replicated.RememberedIDs)
		for ctx.Err() == nil && !strings.Contains(page(t, cfg, "/metrics"), left) {
			time.Sleep(time.Second) //nolint:forbidigo // the ids age in real time, for over a minute
		}
		if kept := time.Since(began); kept < time.Minute {
			t.Errorf("ids are forgotten after %v", kept)
		}
	}), payment{To: "ada"}, lockstep.ErrForgotten)
	paysOnce(ctx, t, n, payment{To: "ada"}, lockstep.ErrForgotten)
	paysOnce(ctx, t, impatient, payment{To: "bob"}, lockstep.ErrForgotten)
}

// TestNewIDsWaitOnALiveNode fills a state. Repetitions and other commands go on, and the ids age without any calls.
func TestNewIDsWaitOnALiveNode(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	n, _ := startPayroll(t, io.Discard)
	changeKind(t, n, func(k *payrollKind) { k.MaxIDs = replicated.RememberedIDs + 1 })
	ctx, end := context.WithTimeout(t.Context(), 10*time.Minute)
	defer end()
	paysOnce(ctx, t, n, payment{To: "ada"}, nil)
	payOthers(t, n, "other", replicated.RememberedIDs, 0)

	short, cancel := context.WithCancel(ctx)
	defer cancel()
	attempts := 0
	impatient := through(n, meddler{meddle: func(ask func() replicated.Answer) replicated.Answer {
		a := ask()
		if attempts++; attempts == 2 {
			cancel()
		}
		return a
	}})
	_, err := impatient.ProposeOnce(short, "", "bob", payment{To: "bob"})
	if !errors.Is(err, context.Canceled) || errors.Is(err, lockstep.ErrOutcomeUnknown) ||
		!strings.Contains(err.Error(), "no room for a new id") {
		t.Fatalf("a new id in a full state gets %v", err)
	}

	var waiting sync.WaitGroup
	waiting.Go(func() { paysOnce(ctx, t, n, payment{To: "bob"}, nil) })
	paysOnce(ctx, t, n, payment{To: "ada"}, nil)
	succeeds(t, errorOf(n.Propose(ctx, "", payment{To: "eve"})))
	succeeds(t, n.Read(ctx, "", func(p *payroll) error {
		if p.paid["bob"] != 0 {
			t.Error("a new id has not waited, or other commands have waited for it")
		}
		return nil
	}))
	waiting.Wait()
}

// TestAReusedIDOnEveryNode has nodes without a copy. In the end, they cannot know the program of a node that is down.
func TestAReusedIDOnEveryNode(t *testing.T) {
	t.Parallel()
	c := startFive(t)
	ctx := limited(t)
	calls := 0
	refused := func(n *payrollNode) bool {
		calls++
		id := fmt.Sprint("ada", calls) // the first one may have had no stamp
		paysOnce(ctx, t, n, payment{To: id}, nil)
		_, err := n.ProposeOnce(ctx, "", id, payment{To: "bob"})
		return errors.Is(err, lockstep.ErrIDReused) && !errors.Is(err, lockstep.ErrOutcomeUnknown)
	}
	if !livetest.Eventually(func() bool { return refused(c.nodes[0]) }) { // once it has heard all others
		t.Fatal("a reused id is not refused")
	}
	c.stop(5)
	for number := 1; number <= 4; number++ {
		c.stop(number)
		if !refused(c.start(number)) {
			t.Errorf("node %d does not refuse a reused id", number)
		}
	}
}

// TestTheReuseOfAnEarlyID uses the first id of a state just after a start, when a node has not been heard yet.
func TestTheReuseOfAnEarlyID(t *testing.T) {
	t.Parallel()
	c := newCluster(t, newPayroll, func(cfg *lockstep.Config) { cfg.Log = slog.New(slog.DiscardHandler) })
	ctx := limited(t)
	read := func(*payroll) error { return nil }
	for _, n := range c.nodes[:3] {
		succeeds(t, n.Read(ctx, "", read))
	}
	c.stop(3)
	c.stop(1)
	n := c.start(1)
	succeeds(t, n.Read(ctx, "", read))
	paysOnce(ctx, t, n, payment{To: "ada"}, nil)
	c.start(3)
	if !livetest.Eventually(func() bool {
		return errors.Is(errorOf(n.ProposeOnce(ctx, "", "ada", payment{To: "bob"})), lockstep.ErrIDReused)
	}) {
		t.Error("the reuse of the id is not noticed")
	}
}

func TestARepetitionAfterLargeResults(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	n, _ := startPayroll(t, io.Discard)
	ctx := limited(t)
	paysOnce(ctx, t, losing(n, func() { payOthers(t, n, "first", 17, 1<<20) }), payment{To: "ada"}, nil)
	paysOnce(ctx, t, losing(n, func() { payOthers(t, n, "second", 17, 1<<20) }), payment{To: "bob", ReceiptBytes: 1 << 20}, lockstep.ErrForgotten)
}

// lines collects what a logger writes.
type lines struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *lines) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

func (l *lines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

func TestMetricsOfIDs(t *testing.T) {
	t.Parallel()
	var log lines
	n, cfg := startPayroll(t, &log)
	for _, receiptBytes := range []int{1, 1, 2, 3} {
		got, err := n.ProposeOnce(limited(t), "", "invoice-7", payment{"ada", receiptBytes})
		if same := receiptBytes == 1; (got == "x") != same || errors.Is(err, lockstep.ErrIDReused) == same {
			t.Errorf("a payment with %d bytes gets %q, %v", receiptBytes, got, err)
		}
	}
	for _, line := range []string{`reused_ids_total 2`, `remembered_ids\{partition="0"\} 1`, `remembered_ids_reach_seconds\{partition="0"\} [1-9][0-9.]*`} {
		wanted := regexp.MustCompile("\nlockstep_" + line + "\n")
		if !livetest.Eventually(func() bool { return wanted.MatchString(page(t, cfg, "/metrics")) }) {
			t.Errorf("the metrics lack %s", line)
		}
	}
	if !livetest.Eventually(func() bool { return strings.Contains(log.String(), "id=invoice-7") }) {
		t.Errorf("the log does not name the id:\n%s", log.String())
	}
}
