//go:build linux && (amd64 || arm64)

package binaries

import (
	"errors"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/linux"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// stopping returns a sink that stops the run when the time has come. An event of its own would change the run, because
// programs run ahead until the next one.
func stopping(r *run, sink func(sim.Event)) func(sim.Event) {
	return func(e sim.Event) {
		if mayStop(r); sink != nil {
			sink(e)
		}
	}
}

// mayStop shows the machines to the user, if that is due.
func mayStop(r *run) {
	stop := r.stop
	if stop == nil || r.w.Now() < stop.AtNs {
		return
	}
	r.stop = nil
	var machines []runs.Stopped
	for _, m := range slices.Concat(r.servers, r.clients) {
		s := runs.Stopped{Name: m.Name, Save: m.save}
		if m.process != nil {
			s.ProcessID = m.process.first.Task().RealID()
		}
		machines = append(machines, s)
	}
	stop.Stopped(r.w.Now(), machines)
}

// save writes the machine's goroutines and files to a folder.
func (m *machine) save(folder string) error {
	files := filepath.Join(folder, "files")
	if err := os.MkdirAll(files, 0o755); err != nil {
		return err
	}
	var running *linux.Machine
	if p := m.process; p != nil {
		running = p.system
		stacks := "goroutines.txt"
		if p.program.Traced {
			stacks = "threads.txt"
		}
		if err := os.WriteFile(filepath.Join(folder, stacks), []byte(p.stacks()), 0o644); err != nil {
			return err
		}
	}
	root, err := os.OpenRoot(files)
	if err != nil {
		return err
	}
	disk := m.rules.Device()
	saved := map[diskmodel.Inode]string{}
	for _, name := range disk.Files() {
		switch inode, exists := disk.Lookup(name); {
		case !exists:
		case saved[inode] != "":
			err = errors.Join(err, saveLink(root, saved[inode], name))
		default:
			saved[inode] = name
			err = errors.Join(err, saveFile(root, name, inode, running))
		}
	}
	return errors.Join(err, root.Close())
}

// saveLink gives a saved file a further name, which an earlier save may have left.
func saveLink(root *os.Root, first, name string) error {
	if err := errors.Join(root.MkdirAll(path.Dir(name), 0o755), root.RemoveAll(name)); err != nil {
		return err
	}
	return root.Link(first, name)
}

// saveFile copies a file and keeps its holes. A symbolic link becomes a text, because it would lead to a real file.
func saveFile(root *os.Root, name string, inode diskmodel.Inode, running *linux.Machine) error {
	if err := root.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	info := inode.Info()
	if info.Stamp.Link != "" {
		return root.WriteFile(name, []byte("symbolic link to "+info.Stamp.Link+"\n"), 0o644)
	}
	f, err := root.Create(name)
	if err != nil {
		return err
	}
	for off, page := range linux.Pages(inode, running) {
		if _, err = f.WriteAt(page, off); err != nil {
			break
		}
	}
	return errors.Join(err, f.Truncate(info.Bytes), f.Close())
}
