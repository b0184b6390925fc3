package adapter

import (
	"errors"
	"fmt"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
)

// ErrInput matches all errors that only the user can fix.
var ErrInput = errors.New("bad input")

// ErrRequestFailed matches the error of a Client's request to a partition that the cluster has refused, or has
// not answered within the timeout. The result is valid then: its field Err has the code, and Unknown says whether
// the request may have changed the log.
var ErrRequestFailed = errors.New("the request has failed")

// requestError returns err, or else an error that matches ErrRequestFailed unless the outcome is a success.
func requestError(topic string, partition int32, out client.Outcome, err error) error {
	switch {
	case err != nil || out.Err == engine.None:
		return err
	case out.Unknown:
		return fmt.Errorf("%s/%d: %w with %v, but may have changed the log",
			topic, partition, ErrRequestFailed, out.Err)
	}
	return fmt.Errorf("%s/%d: %w with %v", topic, partition, ErrRequestFailed, out.Err)
}

// inputError makes an error match ErrInput without changing its text.
type inputError struct{ error }

// Is reports whether target is ErrInput.
func (inputError) Is(target error) bool { return target == ErrInput }

// Unwrap returns the cause.
func (e inputError) Unwrap() error { return e.error }

// inputf formats an error that matches ErrInput.
func inputf(format string, args ...any) error { return inputError{fmt.Errorf(format, args...)} }
