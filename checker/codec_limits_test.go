package checker

import (
	"errors"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// endless repeats one byte for ever.
type endless byte

func (e endless) Read(b []byte) (int, error) {
	for i := range b {
		b[i] = byte(e)
	}
	return len(b), nil
}

func TestAnEndlessFileIsNoHistory(t *testing.T) {
	shorttest.Skip(t)
	if _, err := ReadHistory(endless(0)); !errors.Is(err, ErrFormat) {
		t.Errorf("zeros: got %v", err)
	}
	if _, err := ReadHistory(endless('x')); !errors.Is(err, ErrFormat) {
		t.Errorf("one line: got %v", err)
	}
	if _, err := ReadHistory(endless('\n')); err == nil || !strings.Contains(err.Error(), "blank lines") {
		t.Errorf("blank lines: got %v", err)
	}
}
