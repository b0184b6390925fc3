package osenv

import (
	"os"
	"path/filepath"
	"testing"
)

func TestOnlyACopyHasAnotherIdentity(t *testing.T) {
	name := filepath.Join(t.TempDir(), "file")
	write := func(name string) (identity uint64) {
		t.Helper()
		f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		if _, err := f.WriteString("content"); err != nil {
			t.Fatal(err)
		}
		info, err := f.Stat()
		if err != nil {
			t.Fatal(err)
		}
		return (&File{os: f, inode: inodeOf(info)}).Identity()
	}
	original := write(name)
	if again := write(name); original == 0 || again != original {
		t.Errorf("the file had the identity %x, and has %x after a write", original, again)
	}
	if write(name+".copy") == original {
		t.Error("a copy has the identity of the original")
	}
}
