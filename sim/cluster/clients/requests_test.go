package clients

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/kafka"
)

// elsewhere has the requests that only the tests of package adapter and test/differential send.
var elsewhere = []string{"OffsetForLeaderEpochRequest"}

// TestEveryRequestIsSent checks that simulated clients send each request that nodes serve.
func TestEveryRequestIsSent(t *testing.T) {
	var source strings.Builder
	names, _ := filepath.Glob("*.go") // the pattern is valid
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(name, "_test.go") {
			source.Write(text)
		}
	}
	server := kafka.NewServer(nil, nil)
	request := &kafka.Request{Key: int16(kmsg.ApiVersions), Body: kmsg.NewPtrApiVersionsRequest()}
	server.Handle(request, func(r *kafka.Response) {
		served := r.Body.(*kmsg.ApiVersionsResponse).ApiKeys
		if len(served) < 40 {
			t.Errorf("only %d requests are served", len(served))
		}
		for _, one := range served {
			if kind := strings.TrimPrefix(fmt.Sprintf("%T", kmsg.RequestForKey(one.ApiKey)), "*kmsg."); !strings.Contains(source.String(), "NewPtr"+kind+"()") && !slices.Contains(elsewhere, kind) {
				t.Errorf("no client sends a %s", kind)
			}
		}
	})
}
