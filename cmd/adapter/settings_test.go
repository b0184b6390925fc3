package main

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// settingValues returns the values that the test gives to a setting, in the form in which Kafka describes
// them.
func settingValues(info *metadata.Info) []string {
	switch info.Key {
	case metadata.MinISR:
		return []string{"1"}
	case metadata.LagMs:
		return []string{"500", "10000"}
	case metadata.MaxMessageBytes:
		return []string{"0", "1000", "1048576", "1048588"}
	default:
	}
	return slices.DeleteFunc([]string{
		"-1", "0", "1", "1000", "604800000", "2147483647", "9007199254740993", "9223372036854775807",
		"true", "false", "producer", "gzip", "CreateTime", "LogAppendTime",
		"", "delete", "compact", "delete,compact", "compact,delete", "0.5", "0.1234567", info.Default,
	}, func(text string) bool {
		c, err := metadata.Choose(info.Name, text)
		return err != nil || c.Given.Value != text
	})
}

// doors changes the settings of a topic in all ways that there are.
type doors struct {
	server string
	kafka  *kadm.Client
	t      *testing.T
}

func (d *doors) run(args ...string) string {
	d.t.Helper()
	code, out, errs := execute("", append(args, "--server", d.server)...)
	if code != 0 {
		d.t.Fatalf("%s: %s%s", args, out, errs)
	}
	return out
}

func (d *doors) alter(topic string, all bool, changes ...kadm.AlterConfig) {
	d.t.Helper()
	alter := d.kafka.AlterTopicConfigs
	if all {
		alter = d.kafka.AlterTopicConfigsState
	}
	if r, err := alter(d.t.Context(), changes, topic); err != nil || r[0].Err != nil {
		d.t.Fatalf("%+v: %+v, %v", changes, r, err)
	}
}

// set gives a setting to a topic that already has others.
func (d *doors) set(door, topic, name, value string) {
	d.t.Helper()
	switch door {
	case "adapter":
		d.run("topic", "alter", topic, "--set", name+"="+value)
	case "gRPC":
		info := metadata.InfoOf(name)
		n, err := strconv.ParseInt(value, 10, 64)
		if info.Key == 0 || err != nil {
			d.set("adapter", topic, name, value) // a program can only send numbers
			return
		}
		r, err := rpc.Administer(d.t.Context(), d.server, metadata.AlterTopic{Name: topic, Set: []metadata.Setting{{Key: info.Key, Value: n}}}, time.Minute)
		if err != nil || r.Err != engine.None {
			d.t.Fatalf("%s=%s: %+v, %v", name, value, r, err)
		}
	default:
		d.alter(topic, false, kadm.AlterConfig{Op: kadm.SetConfig, Name: name, Value: &value})
	}
}

func (d *doors) unset(door, topic, name string) {
	d.t.Helper()
	if door == "adapter" {
		d.run("topic", "alter", topic, "--unset", name)
		return
	}
	d.alter(topic, false, kadm.AlterConfig{Op: kadm.DeleteConfig, Name: name})
}

// own returns the settings that the topic has itself, as each door shows them.
func (d *doors) own(topic string) map[string]map[string]string {
	d.t.Helper()
	var shown description
	if err := json.Unmarshal([]byte(d.run("topic", "describe", topic, "--json")), &shown); err != nil {
		d.t.Fatal(err)
	}
	found := map[string]map[string]string{"adapter": {}, "Kafka": {}}
	for _, name := range shown.Set {
		found["adapter"][name] = shown.Values[name]
	}
	described, err := d.kafka.DescribeTopicConfigs(d.t.Context(), topic)
	if err != nil || described[0].Err != nil {
		d.t.Fatalf("%+v, %v", described, err)
	}
	for _, c := range described[0].Configs {
		if c.Source != kmsg.ConfigSourceDefaultConfig {
			found["Kafka"][c.Key] = c.MaybeValue()
		}
	}
	return found
}

// TestSettingsComeBackAsGiven gives random settings to topics through every door. Every door must show
// exactly these settings, with the same values.
func TestSettingsComeBackAsGiven(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	port := livetest.Port(t, 3)
	server, seed := "127.0.0.1:"+strconv.Itoa(port), "127.0.0.1:"+strconv.Itoa(port+2)
	startDev(t, server, "dev", "--dir", filepath.Join(t.TempDir(), "cluster"), "--nodes", "1", "--port", strconv.Itoa(port), "--kafka-port", strconv.Itoa(port+2))
	client, err := kgo.NewClient(kgo.SeedBrokers(seed), kgo.RequestTimeoutOverhead(time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	d := &doors{server, kadm.NewClient(client), t}
	topics := 0
	rapid.Check(t, func(r *rapid.T) {
		if topics++; topics > 12 {
			return // the property is about the doors; package metadata checks more values
		}
		topic := "t" + strconv.Itoa(topics)
		want, args, configs := map[string]string{}, []string{"topic", "create", topic}, map[string]*string{}
		for i := range metadata.Infos() {
			if info := &metadata.Infos()[i]; rapid.Bool().Draw(r, "with "+info.Name) {
				value := rapid.SampledFrom(settingValues(info)).Draw(r, info.Name)
				want[info.Name], configs[info.Name] = value, &value
				args = append(args, "--set", info.Name+"="+value)
			}
		}
		// Without retention.ms, a topic of adapter keeps its records for ever, which is not Kafka's default.
		const retention = "retention.ms"
		forever := false
		if rapid.Bool().Draw(r, "create with adapter") {
			d.run(args...)
			forever = configs[retention] == nil
		} else if made, err := d.kafka.CreateTopic(t.Context(), 1, 1, configs, topic); err != nil {
			t.Fatalf("%+v, %v", made, err)
		} else {
			for name, c := range made.Configs {
				if value, own := want[name]; own != (c.Source != kmsg.ConfigSourceDefaultConfig) || own && c.MaybeValue() != value {
					t.Errorf("the answer to CreateTopics has %+v, want %q (own: %v)", c, value, own)
				}
			}
		}
		check := func(after string) {
			if forever {
				want[retention] = "-1"
			}
			for door, found := range d.own(topic) {
				if !maps.Equal(found, want) {
					t.Fatalf("after %s, %s shows the settings\n%v, want\n%v", after, door, found, want)
				}
			}
		}
		check("the creation")
		for range 3 {
			info := &metadata.Infos()[rapid.IntRange(0, len(metadata.Infos())-1).Draw(r, "setting")]
			door := rapid.SampledFrom([]string{"Kafka", "adapter", "gRPC"}).Draw(r, "door")
			unset := rapid.IntRange(0, 3).Draw(r, "unset") == 0
			if info.Name == retention {
				forever = unset && door == "adapter"
			}
			if unset {
				d.unset(door, topic, info.Name)
				delete(want, info.Name)
				check("unsetting " + info.Name + " through " + door)
				continue
			}
			value := rapid.SampledFrom(settingValues(info)).Draw(r, info.Name)
			d.set(door, topic, info.Name, value)
			want[info.Name] = value
			check(strings.Join([]string{"setting", info.Name, "to", value, "through", door}, " "))
		}
		d.alter(topic, true, kadm.AlterConfig{Name: "flush.ms", Value: new("1000")})
		want = map[string]string{"flush.ms": "1000"}
		check("replacing all settings")
	})
}
