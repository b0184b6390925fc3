package shop

import (
	"fmt"
	"testing"
	"time"
)

func TestOK(*testing.T) { fmt.Print("no line feed") }

func TestPay(t *testing.T) {
	t.Run("1", func(t *testing.T) { t.Parallel() })
	t.Run("a b", func(t *testing.T) {
		t.Parallel()
		t.Error("twice")
	})
}

func TestSkip(t *testing.T) { t.Skip() }

func TestWorstPanic(*testing.T) { panic("twice") }

func TestWorstHang(*testing.T) { time.Sleep(time.Hour) }
