package adapter_test

import (
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/rpc"
)

func TestAPasswordTravelsInTheClearOnlyByChoice(t *testing.T) {
	t.Parallel()
	all := managed(t, 1)
	formatAll(t, all)
	start(t, all)
	// This address leads to the node, but is no loopback address.
	address := strings.Replace(all[0].Listen, "127.0.0.1", "0.0.0.0", 1)
	login := adapter.Login{User: "a", Password: "b"}
	_, err := adapter.AskStatus(adapter.WithLogin(t.Context(), login), []string{address})
	if err == nil || !strings.Contains(err.Error(), "--tls=false") {
		t.Errorf("without a choice: %v", err)
	}
	login.Unencrypted = true
	if _, err := rpc.Status(adapter.WithLogin(t.Context(), login), address); err != nil {
		t.Error(err)
	}
}
