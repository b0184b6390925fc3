package world

import "testing"

func TestWhereNamesWholeLines(t *testing.T) {
	const place = "wal/wal.go:812 from wal/wal.go:8 from server/raft.go:247"
	for text, want := range map[string]bool{
		place: true, "wal.go:812": true, "wal.go:8": true, "raft.go:247": true, "raft.go:": true, "server/": true,
		"wal.go:81": false, "raft.go:24": false, "log.go": false,
	} {
		if got := NamesPlace(text, place); got != want {
			t.Errorf("%q names the place: %v, want %v", text, got, want)
		}
	}
}
