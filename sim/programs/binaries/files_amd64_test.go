//go:build linux

package binaries

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

func TestTimesWatchesAndMappingsInCAreAsOnLinux(t *testing.T) {
	withEachLibrary(t, func(t *testing.T, compiler string) {
		for _, folder := range []string{"/tmp", "/dev/shm"} {
			t.Run(filepath.Base(folder), func(t *testing.T) { compareWithLinux(t, compiled(t, compiler, "files"), folder) })
		}
	})
}

func TestSharedMemoryIsAWholeFileSystem(t *testing.T) {
	compareWithLinux(t, inC(t, "conformance"), "/dev/shm")
	wantOutput(t, cluster(idle, shell(`cd /dev/shm; stat -fc %T .; stat -c %a .; cp /bin/echo e; ./e runs; ls ..|grep shm
		ln e /tmp/e 2>/dev/null || echo another device; mv e /tmp; /tmp/e moved; rmdir /dev/shm 2>/dev/null || echo busy; ls`)),
		"tmpfs\n1777\nruns\nshm\nanother device\nmoved\nbusy\n")
}

var programName = regexp.MustCompile(`(?m)^\[\w+\] `)

// wantOutput compares the lines of the first client, without the names of the programs.
func wantOutput(t *testing.T, c *Cluster, want string) {
	t.Helper()
	if got, _ := succeeds(t, c, 1); programName.ReplaceAllString(got, "") != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestARestartResetsSharedMemoryAndTheHostsButNotTheUsers(t *testing.T) {
	c := cluster(shell(`mkdir /dev/shm/d; echo 10.9.9.9 added >>/etc/hosts; echo added:x:7:7::/: >>/etc/passwd
		echo $(getent hosts added server; grep -hc added /etc/hosts /etc/passwd; id -u added); exec sleep 9999`))
	r := simulate(t, c, 1, time.Second, schedule.Fault{Kind: schedule.Crash, Nodes: []uint64{1}, AtNs: 5e8, ForNs: 1e8})
	const hosts = "10.9.9.9 added 10.0.0.1 server "
	if got := printed(r, "server"); got != hosts+"1 1 7\n"+hosts+"1 2 7\n" {
		t.Errorf("the two starts print:\n%s", got)
	}
}

func TestTheHostsCanBeOverwrittenAndReplaced(t *testing.T) {
	wantOutput(t, cluster(idle, shell(`cd /etc; test -s hosts && stat -c %a hosts; echo 10.9.9.9 a >hosts; sed -i s/a/b/ hosts; cat hosts`)),
		"644\n10.9.9.9 b\n")
}

func TestSharedMemoryDoesNotWaitForTheDisk(t *testing.T) {
	c := cluster(shell(`{ sleep 1; : >/tmp/f; echo disk; } & sleep 2; echo memory >/dev/shm/f; read l </dev/shm/f; echo $l; exec sleep 9999`))
	r := simulate(t, c, 1, 5*time.Second, schedule.Fault{Kind: schedule.StallDisk, Nodes: []uint64{1}, AtNs: 5e8, ForNs: 3e9})
	if got := programName.ReplaceAllString(printed(r, "server"), ""); got != "memory\ndisk\n" {
		t.Errorf("got\n%s", got)
	}
}

// mountWithModes returns a mount at /m whose folder is private, and whose files have their names for content.
func mountWithModes(t *testing.T, modes map[string]fs.FileMode) []Mount {
	t.Helper()
	dir := t.TempDir()
	err := os.Chmod(dir, 0o700)
	for name, mode := range modes {
		file := filepath.Join(dir, name)
		err = errors.Join(err, os.WriteFile(file, []byte(name+"\n"), mode), os.Chmod(file, mode))
	}
	if err != nil {
		t.Fatal(err)
	}
	return []Mount{{At: "/m", From: dir}}
}

func TestMountedFilesKeepTheirModes(t *testing.T) {
	c := cluster(idle, shell(`cd /m; echo $(stat -c %a . *); touch b; exec 3<c; chmod 604 c; stat -c %a b - <&3
		setpriv --reuid 7 --regid 7 --clear-groups sh -c 'cat a; test -w a || echo only to read'`))
	c.Clients[0].Mounts = mountWithModes(t, map[string]fs.FileMode{"a": 0o600, "b": 0o400, "c": 0o750, "d": 0o664, "e": 0o777})
	wantOutput(t, c, "700 600 400 750 644 777\n400\n604\na\nonly to read\n")
}

func TestAWatchOfAMountedFolderSeesItsFirstChange(t *testing.T) {
	c := cluster(idle, inC(t, "files", "/m", "echo more >>/m/a; rm /m/b"))
	c.Clients[0].Mounts = mountWithModes(t, map[string]fs.FileMode{"a": 0o644, "b": 0o644})
	wantOutput(t, c, "system(args[2]), 64 bytes: [1 2 a] [1 200 b]\n")
}

func TestAFullQueueOfEventsEndsWithAnOverflow(t *testing.T) {
	wantOutput(t, cluster(idle, inC(t, "files", "overflow")), "16385 events, the last is -1 4000\n")
}

func TestChrootConfinesAProcessAndItsChildren(t *testing.T) {
	c := cluster(idle, shell(`PATH=$PATH:/usr/sbin; mkdir -p /jail/d; cp --parents $(ldd /bin/sh | grep -o '/[^ ]*') /bin/sh /jail
		echo inside >/jail/f; echo outside >/f; ln -s /f /jail/link
		chroot /jail /bin/sh -c 'for f in /f ../../f /link; do read l <$f; echo $l; done; cd d; /bin/sh -c "pwd -P; echo new >/new"'
		cat /jail/new /f; setpriv --reuid 7 chroot /jail /bin/sh -c : 2>/dev/null || echo only for root`))
	wantOutput(t, c, "inside\ninside\ninside\n/d\nnew\noutside\nonly for root\n")
}
