package metadata_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/lockstep-log/lockstep/engine/metadata"
)

// TestSettingTexts checks that ParseSetting reads what Setting.Text has written, for every setting
// and every valid value.
func TestSettingTexts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := metadata.Setting{Key: rapid.SampledFrom(metadata.Keys()).Draw(t, "key")}
		switch want.Key {
		case metadata.MinISR:
			want.Value = rapid.Int64Range(1, metadata.MaxFactor).Draw(t, "replicas")
		case metadata.CleanupPolicy:
			want.Value = rapid.Int64Range(1, 3).Draw(t, "policy")
		case metadata.MinDirtyRatio:
			want.Value = rapid.Int64Range(0, 1_000_000).Draw(t, "ratio")
		default:
			want.Value = rapid.Int64Range(61, 24*60*60*1000).Draw(t, "value")
		}
		got, err := metadata.ParseSetting(want.Key.String(), want.Text())
		if err != nil || got != want {
			t.Fatalf("%+v is %q, which was read as %+v, %v", want, want.Text(), got, err)
		}
	})
	for _, c := range []struct {
		setting metadata.Setting
		text    string
	}{
		{metadata.Setting{Key: metadata.CleanupPolicy, Value: metadata.PolicyDelete + metadata.PolicyCompact}, "compact,delete"},
		{metadata.Setting{Key: metadata.MinDirtyRatio, Value: 0}, "0.0"},
		{metadata.Setting{Key: metadata.MinDirtyRatio, Value: 10}, "0.00001"},
		{metadata.Setting{Key: metadata.MinDirtyRatio, Value: 1_000_000}, "1.0"},
		{metadata.Setting{Key: metadata.RetentionMs, Value: metadata.Forever}, "-1"},
	} {
		if got := c.setting.Text(); got != c.text {
			t.Errorf("%+v is %q, want %q", c.setting, got, c.text)
		}
	}
}

// TestCompactionSettings checks the defaults of the compaction settings. A setting with the value 0
// must differ from one that is not set.
func TestCompactionSettings(t *testing.T) {
	c := newCluster(t, "")
	c.do(metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 1})
	compaction := func() metadata.Compaction { return c.ConfigsOf(c.Partition(2)).Compaction() }
	byDefault := metadata.Compaction{Delete: true, MinDirtyRatio: 500_000, DeleteRetentionMs: 86_400_000, SegmentMs: 604_800_000}
	if got := compaction(); got != byDefault || (metadata.Configs{}).Compaction() != byDefault {
		t.Errorf("by default: %+v", got)
	}
	c.do(metadata.AlterTopic{Name: "t", Set: []metadata.Setting{
		{Key: metadata.CleanupPolicy, Value: metadata.PolicyCompact},
		{Key: metadata.MinDirtyRatio, Value: 0},
		{Key: metadata.DeleteRetentionMs, Value: 0},
		{Key: metadata.MinCompactionLagMs, Value: 5},
		{Key: metadata.SegmentMs, Value: 6},
	}})
	if got := compaction(); got != (metadata.Compaction{Compact: true, MinLagMs: 5, SegmentMs: 6}) {
		t.Errorf("all set: %+v", got)
	}
	c.do(metadata.AlterTopic{Name: "t", Unset: metadata.Keys()})
	if got := compaction(); got != byDefault {
		t.Errorf("after unset: %+v", got)
	}
}

func TestUnreplicatedTopicsAreNotCompacted(t *testing.T) {
	c := newCluster(t, "")
	compact := []metadata.Setting{{Key: metadata.CleanupPolicy, Value: metadata.PolicyDelete + metadata.PolicyCompact}}
	c.refused(metadata.InvalidConfig, metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 1, Unreplicated: true, Configs: compact}, "compact,delete")
	c.do(metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 1, Unreplicated: true, Configs: []metadata.Setting{{Key: metadata.MinCompactionLagMs, Value: 5}}})
	c.refused(metadata.InvalidConfig, metadata.AlterTopic{Name: "t", Set: compact}, "unreplicated")
	short := []metadata.Setting{{Key: metadata.SegmentMs, Value: 5}}
	c.refused(metadata.InvalidConfig, metadata.AlterTopic{Name: "t", Set: short}, "after 7 days")
}
