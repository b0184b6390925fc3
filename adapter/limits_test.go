package adapter_test

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestALargeGroupIsReportedBeforeItFails lets the assignment of a consumer group grow beyond the size of an entry.
func TestALargeGroupIsReportedBeforeItFails(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := managed(t, 1)
	all[0].Admin = livetest.Address(t)
	c := kafkaClient(t, kafkaAddresses(t, all))
	formatAll(t, all)
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	n, err := adapter.Start(all[0], slog.New(slog.NewTextHandler(log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	defer n.Kill()
	awaitReadiness(t, &all[0], 200, "ok")

	join := kmsg.NewPtrJoinGroupRequest()
	join.Group = "large"
	join.ProtocolType = "consumer"
	join.SessionTimeoutMillis = 600_000
	join.RebalanceTimeoutMillis = 600_000
	join.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range"}}
	assign := func(bytes int) error {
		t.Helper()
		var joined *kmsg.JoinGroupResponse
		if !livetest.Eventually(func() bool {
			if joined, err = join.RequestWith(t.Context(), c); err == nil && joined.MemberID != "" {
				join.MemberID = joined.MemberID
			}
			return err == nil && joined.ErrorCode == 0
		}) {
			t.Fatal(joined, err)
		}
		sync := kmsg.NewPtrSyncGroupRequest()
		sync.Group, sync.Generation, sync.MemberID = join.Group, joined.Generation, joined.MemberID
		sync.GroupAssignment = []kmsg.SyncGroupRequestGroupAssignment{{MemberID: joined.MemberID, MemberAssignment: make([]byte, bytes)}}
		answer, err := sync.RequestWith(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		return kerr.ErrorForCode(answer.ErrorCode)
	}
	used := func() float64 {
		_, body := get(t, "http://"+all[0].Admin+"/metrics")
		value, _ := strconv.ParseFloat(regexp.MustCompile(`lockstep_bound_used_bytes\{bound="GroupBytes"\} (\S+)`).FindStringSubmatch(body)[1], 64)
		return value
	}
	if err := assign(900_000); err != nil || used() < 900_000 || used() > 901_000 {
		t.Errorf("%v; the metric is %v", err, used())
	}
	if !livetest.Eventually(func() bool {
		text, _ := os.ReadFile(log.Name())
		return bytes.Contains(text, []byte(`msg="a limit is almost reached" bound=GroupBytes`))
	}) {
		t.Error("the log has no warning")
	}
	if err := assign(1_100_000); !errors.Is(err, kerr.MessageTooLarge) || used() < 1_100_000 {
		t.Errorf("beyond the limit: %v; the metric is %v", err, used())
	}
	if err := assign(100); err != nil || used() != 0 {
		t.Errorf("small again: %v; the metric is %v", err, used())
	}
}
