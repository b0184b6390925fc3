package simtest_test

import (
	"testing"

	"github.com/lockstep-log/lockstep/test/simulated"
)

func TestMain(m *testing.M) {
	simulated.BuildQuickly()
	m.Run()
}
