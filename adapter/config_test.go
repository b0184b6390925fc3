package adapter_test

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/lease"
)

const whole = `
cluster: 7
node: 2
data: node-2
admin: 127.0.0.1:9202
nodes:
  - {id: 3, address: "127.0.0.1:9103"}
  - {id: 1, address: "127.0.0.1:9101"}
  - {id: 2, address: "127.0.0.1:9102"}
topics:
  - name: orders
    partitions: 2
  - {name: audit, replicas: 1}
tuning:
  tick: 20ms
  maxBatchBytes: 65536
`

func TestConfigIsReadWithDefaults(t *testing.T) {
	c, err := adapter.ParseConfig([]byte(whole))
	if err != nil {
		t.Fatal(err)
	}
	if c.Listen != "127.0.0.1:9102" || c.Log != "info" {
		t.Errorf("listen %q, log %q", c.Listen, c.Log)
	}
	if o := c.Topics[0]; o.Replicas != 3 || o.MinISR != 2 {
		t.Errorf("orders: %+v", o)
	}
	if a := c.Topics[1]; a.Partitions != 1 || a.MinISR != 1 {
		t.Errorf("audit: %+v", a)
	}
	e := c.Engine()
	if e.Tick != 20*time.Millisecond || e.MaxBatchBytes != 65536 || e.Log.MaxBatchBytes != 65536 || e.ElectionTicks != 10 {
		t.Errorf("engine: %+v", e)
	}
}

// TestLeasesAreOptIn checks that leases are off by default. With leases, a leader answers reads without
// asking other nodes, so it may return outdated data after its machine was paused.
func TestLeasesAreOptIn(t *testing.T) {
	for text, want := range map[string]lease.Config{
		"tick: 20ms": {}, "leases: false": {}, "leases: true": lease.DefaultConfig(),
	} {
		c, err := adapter.ParseConfig([]byte(strings.Replace(whole, "tick: 20ms", text, 1)))
		if err != nil {
			t.Fatal(err)
		}
		if got := c.Engine().Lease; got != want {
			t.Errorf("%s: leases are %+v, want %+v", text, got, want)
		}
	}
}

// TestZerosAheadOfTheEnd checks the setting zeroBytes: 0 selects the default, and -1 means that segments
// are not filled with zeros in advance.
func TestZerosAheadOfTheEnd(t *testing.T) {
	for text, want := range map[string]int64{"tick: 20ms": 4 << 20, "zeroBytes: 65536": 65536, "zeroBytes: -1": 0} {
		c, err := adapter.ParseConfig([]byte(strings.Replace(whole, "tick: 20ms", text, 1)))
		if err != nil {
			t.Fatal(err)
		}
		if e := c.Engine(); e.ZeroBytes != want {
			t.Errorf("%s: %d zeros ahead, want %d", text, e.ZeroBytes, want)
		}
	}
}

// TestRetainedJournalFollowsItsBound checks that at most half of a small journal is kept for slow
// followers, unless journalRetainBytes is set.
func TestRetainedJournalFollowsItsBound(t *testing.T) {
	for _, test := range []struct {
		text string
		want int64
	}{
		{"tick: 20ms", 512 << 20},
		{"journalMaxBytes: 536870912", 256 << 20},
		{"journalMaxBytes: 4294967296", 512 << 20},
		{"journalMaxBytes: 536870912\n  journalRetainBytes: 402653184", 384 << 20},
	} {
		c, err := adapter.ParseConfig([]byte(strings.Replace(whole, "tick: 20ms", test.text, 1)))
		if err != nil {
			t.Errorf("%s: %v", test.text, err)
			continue
		}
		if e := c.Engine(); e.Journal.RetainBytes != test.want {
			t.Errorf("%s: %d bytes are kept, want %d", test.text, e.Journal.RetainBytes, test.want)
		}
	}
	_, err := adapter.ParseConfig([]byte(strings.Replace(whole, "tick: 20ms", "journalRetainBytes: 1073741824", 1)))
	if err == nil || !strings.Contains(err.Error(), "tuning") || !strings.Contains(err.Error(), "journalRetainBytes 1073741824; need 0 to journalMaxBytes") {
		t.Errorf("as much as the journal may hold: %v", err)
	}
}

