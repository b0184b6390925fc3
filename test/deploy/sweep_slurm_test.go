package deploy_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// startSlurm starts a Slurm cluster of one machine on loopback. The commands of Slurm use it until the
// test ends. The configuration lowers cred_expire from two minutes, because a task waits that long
// before it starts again.
func startSlurm(t *testing.T) {
	t.Helper()
	needs(t, "slurmctld", "slurmd", "sbatch", "scontrol")
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	host, _, _ = strings.Cut(host, ".")
	dir, port := t.TempDir(), livetest.Port(t, 2)
	config := filepath.Join(dir, "slurm.conf")
	write(t, config, fmt.Sprintf(`
ClusterName=test
SlurmctldHost=%[1]s(127.0.0.1)
CommunicationParameters=NoInAddrAny,NoCtldInAddrAny
SlurmctldPort=%[3]d
SlurmdPort=%[4]d
AuthType=auth/none
AuthInfo=cred_expire=5
CredType=cred/none
SlurmUser=root
SlurmdUser=root
StateSaveLocation=%[2]s/state
SlurmdSpoolDir=%[2]s/spool
SlurmctldPidFile=%[2]s/slurmctld.pid
SlurmdPidFile=%[2]s/slurmd.pid
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
MpiDefault=none
SchedulerParameters=batch_sched_delay=1,sched_interval=2
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU_Memory
SlurmdParameters=config_overrides
NodeName=%[1]s NodeAddr=127.0.0.1 CPUs=16 RealMemory=40000
PartitionName=all Nodes=ALL Default=YES State=UP
`, host, dir, port, port+1))
	t.Setenv("SLURM_CONF", config)
	startUntilEnd(t, "slurmctld", "-D", "-c")
	if !livetest.Eventually(func() bool { return exec.Command("scontrol", "ping").Run() == nil }) {
		t.Fatal("slurmctld does not answer")
	}
	startUntilEnd(t, "slurmd", "-D", "-N", host)
	if !livetest.Eventually(func() bool {
		state, err := exec.Command("sinfo", "--noheader", "--format", "%T").Output()
		return err == nil && strings.TrimSpace(string(state)) == "idle"
	}) {
		t.Fatal("the machine is not ready")
	}
}

// TestSweepInSlurm runs the scripts for Slurm in a real cluster of one machine. One task is
// pre-empted and starts again, and some seeds fail. The merged report must have the same results as a
// single sweep over all seeds.
func TestSweepInSlurm(t *testing.T) {
	startSlurm(t)
	dir := t.TempDir()
	program := filepath.Join(dir, "sim")
	buildFlawed(t, program)
	submit := func(shards string, options ...string) (int, string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "deploy/sweep/slurm/submit.sh", append([]string{dir, shards}, options...)...)
		cmd.Dir = root
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState == nil {
			t.Fatal(err)
		}
		return cmd.ProcessState.ExitCode(), string(out)
	}

	requeued := make(chan bool)
	go func() {
		requeued <- livetest.Eventually(func() bool {
			_, err := os.Stat(filepath.Join(dir, "shard-1.json"))
			return err == nil && exec.Command("scontrol", "requeue", "1_1").Run() == nil
		})
	}()
	code, out := submit("3", "--seeds", "1..60")
	if !<-requeued {
		t.Errorf("shard 1 was not started again:\n%s", out)
	}
	if code != 1 || !strings.Contains(out, "FAIL seeds=1..60 failed=12 of 60") {
		t.Errorf("some seeds fail: code %d\n%s", code, out)
	}
	equalsOneSweep(t, program, "1..60", filepath.Join(dir, "sweep.json"))

	// The same command again has no seeds left to run. It still returns 1, because some seeds have
	// failed. Another number of shards is refused.
	if code, out = submit("3", "--seeds", "1..60"); code != 1 {
		t.Errorf("again: code %d\n%s", code, out)
	}
	if code, out = submit("2", "--seeds", "1..60"); code != 2 || !strings.Contains(out, "is not one of 2 shards") {
		t.Errorf("another number of shards: code %d\n%s", code, out)
	}
}

// TestSweepOfProgramsInSlurm sweeps a cluster file with the scripts in the archive of a release. One of three shards is
// killed in the middle, and the same command then completes the sweep.
func TestSweepOfProgramsInSlurm(t *testing.T) {
	release := unpacked(t)
	startSlurm(t)
	project := newProject(t)
	const seeds = "1..60"
	submit := []string{release + "/deploy/sweep/slurm/submit.sh", "my reports", "3", "cluster.yaml", "--seeds", seeds, "--workers", "1"}
	reports := filepath.Join(project, "my reports")

	killed := make(chan bool, 1)
	go func() {
		killed <- livetest.Eventually(func() bool {
			text, _ := os.ReadFile(filepath.Join(reports, "shard-1.json")) // without it, parsing fails
			report, err := sweep.ParseReport(text)
			return err == nil && report.Seeds > 0 && exec.Command("scancel", "--full", "--signal", "KILL", "1_1").Run() == nil
		})
	}()
	ends(t, inFolder(t, project, submit...), 1, "shard=1/3")
	if !<-killed || readReport(t, filepath.Join(reports, "sweep.json")).Complete {
		t.Fatal("shard 1 was not killed before its end")
	}
	ends(t, inFolder(t, project, submit...), 1, loss)
	equalsOneSweep(t, release+"/sim", seeds, filepath.Join(reports, "sweep.json"), newProject(t)+"/cluster.yaml")
}
