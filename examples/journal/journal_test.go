package journal

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/files"
	"github.com/lockstep-log/lockstep/simtest/programs"
)

// record returns the record with the number i. Some are longer than a sector of the disk.
func record(i int) []byte { return bytes.Repeat(fmt.Appendf(nil, "%d,", i), 1+i*i%300) }

// TestPowerLoss appends records while the machine and its disk fail. After each restart, the log must have all that
// were acknowledged.
func TestPowerLoss(t *testing.T) {
	programs.Run(t, func(w *programs.World) {
		w.Faults("power-loss", "crash", "slow-disk", "fail-sync", "full-disk")
		acknowledged := 0
		w.Machine("writer", func(m *programs.Machine) error {
			log, records, err := Open(disk{m.FS()}, "log")
			if err != nil {
				return err
			}
			if len(records) < acknowledged {
				w.Errorf("the log has %d records, although %d were acknowledged", len(records), acknowledged)
			}
			for i, r := range records {
				if !bytes.Equal(r, record(i)) {
					w.Errorf("record %d is wrong", i)
				}
			}
			for i := len(records); m.Context().Err() == nil; i++ {
				if err := log.Append(record(i)); err != nil {
					return err
				}
				acknowledged = i + 1
			}
			return log.Close()
		})
	})
}

// disk has a log whose syncs take their time, so that the power often fails during one.
type disk struct{ files.FS }

func (d disk) OpenFile(name string, flag int, perm fs.FileMode) (files.File, error) {
	f, err := d.FS.OpenFile(name, flag, perm)
	if name != "log" || err != nil {
		return f, err
	}
	return slow{f}, nil
}

type slow struct{ files.File }

func (s slow) Sync() error {
	time.Sleep(5 * time.Millisecond)
	if os.Getenv(forget) != "" {
		return nil
	}
	return s.File.Sync()
}

// forget is an environment variable. If it is set, the log is never synced.
const forget = "FORGET_SYNC"

// TestForgottenSync checks that TestPowerLoss fails without syncs.
func TestForgottenSync(t *testing.T) {
	if testing.Short() {
		t.Skip("searches for the bug")
	}
	c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestPowerLoss$")
	c.Env = append(os.Environ(), forget+"=1", "SIM_SEEDS=")
	out, err := c.CombinedOutput()
	if err == nil || !strings.Contains(string(out), "were acknowledged") {
		t.Errorf("the simulation does not find that the sync is forgotten: %v\n%s", err, out)
	}
	t.Logf("%s", out)
}
