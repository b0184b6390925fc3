package main

import (
	"flag"
	"fmt"
	"strings"
	"testing"
)

func parsed(args ...string) (settings, error) {
	var s settings
	err := s.parse(flag.NewFlagSet("kafka", flag.ContinueOnError), args)
	return s, err
}

func TestReplicasFollowTheServers(t *testing.T) {
	for args, want := range map[string]string{
		"-servers=a":         "1 1",
		"-servers=a,b":       "2 2",
		"-servers=a,b,c,":    "3 2",
		"-servers=a,b,c,d,e": "3 2",

		"-servers=a -replication-factor=5":      "5 3",
		"-servers=a,b,c -min-insync-replicas=1": "3 1",
	} {
		s, err := parsed(strings.Fields(args)...)
		if got := fmt.Sprint(s.replicas, s.minInSync); err != nil || got != want {
			t.Errorf("%s: got %s and %v, want %s", args, got, err, want)
		}
	}
}

func TestPromises(t *testing.T) {
	for arg, want := range map[string]string{
		"-workers=1":                       "true true true",
		"-promises=durability":             "false false false",
		"-promises=Durable after 2s":       "false false false",
		"-promises=Groups":                 "false true false",
		"-promises= IDEMPOTENCE, groups\r": "true true false",
		"-promises=transactions,":          "false false true",
	} {
		s, err := parsed("-servers=a", arg)
		if got := fmt.Sprint(s.idempotence, s.groups, s.transactions); err != nil || got != want {
			t.Errorf("%q: got %s and %v, want %s", arg, got, err, want)
		}
	}
}

func TestAMistakeIsNamed(t *testing.T) {
	for arg, want := range map[string]string{
		"-servers=":               "-servers needs at least one address",
		"-promises=":              "-promises is empty",
		"-promises=serializable":  `there is no promise "serializable"; choose among durability,`,
		"-replicas=3":             "-replicas; the flags are -group-protocol,",
		"groups":                  `"groups" is not a flag`,
		"-partitions=0":           "must be more than 0",
		"-min-insync-replicas=2":  "the replication factor only 1",
		"-promises=durable-after": "a time with its unit",
		"-timeout=1ms":            "-timeout must be at least",
		"-group-protocol=new":     "choose classic or consumer",
	} {
		if _, err := parsed("-servers=a", arg); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", arg, err, want)
		}
	}
}
