package expect

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func useEverything() {
	Always(true, "fine")
	Always(true, "fine")
	Always(false, "wrong", "n:", 1)
	rare := Sometimes("rare")
	rare(false)
	rare(true)
	rare(true)
	Put("k", "a\n\xff").OK()
	Get("k").Done(nil, "")
	Swap("k", "a", "b").Failed()
	Append("l", "x").Done(errors.New("timeout"), "ignored")
	Read("l").OK("x", "y")
	Fault("crash", "a", time.Second)
	db := NewDatabase("d", Serializable)
	tx := db.Begin("s")
	tx.Append("l", "x")
	tx.Read("l", "x")
	tx.Put("k", "a")
	tx.Get("k", "a")
	tx.OK()
	db.BeginStale().Failed()
	db.BeginFinal().Unknown()
	q := NewQueue("q", AtLeastOnce, InOrder)
	q.Add("x", "p")
	q.Take("c")
	q.Drain("c")
	NewSet("s").Add("x")
	NewSet("s").Members()
	<-DuringFaults().Done()
}

func TestNothingHappensOutsideOfASimulation(t *testing.T) {
	useEverything()
	if DuringFaults().Err() == nil {
		t.Error("the faults are not over")
	}
	path := filepath.Join(t.TempDir(), "device")
	if l := open(path); l != nil {
		t.Error("there is a link without a device")
	}
	if _, err := os.Stat(path); err == nil {
		t.Error("the device was created")
	}
}

// simulator notes lines, and answers each question at once.
type simulator struct {
	io.Reader
	answers io.Writer
	lines   strings.Builder
}

func (s *simulator) Write(b []byte) (int, error) {
	s.lines.Write(b)
	if words := strings.Fields(string(b)); words[0] == "fault" || words[0] == "wait" || words[0] == "echo" {
		_, _ = io.WriteString(s.answers, strings.Trim(words[1], `"`)+"\n")
	}
	return len(b), nil
}

// TestLines holds the protocol, on which simulators of other versions rely.
func TestLines(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	s := &simulator{Reader: r, answers: w}
	process = &link{device: s}
	defer func() { process = nil }()
	useEverything()
	const want = `always "fine"
broken "wrong" "expect_test.go:16" "n: 1"
sometimes "rare"
held "rare"
put "1" "k" "a\n\xff"
ok "1"
get "2" "k"
ok "2" ""
swap "3" "k" "a" "b"
failed "3"
append "4" "l" "x"
unknown "4"
read "5" "l"
ok "5" "x" "y"
fault "6" "crash" "a" "1s"
database "d" "serializable"
begin "7" "d" "s"
appends "7" "l" "x"
reads "7" "l" "x"
puts "7" "k" "a"
gets "7" "k" "a"
ok "7"
begin-stale "8" "d"
failed "8"
begin-final "9" "d"
unknown "9"
queue "q" "at-least-once" "in-order"
add "10" "q" "x" "p"
take "11" "q" "c"
drain "12" "q" "c"
add "13" "s" "x"
members "14" "s"
wait "15"
echo "16"
`
	if got := s.lines.String(); got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}
