package lockstep_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/internal/backup"
	"github.com/lockstep-log/lockstep/internal/replicated"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// meddler is a host that gives the requests with a word in their text to a function, which passes them on with `ask`.
type meddler struct {
	replicated.Host
	word   string
	meddle func(ask func() replicated.Answer) replicated.Answer
}

func (m meddler) Ask(ctx context.Context, r replicated.Request) (a replicated.Answer, err error) {
	if !strings.Contains(r.Text(), m.word) {
		return m.Host.Ask(ctx, r)
	}
	a = m.meddle(func() (answer replicated.Answer) {
		answer, err = m.Host.Ask(ctx, r)
		return answer
	})
	return a, err
}

// through returns a node whose requests reach n through m.
func through[S lockstep.State[C, R], C, R any](n *lockstep.Node[S, C, R], m meddler) *lockstep.Node[S, C, R] {
	m.Host = private[replicated.Host](n, "host")
	return lockstep.Attach(private[*replicated.Kind[S, C, R]](n, "kind"), m)
}

// private returns an unexported field of a node. A method for that would become a part of the released API.
func private[T any](node any, name string) T {
	field := reflect.ValueOf(node).Elem().FieldByName("inner").Elem().FieldByName(name)
	readable := reflect.NewAt(field.Type(), field.Addr().UnsafePointer())
	return *readable.Interface().(*T)
}

// TestABackupIsOfOneMoment lets a client pay into two states in turn, after a backup has read one of them and before it
// reads the other. In the first attempt, the client outwaits the hold, so the backup must notice the change. Later,
// it gives up soon, so the backup succeeds if commands are held back.
func TestABackupIsOfOneMoment(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	b := newBanks(t, 2, 2)
	b.startAll(1, 2)
	b.pay(1, "first", 1)
	keys, err := b.nodes[0].PartitionKeys(b.ctx)
	succeeds(t, err)
	paid := 0
	payFourTimes := func(patience time.Duration) {
		ctx, cancel := context.WithTimeout(b.ctx, patience)
		defer cancel()
		for end := paid + 4; paid < end; paid++ {
			if _, err := b.nodes[1].ProposeOnce(ctx, keys[paid%2], fmt.Sprint(paid), transfer{To: "ada", Amount: 1}); err != nil {
				return
			}
		}
	}
	ctx, cancel := context.WithCancelCause(b.ctx)
	defer cancel(nil)
	var oneAtATime sync.Mutex
	reads := 0
	between := meddler{word: "whole state", meddle: func(ask func() replicated.Answer) replicated.Answer {
		oneAtATime.Lock()
		defer oneAtATime.Unlock()
		switch {
		case reads == 1:
			payFourTimes(time.Minute)
		case reads > 12:
			cancel(errors.New("commands spoil every attempt"))
		case reads%2 == 1:
			payFourTimes(500 * time.Millisecond)
		}
		a := ask()
		if a.Result != nil {
			reads++
		}
		return a
	}}
	var written bytes.Buffer
	succeeds(t, through(b.nodes[0], between).Backup(ctx, &written))
	saved, err := backup.Read(&written)
	succeeds(t, err)
	if first, second := balanceIn(t, saved.States[0], "ada"), balanceIn(t, saved.States[1], "ada"); first < second || first > second+1 || paid < 4 {
		t.Errorf("after %d payments, the backup has the balances %d and %d", paid, first, second)
	}
}

// TestCommandsGoOnWhileABackupFindsNoMoment pretends that the states never come to rest, as one does whose leader knows no holds.
func TestCommandsGoOnWhileABackupFindsNoMoment(t *testing.T) {
	t.Parallel()
	b := newBanks(t, 1, 2)
	b.start(1)
	b.pay(1, "first", 1)
	var holds atomic.Uint64
	holding := make(chan struct{})
	restless := meddler{word: "hold", meddle: func(ask func() replicated.Answer) replicated.Answer {
		a := ask()
		count := holds.Add(1)
		if a.Index = count << 32; count == 2 {
			close(holding)
		}
		return a
	}}
	ctx, cancel := context.WithCancel(b.ctx)
	var backingUp sync.WaitGroup
	defer backingUp.Wait()
	defer cancel()
	backingUp.Go(func() {
		if err := through(b.nodes[0], restless).Backup(ctx, io.Discard); ctx.Err() == nil {
			t.Errorf("the backup ends: %v", err)
			cancel()
		}
	})
	select {
	case <-holding:
		b.pay(1, "meanwhile", 2)
	case <-ctx.Done():
	}
}
