package files_test

import (
	"fmt"
	"os"

	"github.com/lockstep-log/lockstep/files"
)

// A program that gets its files from a files.FS also runs on the faulty disks of package simtest/programs.
func Example() {
	dir, err := os.MkdirTemp("", "files")
	if err != nil {
		panic(err)
	}
	defer func() { _ = os.RemoveAll(dir) }()

	fsys := files.Dir(dir)
	f, err := fsys.OpenFile("greeting", os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		panic(err)
	}
	_, _ = f.Write([]byte("hello"))
	fmt.Println("content is durable:", f.Sync() == nil)
	fmt.Println("name is durable:", files.SyncDir(fsys, ".") == nil)
	_ = f.Close()
	text, _ := files.ReadFile(fsys, "greeting")
	fmt.Printf("%s\n", text)
	// Output:
	// content is durable: true
	// name is durable: true
	// hello
}
