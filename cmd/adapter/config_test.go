package main

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/adapter/rpc"
)

func parsed(t *testing.T, text string) adapter.Config {
	t.Helper()
	c, err := adapter.ParseConfig([]byte(text))
	if err != nil {
		t.Fatalf("%v in:\n%s", err, text)
	}
	return c
}

// TestExampleConfigSetsNothing checks that the example is the same configuration as one that has
// only the required settings.
func TestExampleConfigSetsNothing(t *testing.T) {
	code, text, errs := execute("", "config", "--example")
	if code != 0 || errs != "" {
		t.Fatalf("exit %d, errors %q", code, errs)
	}
	got, want := parsed(t, text), parsed(t, "{cluster: 1, node: 1, data: node-1, nodes: [{id: 1, address: '127.0.0.1:9101'}], firstNodes: [1]}")
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// TestExampleConfigShowsTheDefaults removes the # before each setting of the example, and compares
// the values with those of a node whose configuration does not have these settings.
func TestExampleConfigShowsTheDefaults(t *testing.T) {
	all := regexp.MustCompile(`(?m)^( *)#(\S)`).ReplaceAllString(exampleConfig, "$1$2")
	// Make the cluster of the example static, because only such a cluster may have topics in its
	// configuration.
	all = strings.Replace(all, "\nfirstNodes: [1]\n", "\n", 1)
	got := parsed(t, all)
	want := parsed(t, `{cluster: 1, node: 1, data: node-1, nodes: [{id: 1, address: "127.0.0.1:9101", rack: a}],
		admin: "127.0.0.1:9201", adminNames: [localhost], kafka: "127.0.0.1:9092", topics: [{name: demo}], tls: {certificate: node-1.crt, key: node-1.key, authority: ca.crt},
		kafkaListeners: [{name: host, listen: "127.0.0.1:29092", advertised: "localhost:29092", authentication: none,
			tls: {certificate: node-1.crt, key: node-1.key, authority: ca.crt, clients: require, clientCertAuth: false}}],
		security: {authentication: none, superUsers: [admin], firstPassword: admin.password, nodeSecret: nodes.secret}}`)
	shown, usual := got.Engine(), want.Engine()
	shown.Ship, usual.Ship = shown.Ship.WithDefaults(), usual.Ship.WithDefaults()
	if !reflect.DeepEqual(shown, usual) {
		t.Errorf("the engine has\n%+v, want\n%+v", shown, usual)
	}
	limits, queue := rpc.NewBudgets(rpc.Limits{}), rpc.Config{}.WithDefaults().QueueBytes
	if s := got.Tuning; s.RequestBytes != limits.Requests().Limit || s.AnswerBytes != limits.Answers().Limit || s.SendQueueBytes != queue {
		t.Errorf("requestBytes %d, answerBytes %d and sendQueueBytes %d, want %d, %d and %d",
			s.RequestBytes, s.AnswerBytes, s.SendQueueBytes, limits.Requests().Limit, limits.Answers().Limit, queue)
	}
	for f, value := range reflect.ValueOf(got.Tuning).Fields() {
		if value.IsZero() && f.Name != "Leases" && f.Name != "StageBytes" {
			t.Errorf("the example does not show tuning.%s", f.Name)
		}
	}
	want.Tuning, want.KafkaAdvertised = got.Tuning, want.Kafka
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got\n%+v, want\n%+v", got, want)
	}
}

// TestExampleConfigStartsANode checks that a node can be formatted and started with the example
// configuration. Only the address is replaced, by a free one.
func TestExampleConfigStartsANode(t *testing.T) {
	file, address := filepath.Join(t.TempDir(), "node-1.yaml"), livetest.Address(t)
	if err := os.WriteFile(file, []byte(strings.ReplaceAll(exampleConfig, "127.0.0.1:9101", address)), 0o600); err != nil {
		t.Fatal(err)
	}
	if code, _, errs := execute("", "format", "--config", file); code != 0 {
		t.Fatalf("exit %d: %s", code, errs)
	}
	c, err := adapter.LoadConfig(file)
	if err != nil {
		t.Fatal(err)
	}
	n, err := adapter.Start(c, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer n.Kill()
	select {
	case <-n.Ready():
	case err := <-n.Failed():
		t.Fatal(err)
	}
}
