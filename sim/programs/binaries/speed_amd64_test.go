//go:build linux

package binaries

import (
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

// usedTime returns the processor time of this process and of its children that have ended.
func usedTime() (sum time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var used syscall.Rusage
		_ = syscall.Getrusage(who, &used) // it only fails for a wrong argument
		sum += time.Duration(used.Utime.Nano() + used.Stime.Nano())
	}
	return sum
}

// BenchmarkBesideLinux runs a script on the real machine and in the simulator in turn, and reports the ratio of their
// processor times. The servers listen only on sockets in a temporary folder.
func BenchmarkBesideLinux(b *testing.B) {
	const path = "/usr/lib/postgresql/15/bin:/usr/bin"
	for _, load := range []struct{ name, needs, script string }{
		{"redis", "/usr/bin/redis-benchmark", `redis-server --port 0 --unixsocket socket --save '' & server=$!
			until redis-cli -s socket ping; do sleep 0.01; done
			redis-benchmark -s socket -n 5000 -c 8 -t set,get -q; kill $server; wait`},
		{"postgres", "/usr/lib/postgresql/15/bin/pgbench", `export PGHOST=$PWD PGDATABASE=postgres; initdb -D data --no-sync --locale C
			postgres -D data -h '' -k $PWD & server=$!
			until pg_isready; do sleep 0.01; done
			pgbench -i -q -I dtGp && pgbench -n -c 4 -t 200; code=$?; kill -INT $server; wait; exit $code`},
		{"python", "/usr/bin/python3", `for i in 1 2 3; do python3 -c 'import asyncio, http.server, json, ssl'; done`},
	} {
		b.Run(load.name, func(b *testing.B) {
			if _, err := os.Stat(load.needs); err != nil {
				b.Skip(err)
			}
			script := `export PATH=` + path + `; dir=$(mktemp -d); cd $dir; (` + load.script + `); code=$?; rm -r $dir; exit $code`
			c := cluster(idle, shell(script))
			c.Clients[0].User = "nobody"
			var onLinux, simulated time.Duration
			for seed := uint64(1); b.Loop(); seed++ {
				sh := exec.CommandContext(b.Context(), "/bin/sh", "-c", script)
				sh.Dir, sh.Env = "/", []string{}
				if os.Getuid() == 0 { // PostgreSQL refuses root
					sh.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
				}
				before := usedTime()
				if out, err := sh.CombinedOutput(); err != nil {
					b.Fatalf("%v\n%s", err, out)
				}
				between := usedTime()
				succeeds(b, c, seed)
				onLinux, simulated = onLinux+between-before, simulated+usedTime()-between
			}
			b.ReportMetric(float64(simulated)/float64(onLinux), "x-linux")
		})
	}
}
