package metadata_test

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/lockstep-log/lockstep/engine/metadata"
)

// describe returns a setting of a topic as clients see it.
func describe(t testing.TB, s *metadata.State, topic, name string) metadata.Described {
	t.Helper()
	all := s.Describe(s.Topic(topic))
	i := slices.IndexFunc(all, func(d metadata.Described) bool { return d.Name == name })
	if i < 0 {
		t.Fatalf("no setting %s", name)
	}
	return all[i]
}

// TestChoose checks which values a setting may have, and what the engine makes of them.
func TestChoose(t *testing.T) {
	const largest = "9223372036854775807"
	for _, c := range []struct {
		name, text string
		given      string // empty if the value is refused
		key        metadata.Key
		engine     int64
	}{
		{"retention.ms", largest, largest, metadata.RetentionMs, 1 << 53},
		{"retention.ms", "0", "0", metadata.RetentionMs, 1},
		{"retention.ms", "-1", "-1", metadata.RetentionMs, metadata.Forever},
		{"retention.ms", " 5 ", "5", metadata.RetentionMs, 5},
		{"retention.ms", "-2", "", 0, 0},
		{"retention.ms", "7d", "", 0, 0},
		{"retention.bytes", largest, largest, metadata.RetentionBytes, 1 << 53},
		{"retention.bytes", "0", "0", metadata.RetentionBytes, 1},
		{"retention.bytes", "-2", "-2", metadata.RetentionBytes, metadata.Forever},
		{"segment.bytes", "2147483647", "2147483647", metadata.SegmentBytes, 1 << 30},
		{"segment.bytes", "2147483648", "", 0, 0},
		{"segment.ms", largest, largest, metadata.SegmentMs, 1 << 53},
		{"segment.ms", "0", "", 0, 0},
		{"delete.retention.ms", largest, largest, metadata.DeleteRetentionMs, 1 << 53},
		{"min.compaction.lag.ms", largest, largest, metadata.MinCompactionLagMs, 1 << 53},
		{"max.message.bytes", "1048588", "1048588", metadata.MaxMessageBytes, 1 << 20},
		{"max.message.bytes", "0", "0", metadata.MaxMessageBytes, 61},
		{"max.message.bytes", "2147483647", "", 0, 0},
		{"min.insync.replicas", "0", "", 0, 0},
		{"cleanup.policy", "delete,compact", "delete,compact", metadata.CleanupPolicy, 3},
		{"cleanup.policy", " Compact , delete", "compact,delete", metadata.CleanupPolicy, 3},
		{"cleanup.policy", "delete,", "", 0, 0},
		{"min.cleanable.dirty.ratio", "0.50", "0.5", metadata.MinDirtyRatio, 500_000},
		{"min.cleanable.dirty.ratio", ".12345678", "0.12345678", metadata.MinDirtyRatio, 123_456},
		{"min.cleanable.dirty.ratio", "1", "1.0", metadata.MinDirtyRatio, 1_000_000},
		{"min.cleanable.dirty.ratio", "5.0E-4", "5.0E-4", metadata.MinDirtyRatio, 500},
		{"min.cleanable.dirty.ratio", "1.1", "", 0, 0},
		{"min.cleanable.dirty.ratio", "1e1", "", 0, 0},
		{"flush.ms", "1000", "1000", 0, 0},
		{"flush.ms", "-1", "", 0, 0},
		{"flush.messages", "0", "", 0, 0},
		{"compression.gzip.level", "0", "", 0, 0},
		{"compression.gzip.level", "-1", "-1", 0, 0},
		{"compression.type", "zstd", "zstd", 0, 0},
		{"compression.type", "GZIP", "", 0, 0},
		{"compression.type", "Producer", "producer", 0, 0},
		{"preallocate", "TRUE", "true", 0, 0},
		{"preallocate", "yes", "", 0, 0},
		{"message.timestamp.type", "LogAppendTime", "LogAppendTime", 0, 0},
		{"unclean.leader.election.enable", "false", "false", 0, 0},
		{"unclean.leader.election.enable", "true", "", 0, 0},
		{"remote.storage.enable", "true", "", 0, 0},
		{"max.compaction.lag.ms", largest, largest, 0, 0},
		{"retention", "5", "", 0, 0},
	} {
		got, err := metadata.Choose(c.name, c.text)
		want := metadata.Chosen{Given: metadata.Given{Name: c.name, Value: c.given}, Setting: metadata.Setting{Key: c.key, Value: c.engine}}
		var refused *metadata.Error
		switch {
		case c.given == "" && (!errors.As(err, &refused) || refused.Code != metadata.InvalidConfig || !strings.Contains(refused.Text, c.name)):
			t.Errorf("%s=%s: %+v, %v", c.name, c.text, got, err)
		case c.given != "" && (err != nil || got != want):
			t.Errorf("%s=%s: %+v, %v, want %+v", c.name, c.text, got, err, want)
		}
	}
}

