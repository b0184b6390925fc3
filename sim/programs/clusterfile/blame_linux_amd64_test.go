package clusterfile

import (
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

func TestAStorySaysIfNoFaultIsNeeded(t *testing.T) {
	inCopy(t)
	const faultless = "it also fails without faults: api exits again and again"
	const file = "servers:\n  api: {run: 'mkdir /lock || exit 1; exec sleep 999'}\nfaults: [crash]\nduration: 5s\nsettle: 10s\n"
	write(t, "c.yaml", strings.Replace(file, "/lock", "/no/lock", 1))
	sim(t, sweep.ExitViolated, "sim run c.yaml --seed 1", faultless)
	sim(t, sweep.ExitViolated, "sim explain c.yaml --seed 1", faultless)
	sim(t, sweep.ExitViolated, "sim sweep c.yaml --seeds 1..1 --workers 1 --shrink 0%", faultless)

	// Without faults, the first of these passes, and the second fails in another way.
	for _, text := range []string{file, strings.Replace(file, "exec sleep 999", "sleep 6; rmdir /lock; kill -SEGV $$", 1)} {
		write(t, "c.yaml", text)
		if out := sim(t, sweep.ExitViolated, "sim run c.yaml --seed 3",
			"api exits again and again"); strings.Contains(out, faultless) {
			t.Errorf("only a crash leaves the lock behind:\n%s", out)
		}
	}
}

func TestAServerMayExitBeforeItIsReadyWhileAnotherStarts(t *testing.T) {
	inCopy(t)
	const file = `servers:
  db: {run: exec sleep 999}
  api: {run: 'echo >>/tries; [ $(wc -l </tries) = 6 ] || exit 1; : >/up; exec sleep 999', ready: test -e /up}
faults: none
duration: 1s
`
	write(t, "c.yaml", file)
	sim(t, sweep.ExitNothingProven, "sim run c.yaml --seed 1 --verbose", "finds it ready")
	readyEarly := strings.Replace(file, "sleep 999}", `sleep 999, ready: "true"}`, 1)
	for _, other := range []string{file + "settle: 2s\n", readyEarly} {
		write(t, "c.yaml", strings.Replace(other, "= 6", "= 5", 1))
		sim(t, sweep.ExitNothingProven, "sim run c.yaml --seed 1 --verbose", "api: the simulator finds it ready")
	}
	write(t, "c.yaml", strings.Replace(file, "= 6", "= 0", 1))
	sim(t, sweep.ExitViolated, "sim run c.yaml --seed 1", "api is never ready: it exits with code 1")
}