// TestPlacementIsAFunctionOfTheTopics checks that the order of the nodes in a configuration does not
// affect the placement. Otherwise, nodes with different orders would disagree about it.
func TestPlacementIsAFunctionOfTheTopics(t *testing.T) {
	c, err := adapter.ParseConfig([]byte(whole))
	if err != nil {
		t.Fatal(err)
	}
	p := c.Engine().Topology.Partitions
	if len(p) != 3 {
		t.Fatalf("%d partitions, want 3", len(p))
	}
	want := [][]env.NodeID{{1, 2, 3}, {2, 3, 1}, {3}}
	for i := range p {
		var got []env.NodeID
		for _, r := range p[i].Replicas {
			got = append(got, r.Node)
		}
		if uint64(p[i].Group) != uint64(i+1) || len(got) != len(want[i]) || got[0] != want[i][0] {
			t.Errorf("partition %d: group %d on %v, want on %v", i, p[i].Group, got, want[i])
		}
	}
}

// TestConfigAsPeopleWriteIt checks that a configuration has the same meaning however people and
// their tools write its values.
func TestConfigAsPeopleWriteIt(t *testing.T) {
	want, err := adapter.ParseConfig([]byte(whole))
	if err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string][]string{
		"quoted numbers":  {"cluster: 7", `cluster: "7"`, "node: 2", "node: '2'", "{id: 3", `{id: "3"`, "partitions: 2", `partitions: "2"`},
		"units":           {"65536", "64KiB", "20ms", "0.02 s"},
		"quoted units":    {"65536", `"64 KiB"`, "20ms", `"20ms"`},
		"separators":      {"65536", "65_536"},
		"hexadecimal":     {"65536", "0x10000"},
		"anchors":         {"data: node-2", "data: &d node-2", "tuning:", "log: info\ntuning: &t"},
		"blank lines":     {"tuning:", "\n  \ntuning:", "65536\n", "65536\n\n  \n"},
		"Windows":         {"\n", "\r\n"},
		"old Macintosh":   {"\n", "\r"},
		"byte-order mark": {"\ncluster", "\ufeffcluster"},
	} {
		got, err := adapter.ParseConfig([]byte(strings.NewReplacer(change...).Replace(whole)))
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
	wide := utf16.Encode([]rune("\ufeff" + whole))
	b := make([]byte, 0, 2*len(wide))
	for _, unit := range wide {
		b = binary.LittleEndian.AppendUint16(b, unit)
	}
	if got, err := adapter.ParseConfig(b); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("UTF-16: got %+v, %v", got, err)
	}
}

