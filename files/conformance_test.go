package files_test

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/lockstep-log/lockstep/files"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/simtest/programs"
)

// rules has what storage programs rely on. Each begins with an empty folder.
var rules = []struct {
	name  string
	check func(*folder)
}{
	{"open", opening},
	{"access", access},
	{"append", appending},
	{"read", reading},
	{"sparse", sparse},
	{"seek", seeking},
	{"rename", renaming},
	{"remove", removing},
	{"folders", folders},
	{"list", listing},
	{"closed", closed},
	{"names", badNames},
}

func TestDir(t *testing.T) {
	for _, r := range rules {
		t.Run(r.name, func(t *testing.T) {
			f := &folder{FS: files.Dir(t.TempDir())}
			r.check(f)
			if f.err != nil {
				t.Error(f.err)
			}
		})
	}
}

func TestSimulatedDisk(t *testing.T) {
	shorttest.Skip(t)
	programs.Run(t, func(w *programs.World) {
		for _, r := range rules {
			w.Client(r.name, func(m *programs.Machine) error {
				f := &folder{FS: m.FS()}
				r.check(f)
				return f.err
			})
		}
	})
}

// folder has the folder under test, and collects what is wrong.
type folder struct {
	files.FS
	err error
}

func (f *folder) wrong(format string, args ...any) {
	f.err = errors.Join(f.err, fmt.Errorf(format, args...))
}

// is checks that an operation has returned the right error.
func (f *folder) is(what string, err, want error) {
	if !errors.Is(err, want) {
		f.wrong("%s returns %v, not %v", what, err, want)
	}
}

func (f *folder) open(name string, flag int) files.File {
	file, err := f.OpenFile(name, flag, 0o600)
	if err != nil {
		f.wrong("opening %s: %w", name, err)
		return nothing{}
	}
	return file
}

// nothing is returned if a file cannot be opened, so that the check can go on.
type nothing struct{ files.File }

func (nothing) Close() error                       { return nil }
func (nothing) Read([]byte) (int, error)           { return 0, io.EOF }
func (nothing) Write([]byte) (int, error)          { return 0, nil }
func (nothing) ReadAt([]byte, int64) (int, error)  { return 0, io.EOF }
func (nothing) WriteAt([]byte, int64) (int, error) { return 0, nil }
func (nothing) Seek(int64, int) (int64, error)     { return 0, nil }
func (nothing) Truncate(int64) error               { return nil }
func (nothing) Sync() error                        { return nil }

func (f *folder) write(name, text string) {
	f.is("writing "+name, files.WriteFile(f, name, []byte(text), 0o600), nil)
}

func (f *folder) has(name, want string) {
	got, err := files.ReadFile(f, name)
	f.is("reading "+name, err, nil)
	if string(got) != want {
		f.wrong("%s has %q, not %q", name, got, want)
	}
}

