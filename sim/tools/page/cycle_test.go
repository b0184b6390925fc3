package page

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/models/isolation"
	"github.com/lockstep-log/lockstep/checker/models/span"
	"github.com/lockstep-log/lockstep/internal/browser"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// pageWithCycle returns a page whose second violation is a cycle through the keys.
func pageWithCycle(t *testing.T, keys ...string) *Page {
	t.Helper()
	h := isolation.NewHistory()
	for i, key := range keys {
		tx := h.Begin(isolation.Ordinary, "", span.Begin(fmt.Sprint("check-", i+1), 1e9))
		if err := errors.Join(tx.Read(key, nil), tx.Append(keys[(i+1)%len(keys)], fmt.Sprint(i))); err != nil {
			t.Fatal(err)
		}
		tx.End(checker.OK, 2e9)
	}
	levels := isolation.Levels()
	found, _ := h.Check(levels[len(levels)-1])
	s, message := *failedRun(), found[0].Title+"\n"+found[0].Text
	s.Violations = []checker.Violation{s.Violations[0], {Oracle: "transactions", Message: message, AtNs: found[0].AtNs}}
	return &Page{Title: "whole, seed 1", Story: &s, Text: message}
}

func TestACycleIsDrawn(t *testing.T) {
	shorttest.Skip(t)
	browser.Find(t)
	p := pageWithCycle(t, "x", "<i>y", "z")
	b := openTab(t)
	b.Resize(1280, 800, "light")
	b.show(pageOf(t, p, mostBytes))
	b.shoot("cycle")
	got := b.Eval(`[...document.querySelectorAll("#cycle b")].map((b) => b.textContent).join(", ")`)
	if want := `T1, rw "x", T2, rw "z", T3, rw "<i>y"`; !strings.Contains(got, want) {
		t.Errorf("the cycle is %s, want %s", got, want)
	}
	if p.Text = ""; strings.Contains(string(pageOf(t, p, mostBytes)), `id="cycle"`) {
		t.Error("the page about another violation has the cycle")
	}
}
