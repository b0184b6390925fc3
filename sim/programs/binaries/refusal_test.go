//go:build linux && (amd64 || arm64)

package binaries

import (
	"fmt"
	"testing"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

func TestOnlyFaultsCountAsRefusals(t *testing.T) {
	for _, c := range []struct {
		err  error
		want string
	}{
		{nil, ""},
		{fmt.Errorf("remove: %w", diskmodel.ErrNotEmpty), ""},
		{diskmodel.ErrIsDirectory, ""},
		{diskmodel.ErrNoDescriptors, "too many open files"},
		{env.ErrIO, "input/output error"},
		{env.ErrNoSpace, "no space left"},
	} {
		if got := story.Refusal(c.err); got != c.want {
			t.Errorf("%v: got %q, want %q", c.err, got, c.want)
		}
	}
}