func opening(f *folder) {
	_, err := f.OpenFile("a", os.O_RDWR, 0)
	f.is("opening a file that does not exist", err, fs.ErrNotExist)
	_, err = f.OpenFile("folder/a", os.O_RDWR|os.O_CREATE, 0o600)
	f.is("creating a file in a folder that does not exist", err, fs.ErrNotExist)
	f.write("a", "text")
	_, err = f.OpenFile("a", os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	f.is("O_EXCL", err, fs.ErrExist)
	_ = f.open("a", os.O_RDWR|os.O_CREATE).Close()
	f.has("a", "text")
	_ = f.open("a", os.O_RDWR|os.O_TRUNC).Close()
	f.has("a", "")
	_ = f.open("b", os.O_WRONLY|os.O_CREATE|os.O_EXCL).Close()
	f.has("b", "")
}

func access(f *folder) {
	f.write("a", "text")
	r, w := f.open("a", os.O_RDONLY), f.open("a", os.O_WRONLY)
	_, err := r.Write([]byte("x"))
	f.is("writing a file that is open for reading", err, syscall.EBADF)
	f.is("cutting a file that is open for reading", r.Truncate(0), syscall.EINVAL)
	f.is("syncing a file that is open for reading", r.Sync(), nil)
	_, err = w.Read(make([]byte, 1))
	f.is("reading a file that is open for writing", err, syscall.EBADF)
	_, err = r.ReadAt(make([]byte, 1), -1)
	if err == nil || errors.Is(err, io.EOF) {
		f.wrong("reading at a negative offset returns %v", err)
	}
	if _, err = w.WriteAt(make([]byte, 1), -1); err == nil {
		f.wrong("writing at a negative offset returns no error")
	}
	f.has("a", "text")
	_, _ = r.Close(), w.Close()
}

func appending(f *folder) {
	f.write("a", "0")
	var writers sync.WaitGroup
	for range 4 {
		writers.Go(func() {
			a := f.open("a", os.O_WRONLY|os.O_APPEND)
			for range 5 {
				if n, err := a.Write([]byte("12")); n != 2 || err != nil {
					f.wrong("appending 2 bytes returns %d, %v", n, err)
				}
			}
			_ = a.Close()
		})
	}
	writers.Wait()
	f.has("a", "0"+strings.Repeat("12", 20))
	a := f.open("a", os.O_RDWR|os.O_APPEND)
	if _, err := a.WriteAt([]byte("x"), 0); err == nil {
		f.wrong("WriteAt works after O_APPEND")
	}
	_ = a.Close()

	one := f.open("b", os.O_WRONLY|os.O_CREATE)
	for range 4 {
		writers.Go(func() { _, _ = one.Write([]byte("34")) })
	}
	writers.Wait()
	_ = one.Close()
	f.has("b", "34343434")
}

func reading(f *folder) {
	f.write("a", "0123456789")
	a := f.open("a", os.O_RDONLY)
	defer func() { _ = a.Close() }()
	b := make([]byte, 8)
	for _, want := range []struct {
		n   int
		err error
	}{{8, nil}, {2, nil}, {0, io.EOF}, {0, io.EOF}} {
		n, err := a.Read(b)
		if n != want.n || !errors.Is(err, want.err) {
			f.wrong("Read returns %d, %v, not %d, %v", n, err, want.n, want.err)
		}
	}
	for _, want := range []struct {
		off int64
		n   int
		err error
	}{{0, 8, nil}, {2, 8, nil}, {3, 7, io.EOF}, {10, 0, io.EOF}, {99, 0, io.EOF}} {
		n, err := a.ReadAt(b, want.off)
		if n != want.n || !errors.Is(err, want.err) {
			f.wrong("ReadAt %d returns %d, %v, not %d, %v", want.off, n, err, want.n, want.err)
		}
	}
	if n, err := a.Read(nil); n != 0 || err != nil {
		f.wrong("reading nothing at the end returns %d, %v", n, err)
	}
}

func sparse(f *folder) {
	a := f.open("a", os.O_RDWR|os.O_CREATE)
	_, err := a.WriteAt([]byte("end"), 5000)
	f.is("writing after the end", err, nil)
	f.has("a", string(make([]byte, 5000))+"end")
	f.is("cutting", a.Truncate(2), nil)
	f.is("growing", a.Truncate(4), nil)
	f.has("a", "\x00\x00\x00\x00")
	_, err = a.Write([]byte("x"))
	f.is("writing", err, nil)
	f.has("a", "x\x00\x00\x00")
	_ = a.Close()
}

func seeking(f *folder) {
	f.write("a", "0123456789")
	a := f.open("a", os.O_RDWR)
	for _, s := range []struct {
		off    int64
		whence int
		at     int64
	}{{3, io.SeekStart, 3}, {2, io.SeekCurrent, 5}, {-1, io.SeekEnd, 9}, {20, io.SeekStart, 20}, {0, io.SeekCurrent, 20}} {
		if at, err := a.Seek(s.off, s.whence); at != s.at || err != nil {
			f.wrong("Seek(%d, %d) returns %d, %v", s.off, s.whence, at, err)
		}
	}
	if _, err := a.Seek(-1, io.SeekStart); err == nil {
		f.wrong("seeking a negative offset returns no error")
	}
	_, _ = a.Seek(4, io.SeekStart)
	_, _ = a.Write([]byte("xy"))
	rest, _ := io.ReadAll(a)
	if string(rest) != "6789" {
		f.wrong("after a write, the rest is %q", rest)
	}
	_ = a.Close()
}

func renaming(f *folder) {
	f.is("renaming what does not exist", f.Rename("a", "b"), fs.ErrNotExist)
	f.write("a", "new")
	f.write("b", "old")
	old := f.open("b", os.O_RDONLY)
	f.is("renaming over a file", f.Rename("a", "b"), nil)
	f.has("b", "new")
	if b, _ := io.ReadAll(old); string(b) != "old" {
		f.wrong("a replaced file that is open has %q", b)
	}
	_ = old.Close()
	_, err := f.Stat("a")
	f.is("the old name", err, fs.ErrNotExist)
	f.is("making folders", f.MkdirAll("x/y", 0o700), nil)
	f.is("moving", f.Rename("b", "x/y/b"), nil)
	f.is("renaming a folder", f.Rename("x", "z"), nil)
	f.has("z/y/b", "new")
	f.write("file", "")
	if f.Rename("file", "z") == nil || f.Rename("z", "file") == nil {
		f.wrong("a folder can replace a file, or a file a folder")
	}
	f.is("renaming into a folder that does not exist", f.Rename("file", "x/file"), fs.ErrNotExist)
}

func removing(f *folder) {
	f.is("removing what does not exist", f.Remove("a"), fs.ErrNotExist)
	f.write("a", "text")
	a := f.open("a", os.O_RDWR)
	f.is("removing an open file", f.Remove("a"), nil)
	f.write("a", "another")
	_, err := a.WriteAt([]byte("T"), 0)
	f.is("writing a removed file", err, nil)
	if b, err := io.ReadAll(a); string(b) != "Text" || err != nil {
		f.wrong("a removed file has %q, %v", b, err)
	}
	f.is("syncing a removed file", a.Sync(), nil)
	_ = a.Close()
	f.has("a", "another")
}

func folders(f *folder) {
	f.is("making folders", f.MkdirAll("x/y", 0o700), nil)
	f.is("making them again", f.MkdirAll("x/y", 0o700), nil)
	f.is("removing a folder with entries", f.Remove("x"), syscall.ENOTEMPTY)
	f.write("x/a", "text")
	f.is("making a folder in place of a file", f.MkdirAll("x/a", 0o700), syscall.ENOTDIR)
	_, err := f.OpenFile("x", os.O_RDWR, 0)
	f.is("opening a folder for writing", err, syscall.EISDIR)
	_, err = files.ReadFile(f, "x")
	f.is("reading a folder", err, syscall.EISDIR)
	f.is("syncing a folder", files.SyncDir(f, "x"), nil)
	f.is("syncing the outermost folder", files.SyncDir(f, "."), nil)
	f.is("syncing a folder that does not exist", files.SyncDir(f, "z"), fs.ErrNotExist)
	f.is("removing an empty folder", f.Remove("x/y"), nil)
	_, err = f.Stat("x/y")
	f.is("the removed folder", err, fs.ErrNotExist)
}

func listing(f *folder) {
	for i := range 5 {
		f.write(fmt.Sprint("file", 4-i), strings.Repeat("x", i))
	}
	f.is("making a folder", f.MkdirAll("folder", 0o700), nil)
	entries, err := f.ReadDir(".")
	f.is("listing", err, nil)
	var names []string
	for _, e := range entries {
		info, err := e.Info()
		f.is("Info", err, nil)
		stat, err := f.Stat(e.Name())
		f.is("Stat", err, nil)
		if err == nil && (stat.Name() != e.Name() || stat.IsDir() != e.IsDir() || !e.IsDir() && stat.Size() != info.Size()) {
			f.wrong("%s is %v in the folder, and %v by itself", e.Name(), info, stat)
		}
		names = append(names, fmt.Sprint(e.Name(), e.IsDir()))
		f.is("removing while listing", f.Remove(e.Name()), nil)
	}
	if got := strings.Join(names, " "); got != "file0false file1false file2false file3false file4false foldertrue" {
		f.wrong("the folder has %s", got)
	}
	entries, err = f.ReadDir(".")
	if len(entries) != 0 || err != nil {
		f.wrong("the empty folder has %v, %v", entries, err)
	}
	_, err = f.ReadDir("folder")
	f.is("listing a folder that does not exist", err, fs.ErrNotExist)
	f.write("a", "")
	_, err = f.ReadDir("a")
	f.is("listing a file", err, syscall.ENOTDIR)

	// Files may be made and removed while another goroutine lists the folder.
	var others sync.WaitGroup
	others.Go(func() {
		for range 20 {
			f.write("b", "")
			f.is("removing", f.Remove("b"), nil)
		}
	})
	for range 20 {
		_, err := f.ReadDir(".")
		f.is("listing a folder that changes", err, nil)
	}
	others.Wait()
}

func closed(f *folder) {
	a := f.open("a", os.O_RDWR|os.O_CREATE)
	f.is("closing", a.Close(), nil)
	f.is("closing again", a.Close(), fs.ErrClosed)
	_, err := a.Write([]byte("x"))
	f.is("writing", err, fs.ErrClosed)
	_, err = a.Read(make([]byte, 1))
	f.is("reading", err, fs.ErrClosed)
	f.is("syncing", a.Sync(), fs.ErrClosed)
	f.has("a", "")
}

func badNames(f *folder) {
	for _, name := range []string{"", "/a", "../a", "a/", "a//b", "./a"} {
		_, err := f.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
		f.is("opening "+name, err, fs.ErrInvalid)
		f.is("removing "+name, f.Remove(name), fs.ErrInvalid)
		f.is("renaming to "+name, f.Rename("a", name), fs.ErrInvalid)
		f.is("making "+name, f.MkdirAll(name, 0o700), fs.ErrInvalid)
		_, err = f.Stat(name)
		f.is("the state of "+name, err, fs.ErrInvalid)
	}
}
