package deploy_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// These are the parts of Kubernetes' objects that the test of a sweep needs.
type (
	sweepPods struct{ Items []sweepPod }

	sweepPod struct {
		Metadata struct {
			Name        string
			Labels      map[string]string
			Annotations map[string]string
		}
		Spec struct {
			Containers []struct {
				Args    []string
				EnvFrom []struct{ ConfigMapRef struct{ Name string } }
				Env     []struct {
					Name      string
					ValueFrom struct {
						FieldRef         *struct{ FieldPath string }
						ResourceFieldRef *struct{ Resource string }
					}
				}
				Resources struct{ Limits map[string]string }
			}
		}
		Status struct{ Phase string }
	}

	job struct {
		Status struct {
			FailedIndexes, CompletedIndexes string
			Conditions                      []struct{ Type, Status string }
		}
	}
)

// sweepOfPods runs the pods of a sweep as local processes, and reports their ends to the API server.
type sweepOfPods struct {
	*kubernetes
	program, volume string
	project         string // stands for /project in the image
}

// TestSweepInKubernetes applies the manifests of a sweep to a real API server, and runs the pods that
// its controller creates as local processes. One pod is pre-empted, and some seeds fail. The merged
// report must have the results of one sweep over the same seeds.
func TestSweepInKubernetes(t *testing.T) {
	k := startKubernetes(t, "lockstep-sweep", "job-controller")
	s := &sweepOfPods{kubernetes: k, program: filepath.Join(t.TempDir(), "sim"), volume: t.TempDir()}
	buildFlawed(t, s.program)
	manifests := t.TempDir()
	if err := os.CopyFS(manifests, os.DirFS(root+"/deploy/sweep/kubernetes")); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(manifests, "sweep.env"), "SWEEP=night-1\nSEEDS=1..24\nSCENARIO=mixed\nSIM_SHARD_COUNT=4\nWAIT=1h\n")
	for _, args := range [][]string{{"-k", manifests}, {"-f", filepath.Join(manifests, "files.yaml"), "--dry-run=server"}} {
		if _, err := k.try(append([]string{"apply", "--validate=strict"}, args...)...); err != nil {
			t.Fatal(err)
		}
	}

	pods := s.pods("night-1-shards", 4)
	preempted := s.start(&pods[2])
	if !livetest.Eventually(func() bool { _, err := os.Stat(filepath.Join(s.volume, "night-1/shard-2.json")); return err == nil }) {
		t.Fatalf("%v has no report: %s", preempted.Args, preempted.Stdout)
	}
	_ = preempted.Process.Signal(syscall.SIGTERM) // fails only if the process has ended
	_ = preempted.Wait()                          // the exit code does not matter, because the pod is replaced
	s.end(&pods[2], 130, `{"type":"DisruptionTarget","status":"True","reason":"PreemptionByScheduler"}`)

	merge := s.start(&s.pods("night-1-report", 1)[0]) // it waits for the shards
	for _, p := range append(pods[:2:2], pods[3]) {
		s.finish(&p)
	}
	s.finish(&s.pods("night-1-shards", 1)[0]) // the pod that replaces the pre-empted one
	s.hasEnded("night-1-shards", "Failed", "0-3")

	_ = merge.Wait() // the exit code is checked below
	if code := merge.ProcessState.ExitCode(); code != 1 {
		t.Errorf("the merged report has the exit code %d: %s", code, merge.Stdout)
	}
	s.end(&s.pods("night-1-report", 1)[0], 1, "")
	s.hasEnded("night-1-report", "Failed", "")
	equalsOneSweep(t, s.program, "1..24", filepath.Join(s.volume, "night-1/sweep.json"))
}

// TestSweepOfProgramsInKubernetes does the same for a cluster file, with the manifests and the sim of a release.
func TestSweepOfProgramsInKubernetes(t *testing.T) {
	release := unpacked(t)
	k := startKubernetes(t, "lockstep-sweep", "job-controller")
	s := &sweepOfPods{kubernetes: k, program: release + "/sim", volume: t.TempDir(), project: newProject(t)}
	run(t, "sed", "-i", "s/^SEEDS=.*/SEEDS=1..12/; s/^SIM_SHARD_COUNT=.*/SIM_SHARD_COUNT=2/", release+"/deploy/sweep/kubernetes/sweep.env")
	if _, err := k.try("apply", "--validate=strict", "-k", release+"/deploy/sweep/programs"); err != nil {
		t.Fatal(err)
	}
	for _, p := range append(s.pods("first-shards", 2), s.pods("first-report", 1)...) {
		t.Setenv("SIM_CACHE", t.TempDir()) // each pod has its own
		s.finish(&p)
	}
	s.hasEnded("first-report", "Failed", "")
	equalsOneSweep(t, s.program, "1..12", filepath.Join(s.volume, "first/sweep.json"), s.project+"/cluster.yaml")
}

