package transactions

import (
	"flag"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

func parseArgs(args ...string) (*Workload, error) {
	return parse(flag.NewFlagSet("test", flag.ExitOnError), args, expect.Serializable)
}

func TestPromisesAreReadAsPeopleWriteThem(t *testing.T) {
	for text, want := range map[string]expect.Level{
		"READ COMMITTED":                expect.ReadCommitted,
		" Snapshot_Isolation\r":         expect.SnapshotIsolation,
		"Durable after 1.5s,":           Durable,
		"durable":                       Durable,
		"durable, strict  serializable": expect.StrictSerializable,
		"linearizable,Durable,":         Linearizable,
	} {
		w, err := parseArgs("-servers=a, b:1,", "-promises="+text)
		if err != nil || w.Promise != want || !slices.Equal(w.Servers, []string{"a", "b:1"}) {
			t.Errorf("%q gives %+v and %v, want %s", text, w, err, want)
		}
	}
}

func TestMistakesAreNamed(t *testing.T) {
	for arg, want := range map[string]string{
		"-promises=serialisable":                `no promise "serialisable"; choose one of durable, `,
		"-promises=serializable,read-committed": "either serializable or read-committed",
		"-promises=durable-after-2":             "a time with its unit",
		"-promises=durable-after-2s,durable":    "no other promise",
		"-life-cycle=no":                        "always, sometimes or never",
		"-promises=":                            "-promises is empty",
		"-servers=,":                            "at least one address",
		"-worker=2":                             "-worker; the flags are -life-cycle, -pause, ",
		"-workers=0":                            "more than 0",
		"committed":                             `"committed" is not a flag`,
	} {
		if _, err := parseArgs("-servers=db", arg); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s gives %v, want %q", arg, err, want)
		}
	}
}

func TestIsolationFollowsFromThePromiseUnlessItIsSet(t *testing.T) {
	for _, c := range []struct {
		flag    string
		promise expect.Level
		standby bool
		want    string
	}{
		{"", expect.SnapshotIsolation, false, "repeatable read"},
		{"", expect.StrictSerializable, false, "serializable"},
		{"", expect.Serializable, true, "repeatable read"},
		{"Read-Committed", expect.Serializable, true, "read committed"},
	} {
		var i Isolation
		if err := i.Set(c.flag); err != nil || i.For(c.promise, c.standby) != c.want {
			t.Errorf("%+v gives %q and %v", c, i.For(c.promise, c.standby), err)
		}
	}
	if new(Isolation).Set("snapshot") == nil {
		t.Error("snapshot is taken for a level of SQL")
	}
}