// anyValue returns a value that the setting accepts, in the form in which Kafka describes it.
func anyValue(t *rapid.T, info *metadata.Info) string {
	numbers := []string{"-2", "-1", "0", "1", "2", "60", "61", "1000", "1048576", "1048588", "604800000", "2147483647", "9007199254740993", "9223372036854775807"}
	words := []string{"true", "false", "producer", "gzip", "CreateTime", "LogAppendTime", "delete", "compact", "delete,compact", "compact,delete", "0.0", "0.5", "0.1234567", "1.0", info.Default}
	valid := slices.DeleteFunc(slices.Concat(numbers, words), func(text string) bool {
		c, err := metadata.Choose(info.Name, text)
		return err != nil || c.Given.Value != text
	})
	return rapid.SampledFrom(valid).Draw(t, info.Name)
}

// TestWhatWasGivenIsDescribed gives a topic random settings, when it is created and later. The topic
// must have exactly these settings of its own, with the given values, also after a restart from a
// checkpoint.
func TestWhatWasGivenIsDescribed(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := newRapidCluster(t)
		want := map[string]string{}
		for step := range rapid.IntRange(1, 4).Draw(t, "steps") {
			var chosen []metadata.Chosen
			command := metadata.AlterTopic{Name: "t"}
			for i := range metadata.Infos() {
				info := &metadata.Infos()[i]
				switch rapid.IntRange(0, 4).Draw(t, "change of "+info.Name) {
				case 0:
					value := anyValue(t, info)
					if info.Key == metadata.MinISR {
						value = "1"
					}
					one, err := metadata.Choose(info.Name, value)
					if err != nil {
						t.Fatal(err)
					}
					chosen = append(chosen, one)
					want[info.Name] = value
				case 1:
					delete(want, info.Name)
					if info.Key != 0 {
						command.Unset = append(command.Unset, info.Key)
					} else {
						command.Forget = append(command.Forget, info.Name)
					}
				}
			}
			set, given := metadata.Split(chosen)
			command.Set, command.Given = set, given
			if step == 0 {
				c.apply(t, metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 1, Configs: set, Given: given})
			} else {
				c.apply(t, command)
			}
			again, err := metadata.Decode(c.state.Append(nil))
			if err != nil {
				t.Fatal(err)
			}
			for _, s := range []*metadata.State{c.state, again} {
				for _, d := range s.Describe(s.Topic("t")) {
					value, own := want[d.Name]
					if !own && d.Name == "retention.ms" {
						value = "-1"
						own = true
					}
					if d.Own != own || own && d.Value != value || !own && d.Value != d.Standard {
						t.Fatalf("%s is %q (own: %v), want %q (own: %v)", d.Name, d.Value, d.Own, value, own)
					}
				}
			}
		}
	})
}

// rapidCluster is a cluster of one node whose commands must succeed.
type rapidCluster struct{ state *metadata.State }

func newRapidCluster(t *rapid.T) *rapidCluster {
	s, err := metadata.New(metadata.Genesis{Cluster: 1})
	if err != nil {
		t.Fatal(err)
	}
	c := &rapidCluster{s}
	c.apply(t, metadata.RegisterNode{Node: 1, Address: "a", Disk: 1, Incarnation: 1})
	return c
}

func (c *rapidCluster) apply(t *rapid.T, command metadata.Command) {
	decoded, err := metadata.DecodeCommand(metadata.AppendCommand(nil, command))
	if err != nil {
		t.Fatalf("%+v: %v", command, err)
	}
	next, _, err := c.state.Do(c.state.Version()+1, decoded)
	if err != nil {
		t.Fatalf("%+v: %v", command, err)
	}
	if again, _, err := next.Do(next.Version()+1, decoded); err == nil && again != next {
		t.Fatalf("%+v changes something the second time", command)
	}
	c.state = next
}

// TestAnEmptyCleanupPolicy checks that a topic without a policy keeps its records for ever, as in Kafka, and
// that its other settings apply again when it gets a policy.
func TestAnEmptyCleanupPolicy(t *testing.T) {
	c := newCluster(t, "")
	c.do(metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 1, Configs: []metadata.Setting{{Key: metadata.RetentionMs, Value: 5}, {Key: metadata.RetentionBytes, Value: 6}}})
	for _, want := range []struct {
		policy    string
		ms, bytes int64
	}{
		{"", metadata.Forever, metadata.Forever},
		{"delete", 5, 6},
	} {
		chosen, err := metadata.Choose("cleanup.policy", want.policy)
		if err != nil {
			t.Fatal(err)
		}
		alter := metadata.AlterTopic{Name: "t"}
		alter.Set, alter.Given = metadata.Split([]metadata.Chosen{chosen})
		c.do(alter)
		configs := c.ConfigsOf(c.Partition(2))
		ms, _ := configs.Get(metadata.RetentionMs)
		bytes, _ := configs.Get(metadata.RetentionBytes)
		if ms != want.ms || bytes != want.bytes || configs.Compaction().Compact {
			t.Errorf("with the policy %q, records are kept for %d ms and %d bytes, compaction: %+v", want.policy, ms, bytes, configs.Compaction())
		}
		if d := describe(t, c.State, "t", "cleanup.policy"); d.Value != want.policy || !d.Own {
			t.Errorf("the policy %q is described as %q (own: %v)", want.policy, d.Value, d.Own)
		}
	}
}

