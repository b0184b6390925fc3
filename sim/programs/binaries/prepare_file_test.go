//go:build linux && (amd64 || arm64)

package binaries

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/lockstep-log/lockstep/sim/linux"
)

func TestAPreparedDiskIsReadWholeOrNotAtAll(t *testing.T) {
	path := filepath.Join(t.TempDir(), "disk")
	files := []linux.File{{Path: "/a", Data: []byte("one"), Perm: 0o600}, {Path: "/b", Data: []byte{}, Link: "a"}, {Path: "/c", Data: []byte("two")}}
	want := &preparedDisk{Files: files, Seen: []string{"bin/sh"}, Fingerprint: "f"}
	if err := want.store(path); err != nil {
		t.Fatal(err)
	}
	if got, err := readPrepared(path); err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("got %v and %v", got, err)
	}
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, size := range []int64{info.Size() - 1, 10, 0} {
		if err := os.Truncate(path, size); err != nil {
			t.Fatal(err)
		}
		if _, err := readPrepared(path); err == nil {
			t.Errorf("the first %d bytes were accepted", size)
		}
	}
}
