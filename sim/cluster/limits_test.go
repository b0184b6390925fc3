package cluster

import (
	"fmt"
	"reflect"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// constants are the numbers in engine.Config that no schedule changes, each with the reason.
var constants = map[string]string{
	"Cluster": "an identity", "Node": "an identity", "Idle.Key": "set by the node", "Idle.Life": "set by the node",
	"Tick":                  "the clocks of the oracles for elections count in ticks; Disk, Network and Clock.DriftPPM vary instead",
	"ElectionTicks":         "as Tick",
	"MaxAhead":              "the clocks vary instead, by up to a day",
	"ProduceTimeout":        "all simulated clients choose their timeouts",
	"MaxInflightByte":       "must not be less than a frame; FrameBytes varies",
	"Idle.PeerTimeout":      "the oracles for idle groups derive their deadlines from it; BeatEvery varies",
	"Idle.SettleTimeout":    "as Idle.PeerTimeout",
	"Lease.IdleAfter":       "decides only when leases are not renewed",
	"Journal.ReserveSpares": "is lowered with Journal.Spares, which varies",
	"Ship.ChunkTimeout":     "the network varies instead",
	"MaxTransactionTimeout": "is the longest timeout that the load chooses, which varies",
	"StateVersion":          "for the programs of users",
	"Log.RetentionBytes":    "a field of each partition", "Log.RetentionMs": "a field of each partition",
}

// TestEveryNumberOfAConfigurationVaries checks that schedules can change every number in the configuration of a node.
// To mend it, add the number to the limits in sim/schedule/limits.go, or to the constants above.
func TestEveryNumberOfAConfigurationVaries(t *testing.T) {
	numbers := func(s *schedule.Schedule) map[string]string {
		cfg := newCluster(*s, Options{}).engineConfig(1)
		all := map[string]string{}
		leavesOf("", reflect.ValueOf(cfg), all)
		return all
	}
	usual := schedule.Defaults(1)
	usual.Engine.IdleNs, usual.Engine.LeaseNs = int64(time.Second), int64(50*time.Millisecond)
	before, varies := numbers(&usual), map[string]bool{}
	note := func(s *schedule.Schedule) {
		for name, v := range numbers(s) {
			varies[name] = varies[name] || v != before[name]
		}
	}
	fields := reflect.ValueOf(&usual.Engine).Elem()
	for i := range fields.NumField() {
		s := usual
		switch f := reflect.ValueOf(&s.Engine).Elem().Field(i); {
		case f.Kind() == reflect.Bool:
			f.SetBool(!f.Bool())
		case f.CanUint():
			f.SetUint(f.Uint() + 777)
		default:
			f.SetInt(f.Int() + 7_777_777)
		}
		note(&s)
	}
	for _, l := range schedule.Limits() {
		if _, ok := before[l.Name]; !ok {
			t.Errorf("the limit %s is no number in engine.Config", l.Name)
			continue
		}
		for _, v := range l.Values {
			s := usual
			s.Limits = map[string]int64{l.Name: v}
			note(&s)
			cfg := newCluster(s, Options{}).engineConfig(1)
			if cfg.Idle.Life, cfg.Idle.Key = 1, 1; cfg.Validate() != nil {
				t.Errorf("%s = %d: %v", l.Name, v, cfg.Validate())
			}
		}
	}
	for name := range before {
		if varies[name] == (constants[name] != "") {
			t.Errorf("engine.Config.%s: a schedule can change it: %t; why it should not: %q", name, varies[name], constants[name])
		}
		delete(constants, name)
	}
	for name := range constants {
		t.Errorf("engine.Config.%s does not exist", name)
	}
}

// leavesOf adds the numbers and switches in v to `all`, with their paths.
func leavesOf(path string, v reflect.Value, all map[string]string) {
	for i := range v.NumField() {
		name, f := v.Type().Field(i).Name, v.Field(i)
		switch {
		case f.Type() == reflect.TypeFor[engine.Topology]():
		case f.Kind() == reflect.Struct:
			leavesOf(path+name+".", f, all)
		case f.CanInt(), f.CanUint(), f.Kind() == reflect.Bool:
			all[path+name] = fmt.Sprint(f.Interface())
		}
	}
}
