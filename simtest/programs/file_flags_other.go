//go:build !linux && !darwin

package programs

import (
	"os"
)

// syncFlags has the flags with which a write returns only when it is durable.
const syncFlags = os.O_SYNC