func TestDataDirectoryFromHome(t *testing.T) {
	home, dir := t.TempDir(), t.TempDir()
	t.Setenv("HOME", home)
	file := filepath.Join(dir, "node.yaml")
	if err := os.WriteFile(file, []byte(strings.Replace(whole, "data: node-2", "data: ~/lockstep", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	literal := filepath.Join(dir, "~", "lockstep")
	for _, want := range []string{filepath.Join(home, "lockstep"), literal} {
		if c, err := adapter.LoadConfig(file); err != nil || c.Data != want {
			t.Errorf("got %q, %v, want %q", c.Data, err, want)
		}
		// Now create the directory whose name literally starts with ~, as earlier versions did.
		// LoadConfig must then return it, because it may contain the node's records.
		if err := os.MkdirAll(literal, 0o700); err != nil {
			t.Fatal(err)
		}
	}
}

func TestInvalidConfigsAreOneLineThatSaysWhatToDo(t *testing.T) {
	for name, test := range map[string]struct{ from, to, want string }{
		"unknown key":      {"admin:", "adnim:", `line 5: unknown key "adnim"; the keys allowed here are cluster, node, data`},
		"unknown subkey":   {"partitions: 2", "partition: 2", `line 12: unknown key "partition"; the keys allowed here are name, partitions, replicas, minISR`},
		"wrong type":       {"node: 2", "node: two", `line 3: node: "two" is no whole number`},
		"no yaml":          {"cluster: 7", "cluster: [", "line"},
		"duration":         {"20ms", "20", `line 15: tick: "20" is no time; write it with a unit`},
		"cluster":          {"cluster: 7", "cluster: 0", "cluster: set the id of the cluster"},
		"node":             {"node: 2", "node: 9", "node: 9 is not listed in nodes"},
		"twice":            {"id: 3", "id: 1", "nodes: id 1 is 0 or listed twice"},
		"address":          {`"127.0.0.1:9103"`, "localhost", `"localhost" is no host:port`},
		"topic":            {"orders", "a/b", `topics: name "a/b": use`},
		"replicas":         {"replicas: 1", "replicas: 4", "audit: replicas is 4; use 1 to the number of nodes, 3"},
		"min ISR":          {"replicas: 1", "minISR: 9", "audit: minISR is 9; use 1 to the number of replicas, 3"},
		"negative":         {"tick: 20ms", "tick: -20ms", "tuning: tick is negative"},
		"engine":           {"tick: 20ms", "electionTicks: 1", "tuning: tick 50ms, electionTicks 1; need more than 0 and at least 2"},
		"zeros":            {"tick: 20ms", "zeroBytes: -2", "tuning: zeroBytes is -2; use -1 to disable it"},
		"second document":  {"tuning:\n  tick: 20ms\n  maxBatchBytes: 65536\n", "---\ncluster: 1\n", "only one document"},
		"fraction":         {"partitions: 2", "partitions: 2.5", `line 12: partitions: "2.5" is no whole number`},
		"octal":            {"cluster: 7", "cluster: 010", "line 2: cluster: 010 could also be meant as an octal number"},
		"too large":        {"cluster: 7", "cluster: 18446744073709551616", "line 2: cluster: 18446744073709551616 is too large"},
		"unclear unit":     {"65536", "8M", `maxBatchBytes: "8M" could mean 8MiB or 8MB`},
		"key twice":        {"data: node-2", "node: 2", "line 4: node is set twice"},
		"list for value":   {"data: node-2", "data: [node-2]", "line 4: data must have a single value, not a list"},
		"value for list":   {"topics:", "topics: orders\nother:", `line 10: topics must have a list, not "orders"`},
		"IPv6":             {`127.0.0.1:9202`, "[::1]:9202", `line 5: put the address in quotes, because [ has another meaning in YAML: admin: "[::1]:9202"`},
		"IPv6 in a line":   {`"127.0.0.1:9103"`, "[::1]:9103", `line 7: put the address in quotes, because [ has another meaning in YAML: address: "[::1]:9103"`},
		"IPv6, no port":    {`127.0.0.1:9202`, "[::1]", `line 5: put the address in quotes`},
		"all addresses":    {`127.0.0.1:9202`, "*:9202", `line 5: put the address in quotes`},
		"no port":          {`127.0.0.1:9202`, "127.0.0.1", `admin: "127.0.0.1" is no host:port`},
		"port 0":           {`127.0.0.1:9202`, "127.0.0.1:0", `admin: "127.0.0.1:0" has port 0`},
		"tab":              {"  tick: 20ms", "\ttick: 20ms", "line 15 starts with a tab"},
		"no-break space":   {"node: 2", "node:\u00a02", "line 3 contains a no-break space"},
		"Latin-1":          {"name: orders", "name: gr\xf6\xdfe", "line 11: not UTF-8 text: it is damaged"},
		"equals sign":      {"cluster: 7", "cluster = 7", "line 2: replace the equals sign with a colon and a space: cluster: 7"},
		"no space":         {"cluster: 7", "cluster:7", "line 2: add a space after the colon: cluster: 7"},
		"wide colon":       {"cluster: 7", "cluster： 7", "line 2: the colon is not the ASCII character; write cluster: 7"},
		"space in address": {`"127.0.0.1:9103"}`, "127.0.0.1: 9103}", "line 7: remove the space in the address: address: 127.0.0.1:9103"},
		"escape":           {"data: node-2", `data: "C:\data"`, `line 4: a \ in double quotes starts an escape sequence; use single quotes: data: 'C:\data'`},
		"percent":          {"data: node-2", `data: %DATA%`, "line 4: put the value in quotes, because YAML values must not start with this character: data: '%DATA%'"},
		"end of DOS":       {"maxBatchBytes: 65536\n", "maxBatchBytes: 65536 # largest\x1a\n", "line 16 contains the control character 0x1A; remove it"},
		"number for list":  {"topics:", "firstNodes: 1\ntopics:", `line 10: firstNodes must have a list, not "1"; write [1]`},
		"log":              {"admin: 127.0.0.1:9202", "log: loud", `log: "loud" is not a log level`},
	} {
		t.Run(name, func(t *testing.T) {
			text := strings.Replace(whole, test.from, test.to, 1)
			if text == whole {
				t.Fatal("the test changes nothing")
			}
			file := filepath.Join(t.TempDir(), "node.yaml")
			if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			_, err := adapter.LoadConfig(file)
			if err == nil {
				t.Fatal("accepted")
			}
			if !errors.Is(err, adapter.ErrInput) || strings.Contains(err.Error(), "\n") ||
				!strings.Contains(err.Error(), test.want) || !strings.HasPrefix(err.Error(), file) {
				t.Fatalf("%v\nwant it to contain %q", err, test.want)
			}
		})
	}
	if _, err := adapter.LoadConfig(filepath.Join(t.TempDir(), "none.yaml")); !errors.Is(err, adapter.ErrInput) {
		t.Errorf("missing file: %v", err)
	}
}

// TestKafkaClientsNeedSmallNodeIDs checks that a static cluster may have node ids that do not fit into
// Kafka's protocol, but only if it does not serve Kafka clients. They would get other ids.
func TestKafkaClientsNeedSmallNodeIDs(t *testing.T) {
	for id, problem := range map[string]string{"id: 2147483647": "", "id: 2147483648": "the id 2147483648; leave out kafka"} {
		text := strings.Replace(whole, "id: 3", id, 1)
		if _, err := adapter.ParseConfig([]byte(text)); err != nil {
			t.Errorf("%s without kafka: %v", id, err)
		}
		_, err := adapter.ParseConfig([]byte(text + "kafka: 127.0.0.1:9092\n"))
		if (err == nil) != (problem == "") || err != nil && !strings.Contains(err.Error(), problem) {
			t.Errorf("%s with kafka: %v, want %q", id, err, problem)
		}
	}
}

// TestEachTuningKeyHasAnEffect changes one key after the other. The engine must get each of them, except those
// that limit connections.
func TestEachTuningKeyHasAnEffect(t *testing.T) {
	usual := (&adapter.Config{}).Engine()
	for f := range reflect.TypeFor[adapter.TuningConfig]().Fields() {
		var c adapter.Config
		if v := reflect.ValueOf(&c.Tuning).Elem().FieldByIndex(f.Index); v.CanInt() {
			v.SetInt(12345678)
		} else {
			v.SetBool(true)
		}
		connections := slices.Contains([]string{"RequestBytes", "AnswerBytes", "SendQueueBytes"}, f.Name)
		switch same := reflect.DeepEqual(c.Engine(), usual); {
		case same && !connections:
			t.Errorf("%s has no effect: hand it to the engine in Config.Engine or setStorage", f.Name)
		case !same && connections:
			t.Errorf("%s changes the configuration of the engine", f.Name)
		}
	}
}

func FuzzParseConfig(f *testing.F) {
	f.Add([]byte(whole))
	f.Add([]byte("cluster: 1\nnodes: [{id: 1"))
	f.Add([]byte("tuning: {tick: 1h, segmentBytes: 9223372036854775807}"))
	f.Fuzz(func(t *testing.T, b []byte) {
		c, err := adapter.ParseConfig(b)
		if err != nil {
			if !errors.Is(err, adapter.ErrInput) || strings.Contains(err.Error(), "\n") {
				t.Fatalf("%q", err)
			}
			return
		}
		if err := c.Validate(); err != nil {
			t.Fatalf("accepted, and then: %v", err)
		}
	})
}