// TestSettingsOfTheReleasedVersion reads topics that a released version has created. It has stored
// Kafka's default for retention.ms as if somebody had given it.
func TestSettingsOfTheReleasedVersion(t *testing.T) {
	c := newCluster(t, "")
	c.do(metadata.CreateTopic{Name: "kafka", Partitions: 1, Factor: 1, Configs: []metadata.Setting{{Key: metadata.RetentionMs, Value: metadata.KafkasRetentionMs}, {Key: metadata.SegmentBytes, Value: 5000}}})
	c.do(metadata.CreateTopic{Name: "adapter", Partitions: 1, Factor: 1})
	for _, want := range []struct {
		topic, name, value string
		own                bool
	}{
		{"kafka", "retention.ms", "604800000", false},
		{"kafka", "segment.bytes", "5000", true},
		{"adapter", "retention.ms", "-1", true},
	} {
		if d := describe(t, c.State, want.topic, want.name); d.Value != want.value || d.Own != want.own {
			t.Errorf("%s of %s is %s (own: %v), want %s (own: %v)", want.name, want.topic, d.Value, d.Own, want.value, want.own)
		}
	}
	if c.HasGiven() || c.Append(nil)[0] != 1 {
		t.Error("the released version cannot read this state any more")
	}
}

// worded returns a state in which two topics store texts of settings.
func worded(t testing.TB) *metadata.State {
	c := clusterOf(t, []string{""})
	for _, name := range []string{"a", "b", "c"} {
		c.do(metadata.CreateTopic{Name: name, Partitions: 1, Factor: 1})
	}
	c.do(metadata.AlterTopic{Name: "a", Given: []metadata.Given{{Name: "flush.ms", Value: "5"}, {Name: "preallocate", Value: "true"}}})
	c.do(metadata.AlterTopic{Name: "c", Given: []metadata.Given{{Name: "later.setting"}}})
	return c.State
}

// TestTextsInAState checks that a state with texts is decoded exactly, or refused.
func TestTextsInAState(t *testing.T) {
	s := worded(t)
	b := s.Append(nil)
	again, err := metadata.Decode(b)
	if err != nil || !bytes.Equal(again.Append(nil), b) || len(again.Topic("a").Given) != 2 || len(again.Topic("b").Given) != 0 {
		t.Fatalf("%v: %+v", err, again)
	}
	for i := range b {
		b[i] ^= 1
		if again, err := metadata.Decode(b); err == nil && !bytes.Equal(again.Append(nil), b) {
			t.Fatalf("byte %d changed: accepted, and encoded otherwise", i)
		}
		b[i] ^= 1
	}
}

func TestTooManyOrTooLongTexts(t *testing.T) {
	c := newCluster(t, "")
	var many []metadata.Given
	for i := range 65 {
		many = append(many, metadata.Given{Name: fmt.Sprintf("s%02d", i)})
	}
	create := metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 1, Given: many}
	c.refused(metadata.PolicyViolation, create, "65 settings")
	create.Given = many[:40]
	c.do(create)
	c.refused(metadata.PolicyViolation, metadata.AlterTopic{Name: "t", Given: many[30:]}, "65 settings")
	c.refused(metadata.InvalidRequest, metadata.AlterTopic{Name: "t", Given: []metadata.Given{many[1], many[0]}}, "twice")
	c.refused(metadata.InvalidConfig, metadata.AlterTopic{Name: "t", Given: []metadata.Given{{Name: "x", Value: strings.Repeat("x", 256)}}}, "255")
}

// TestAsGiven gives settings as numbers, which may be too large or too small for the engine.
func TestAsGiven(t *testing.T) {
	set := []metadata.Setting{
		{Key: metadata.RetentionMs, Value: math.MaxInt64},
		{Key: metadata.SegmentBytes, Value: 5000},
		{Key: metadata.RetentionBytes, Value: 0},
		{Key: metadata.SegmentMs, Value: 0},
		{Key: metadata.CleanupPolicy, Value: 9},
	}
	want := slices.Clone(set) // the last two are wrong for Kafka, too, and are refused later
	want[0].Value, want[2].Value = 1<<53, 1
	given := []metadata.Given{{Name: "flush.ms", Value: "5"}, {Name: "retention.bytes", Value: "0"}, {Name: "retention.ms", Value: "9223372036854775807"}}
	created := metadata.AsGiven(metadata.CreateTopic{Configs: set, Given: given[:1]}).(metadata.CreateTopic)
	if !slices.Equal(created.Configs, want) || !slices.Equal(created.Given, given) {
		t.Errorf("%+v", created)
	}
	altered := metadata.AsGiven(metadata.AlterTopic{Set: set, Given: given[:1]}).(metadata.AlterTopic)
	if !slices.Equal(altered.Set, want) || !slices.Equal(altered.Given, given) {
		t.Errorf("%+v", altered)
	}
	if again := metadata.AsGiven(altered).(metadata.AlterTopic); !slices.Equal(again.Given, given) {
		t.Errorf("the second time: %+v", again)
	}
}
