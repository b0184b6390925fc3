package world

import "testing"

func TestKindsOfFiles(t *testing.T) {
	for name, want := range map[string]string{
		"db/MANIFEST":                       "db/MANIFEST",
		"db/shard-7/000012.log":             "db/##.log",
		"wal/00000000000000a1-0000f000.wal": "wal/#-#.wal",
		"js/S-R3F-abcdEFGH/msgs/1.blk":      "js/#msgs/#.blk",
		"js/_meta_/snapshots/snap.1.20":     "js/_meta_/snapshots/snap.#.#",
	} {
		if got := kindOfFile(name); got != want {
			t.Errorf("%s is of the kind %s, want %s", name, got, want)
		}
	}
}