// pods waits until a job has this number of pods that have not ended, and returns them in the order of
// their shards.
func (s *sweepOfPods) pods(job string, number int) []sweepPod {
	s.t.Helper()
	var found []sweepPod
	if !livetest.Eventually(func() bool {
		var list sweepPods
		s.get(&list, "pods", "-l", "batch.kubernetes.io/job-name="+job, "--sort-by", ".metadata.name")
		found = nil
		for _, p := range list.Items {
			if p.Status.Phase == "Pending" {
				found = append(found, p)
			}
		}
		return len(found) == number
	}) {
		s.t.Fatalf("%s has %d pods instead of %d", job, len(found), number)
	}
	return found
}

// metadataField is the path of a label or an annotation of a pod, such as metadata.labels['name'].
var metadataField = regexp.MustCompile(`^metadata\.(labels|annotations)\['(.*)'\]$`)

// start runs the program of a pod's container, but as an ordinary process. Its working directory is
// the volume, as in the image.
func (s *sweepOfPods) start(p *sweepPod) *exec.Cmd {
	s.t.Helper()
	c := p.Spec.Containers[0]
	values := map[string]string{}
	for _, from := range c.EnvFrom {
		var settings configMap
		s.get(&settings, "configmap", from.ConfigMapRef.Name)
		maps.Copy(values, settings.Data)
	}
	for _, e := range c.Env {
		switch from := e.ValueFrom; {
		case from.FieldRef != nil:
			field := metadataField.FindStringSubmatch(from.FieldRef.FieldPath)
			if field == nil {
				s.t.Fatalf("the variable %s is the unknown field %s", e.Name, from.FieldRef.FieldPath)
			}
			values[e.Name] = map[string]map[string]string{"labels": p.Metadata.Labels, "annotations": p.Metadata.Annotations}[field[1]][field[2]]
		case from.ResourceFieldRef != nil:
			values[e.Name] = c.Resources.Limits[strings.TrimPrefix(from.ResourceFieldRef.Resource, "limits.")]
		}
	}
	cmd := exec.Command(s.program)
	for _, a := range c.Args {
		a = strings.Replace(a, "/project", s.project, 1)
		cmd.Args = append(cmd.Args, variable.ReplaceAllStringFunc(a, func(v string) string { return values[v[2:len(v)-1]] }))
	}
	var out strings.Builder
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = s.volume, os.Environ(), &out, &out
	for name, value := range values {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	if err := cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() {
		if cmd.ProcessState == nil {
			_ = cmd.Process.Kill() // fails only if the process has ended
			_ = cmd.Wait()         // reports that the process was killed
		}
	})
	return cmd
}

// finish runs a pod until it ends.
func (s *sweepOfPods) finish(p *sweepPod) {
	s.t.Helper()
	cmd := s.start(p)
	_ = cmd.Wait() // the exit code is checked below
	if code := cmd.ProcessState.ExitCode(); code != 0 && code != 1 {
		s.t.Fatalf("%v: %v\n%s", cmd.Args, cmd.ProcessState, cmd.Stdout)
	}
	s.end(p, cmd.ProcessState.ExitCode(), "")
}

// end sets the status of a pod that has ended, as the kubelet would.
func (s *sweepOfPods) end(p *sweepPod, code int, condition string) {
	s.t.Helper()
	phase := "Succeeded"
	if code != 0 {
		phase = "Failed"
	}
	status := fmt.Sprintf(`{"status":{"phase":%q,"conditions":[%s],"containerStatuses":[{"name":"sim","image":"sim","imageID":"sim","ready":false,"restartCount":0,"state":{"terminated":{"exitCode":%d}}}]}}`,
		phase, condition, code)
	if _, err := s.try("patch", "pod", "-n", s.namespace, p.Metadata.Name, "--subresource=status", "--type=merge", "-p", status); err != nil {
		s.t.Fatal(err)
	}
}

// hasEnded waits until a job has a condition, and checks which of its pods have failed.
func (s *sweepOfPods) hasEnded(name, condition, failed string) {
	s.t.Helper()
	var j job
	if !livetest.Eventually(func() bool {
		j = job{}
		s.get(&j, "job", name)
		for _, c := range j.Status.Conditions {
			if c.Type == condition && c.Status == "True" {
				return true
			}
		}
		return false
	}) || j.Status.FailedIndexes != failed {
		text, err := json.Marshal(j)
		s.t.Errorf("%s has the status %s, %v", name, text, err)
	}
}
