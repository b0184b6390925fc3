package adapter

import (
	"context"
	"errors"

	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/engine/env"
)

// onDisk locks a data directory, and runs the function `work` on an event loop. The function can use
// the directory, but has no network. onDisk returns the error that the function passes to done. If the
// directory cannot be opened, the error matches ErrInput.
func onDisk(dir string, work func(e env.Env, done func(error))) error {
	loop := osenv.NewLoop(0)
	disk, err := openDisk(loop, dir)
	if err != nil {
		return err
	}
	// An error of Close does not matter: either all data is synced, or the function has reported an
	// error.
	defer func() { _ = disk.Close() }()
	e := env.Env{Clock: loop, Network: offline{}, Disk: disk, Tracer: env.Discard, Entropy: osenv.Entropy{}}
	result := make(chan error, 1)
	loop.Post(func() { work(e, func(err error) { result <- err }) })
	loop.Start()
	err = <-result
	loop.Stop()
	<-loop.Done()
	return err
}

// onDiskUntil is like onDisk, but gives up when ctx ends. The work returns a function that ends it as a crash would.
func onDiskUntil(ctx context.Context, dir string, work func(e env.Env, done func(error)) (stop func())) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	return onDisk(dir, func(e env.Env, done func(error)) {
		ended := false
		end := func(err error) {
			if !ended {
				ended = true
				done(err)
			}
		}
		stop := work(e, end)
		context.AfterFunc(ctx, func() {
			e.Clock.(*osenv.Loop).Submit(func() {
				stop()
				end(context.Cause(ctx))
			})
		})
	})
}

// openDisk locks and opens a data directory, and makes it private. Its errors match ErrInput.
func openDisk(loop *osenv.Loop, dir string) (*osenv.Disk, error) {
	disk, err := osenv.OpenDisk(loop, dir)
	switch {
	case errors.Is(err, env.ErrNotExist):
		return nil, inputf("data directory %s does not exist; create it with \"adapter format\"", dir)
	case err != nil:
		return nil, inputError{err}
	}
	if err := makePrivate(dir); err != nil {
		return nil, inputError{errors.Join(err, disk.Close())}
	}
	return disk, nil
}

// offline is the network of a node that is not running.
type offline struct{}

func (offline) Attach(env.Receiver)                  {}
func (offline) Send(env.NodeID, env.Lane, ...[]byte) {}
