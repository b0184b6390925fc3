package rules

import (
	"testing"

	"github.com/lockstep-log/lockstep/test/simulated"
)

func TestMain(m *testing.M) { simulated.Main(m) }
