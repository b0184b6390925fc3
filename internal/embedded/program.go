package embedded

import (
	"io"
	"os"
	"sync"

	"github.com/lockstep-log/lockstep/internal/stable"
)

// programSum returns a checksum of the executable, or 0 if it cannot be read.
var programSum = sync.OnceValue(func() uint64 {
	f, err := os.Open("/proc/self/exe") // an upgrade may have replaced the file that os.Executable names
	if err != nil {
		name, _ := os.Executable() // Open fails for an empty name
		if f, err = os.Open(name); err != nil {
			return 0
		}
	}
	defer func() { _ = f.Close() }()
	var s stable.Summer
	if _, err := io.Copy(&s, f); err != nil {
		return 0
	}
	return s.Sum()
})
