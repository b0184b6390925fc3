package lockstep_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"
	"unique"

	"google.golang.org/protobuf/types/known/structpb"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// guild shares memory in several ways.
type guild struct {
	byName, byRank map[string]bool
	rooms          hallway
	counts         [2]int
	current        *int
	founded        time.Time
	founder        unique.Handle[string]
	motto          *structpb.Value
	badge          unique.Handle[struct{ n int }] //nolint:unused // Start finds it by reflection

	lock  sync.Mutex `lockstep:"-"`
	greet func()     `lockstep:"-"`
}

type hallway map[string]hallway

type admission struct {
	Name  string
	At    time.Time
	Motto *structpb.Value
}

type roll struct {
	Text    string
	Founded time.Time
}

func newGuild() *guild {
	members := map[string]bool{}
	return &guild{byName: members, byRank: members, greet: func() {}}
}

func (g *guild) Apply(a admission) (roll, error) {
	g.lock.Lock()
	defer g.lock.Unlock()
	g.greet()
	if g.current == nil {
		g.current, g.founded, g.founder, g.motto, g.rooms = &g.counts[1], a.At, unique.Make(a.Name), a.Motto, hallway{}
		g.rooms["back"] = g.rooms
	}
	g.byName[a.Name], g.rooms[a.Name] = true, nil
	*g.current++
	return roll{fmt.Sprintf("%d %d %d %v %s", len(g.byRank), len(g.rooms["back"]), g.counts[1], g.founder == unique.Make("ada"), g.motto.GetStringValue()), g.founded}, nil
}

// TestAStateComesBackAsItWas starts a node again after each command, and once before the first.
func TestAStateComesBackAsItWas(t *testing.T) {
	shorttest.Skip(t)
	ctx := limited(t)
	var log messages
	cfg := lockstep.Local(t.TempDir(), 1)[0]
	cfg.Admin, cfg.Nodes, cfg.Log = "", []string{livetest.Address(t)}, slog.New(slog.NewTextHandler(&log, nil))
	at := time.Date(2024, 2, 29, 23, 30, 0, 0, time.FixedZone("NPT", 20700))
	for i, name := range []string{"", "ada", "bob", "cy"} {
		n, err := lockstep.Start(ctx, cfg, newGuild)
		if err != nil {
			t.Fatal(err)
		}
		if i == 0 {
			err = n.Read(ctx, "", func(*guild) error { return nil })
		} else {
			var got roll
			got, err = n.Propose(ctx, "", admission{name, at, structpb.NewStringValue("by " + name)})
			if want := fmt.Sprintf("%d %d %[1]d true by ada", i, i+1); got.Text != want || got.Founded.String() != at.String() {
				t.Errorf("got %v, want %s and %v", got, want, at)
			}
		}
		if stopped := n.Stop(context.Background()); err != nil || stopped != nil {
			t.Fatal(err, stopped)
		}
	}
	if !strings.Contains(log.String(), "guild.badge has a unique.Handle") {
		t.Errorf("no warning about the handle in\n%s", log.String())
	}
}
