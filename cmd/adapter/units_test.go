package main

import (
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/metadata"
)

// TestSettings checks that settings can be written in the forms that people use, and that they
// are printed in a form that can be read back.
func TestSettings(t *testing.T) {
	for text, want := range map[string]struct {
		key   metadata.Key
		value int64
		shown string
	}{
		"retention.ms=7d":                      {metadata.RetentionMs, 604_800_000, "7d"},
		"retention.ms=1w":                      {metadata.RetentionMs, 604_800_000, "7d"},
		"retention.ms=90m":                     {metadata.RetentionMs, 5_400_000, "1h30m"},
		"retention.ms=12h":                     {metadata.RetentionMs, 43_200_000, "12h"},
		"retention.ms=1500":                    {metadata.RetentionMs, 1500, "1.5s"},
		"retention.ms=10m":                     {metadata.RetentionMs, 600_000, "10m"},
		"retention.ms=forever":                 {metadata.RetentionMs, -1, "forever"},
		"retention.ms=0":                       {metadata.RetentionMs, 1, "0s"},
		"flush.ms=1s":                          {0, 0, "1s"},
		"message.timestamp.type=LogAppendTime": {0, 0, "LogAppendTime"},
		"retention.ms=9223372036854775807":     {metadata.RetentionMs, 1 << 53, "9223372036854775807"},
		"max.message.bytes=1048588":            {metadata.MaxMessageBytes, 1 << 20, "1048588 B"},
		"retention.bytes=-1":                   {metadata.RetentionBytes, -1, "forever"},
		"retention.bytes=10GiB":                {metadata.RetentionBytes, 10 << 30, "10 GiB"},
		"segment.bytes=64 MiB":                 {metadata.SegmentBytes, 64 << 20, "64 MiB"},
		"segment.bytes=1MB":                    {metadata.SegmentBytes, 1e6, "1000000 B"},
		"min.insync.replicas=2":                {metadata.MinISR, 2, "2"},
		"replica.lag.time.max.ms=1m0.5s":       {metadata.LagMs, 60_500, "1m0.5s"},

		"cleanup.policy=Delete, compact": {metadata.CleanupPolicy, 3, "delete,compact"},
		"min.cleanable.dirty.ratio=0.25": {metadata.MinDirtyRatio, 250_000, "0.25"},
		"delete.retention.ms=1d":         {metadata.DeleteRetentionMs, 86_400_000, "1d"},
		"min.compaction.lag.ms=0":        {metadata.MinCompactionLagMs, 0, "0s"},
		"segment.ms=1h":                  {metadata.SegmentMs, 3_600_000, "1h"},
	} {
		got, err := parseSetting(text)
		if err != nil || got.Setting != (metadata.Setting{Key: want.key, Value: want.value}) {
			t.Errorf("%s: %+v, %v", text, got, err)
		}
		if shown := showSetting(got.Given.Name, got.Given.Value); shown != want.shown {
			t.Errorf("%s is shown as %s, want %s", text, shown, want.shown)
		}
	}
	for text, want := range map[string]string{
		"retention.ms":                        "write KEY=VALUE",
		"colour=red":                          "colour",
		"retention.ms=soon":                   `retention.ms: "soon" is no time; write it with a unit`,
		"segment.bytes=many":                  `"many" is no size; write it as 64MiB`,
		"segment.bytes=9999999999999999999GB": "no size that fits",
		"segment.bytes=8M":                    "could mean 8MiB or 8MB",
		"segment.bytes=1.5":                   `"1.5" is no size`,
		"retention.ms=1500us":                 "not a whole number of milliseconds",
		"min.insync.replicas=1.5":             `"1.5" is no whole number`,
		"foo=7d":                              `topics have no setting "foo": the settings are cleanup.policy`,
		"segment.bytes=forever":               "segment.bytes",
		"cleanup.policy=forever":              "give delete, compact or compact,delete",
		"min.cleanable.dirty.ratio=50%":       "a number from 0 to 1",
		"delete.retention.ms=forever":         "delete.retention.ms is -1: give 0 to",
	} {
		if _, err := parseSetting(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}
