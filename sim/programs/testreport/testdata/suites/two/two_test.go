package two

import "testing"

func TestOrders(t *testing.T) { t.Error("no answer") }

func TestHealth(t *testing.T) {
	t.Run("lists", func(*testing.T) {})
	t.Run("pings", func(t *testing.T) { t.Error("down") })
}

func TestOther(*testing.T) {}
