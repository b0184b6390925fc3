package deploy_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine"
)

// These are the parts of Kubernetes' objects that the test needs.
type (
	podList struct{ Items []podObject }

	podObject struct {
		Metadata struct{ Name string }
		Spec     struct {
			Containers []container
			Volumes    []struct {
				Name                  string
				ConfigMap             *struct{ Name string }
				PersistentVolumeClaim *struct{ ClaimName string }
			}
		}
	}

	container struct {
		Args         []string
		Env          []struct{ Name, Value string }
		VolumeMounts []struct{ Name, MountPath string }
	}

	configMap struct{ Data map[string]string }
)

// pod is a pod that runs as a process on loopback instead of in a container.
type pod struct {
	t       *testing.T
	name    string
	args    []string // arguments of the adapter command
	volume  string   // the directory in place of the persistent volume
	cmd     *exec.Cmd
	admin   string
	logFile string
}

// TestKubernetes applies the manifests to a real API server, which checks them. A controller then
// creates the pods, and the test runs each pod as a local process. The pods must form a cluster by
// themselves. A pod that is restarted must serve again, even if its volume was lost.
func TestKubernetes(t *testing.T) {
	k := startKubernetes(t, "lockstep", "statefulset-controller,disruption-controller")
	if _, err := k.try("apply", "--validate=strict", "-k", "deploy/kubernetes"); err != nil {
		t.Fatal(err)
	}
	k.get(new(struct{}), "networkpolicy", "lockstep") // TestWhoReachesThePods checks its rules
	var list podList
	if !livetest.Eventually(func() bool { k.get(&list, "pods"); return len(list.Items) == 3 }) {
		t.Fatalf("there are %d pods instead of 3", len(list.Items))
	}
	program := filepath.Join(t.TempDir(), "adapter")
	run(t, "go", "build", "-o", program, "./cmd/adapter")
	here := newAddresses(t)
	var pods []*pod
	for _, object := range list.Items {
		pods = append(pods, newPod(t, k, &object, here))
	}
	for _, p := range pods {
		p.start(program)
	}
	for _, p := range pods {
		p.ready()
	}
	servers := []string{"--server", here.of("lockstep-1.nodes.lockstep.svc:9101"), "--server", here.of("lockstep-2.nodes.lockstep.svc:9101")}
	run(t, append([]string{program, "topic", "create", "demo"}, servers...)...)
	produce := func(text string) { runWith(t, text+"\n", append([]string{program, "produce", "demo"}, servers...)...) }
	produce("first")

	for _, p := range pods { // restart one pod after the other, as a rolling update does
		p.stop()
		p.start(program)
		p.ready()
	}
	produce("second")

	pods[2].stop()
	if err := os.RemoveAll(pods[2].volume); err != nil {
		t.Fatal(err)
	}
	pods[2].start(program)
	pods[2].ready()
	if !livetest.Eventually(func() bool { return inSync(t, servers[1]) }) {
		t.Errorf("the pod whose volume was lost is not in sync: %s", run(t, append([]string{program, "status"}, servers...)...))
	}
	read := run(t, append([]string{program, "consume", "demo", "--from-beginning", "--to-end"}, servers...)...)
	if read != "first\nsecond" {
		t.Errorf("the cluster returned %q", read)
	}
}

// inSync reports whether three replicas of the only partition serve.
func inSync(t *testing.T, server string) bool {
	t.Helper()
	s, err := adapter.AskStatus(t.Context(), []string{server})
	if err != nil || len(s.Partitions) != 1 {
		return false
	}
	serving := 0
	for _, r := range s.Partitions[0].Held {
		if r.State == string(engine.StateServing) && !r.Learner {
			serving++
		}
	}
	return serving == 3 && len(s.Partitions[0].ISR) == 3
}

// addresses replaces the addresses of pods with free loopback addresses.
type addresses struct {
	t     *testing.T
	known map[string]string
}

func newAddresses(t *testing.T) *addresses { return &addresses{t, map[string]string{}} }

func (a *addresses) of(address string) string {
	if a.known[address] == "" {
		a.known[address] = livetest.Address(a.t)
	}
	return a.known[address]
}

var (
	podAddress = regexp.MustCompile(`lockstep-\d\.nodes\.lockstep\.svc:\d+`)
	ownAddress = regexp.MustCompile(`":(\d+)"`)
	variable   = regexp.MustCompile(`\$\((\w+)\)`)
)

// newPod writes the files that the pod mounts, with addresses and directories of this machine.
func newPod(t *testing.T, k *kubernetes, object *podObject, here *addresses) *pod {
	t.Helper()
	dir, node := t.TempDir(), object.Spec.Containers[0]
	p := &pod{t: t, name: object.Metadata.Name, logFile: filepath.Join(dir, "log")}
	paths := []string{}
	for _, m := range node.VolumeMounts {
		local := filepath.Join(dir, m.Name)
		paths = append(paths, m.MountPath, local)
		for _, v := range object.Spec.Volumes {
			if v.Name == m.Name && v.PersistentVolumeClaim != nil {
				p.volume = local
			}
		}
	}
	local := strings.NewReplacer(paths...)
	for _, v := range object.Spec.Volumes {
		if v.ConfigMap == nil {
			continue
		}
		var files configMap
		k.get(&files, "configmap", v.ConfigMap.Name)
		if err := os.Mkdir(filepath.Join(dir, v.Name), 0o700); err != nil {
			t.Fatal(err)
		}
		for name, text := range files.Data {
			text = ownAddress.ReplaceAllStringFunc(text, func(own string) string {
				return here.of(p.name + ".nodes.lockstep.svc" + strings.Trim(own, `"`))
			})
			write(t, filepath.Join(dir, v.Name, name), local.Replace(podAddress.ReplaceAllStringFunc(text, here.of)))
		}
	}
	for _, a := range node.Args {
		a = variable.ReplaceAllStringFunc(a, func(v string) string {
			for _, e := range node.Env {
				if v == "$("+e.Name+")" && e.Value == "" {
					return p.name // the name of the pod, or that of its machine: each pod has one of its own here
				}
			}
			return v
		})
		p.args = append(p.args, local.Replace(a))
	}
	p.admin = here.of(p.name + ".nodes.lockstep.svc:9201")
	return p
}

// start runs the pod. It first creates the directory that stands for the volume, because Kubernetes
// would have mounted the volume.
func (p *pod) start(program string) {
	p.t.Helper()
	if err := os.MkdirAll(p.volume, 0o700); err != nil {
		p.t.Fatal(err)
	}
	log, err := os.OpenFile(p.logFile, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		p.t.Fatal(err)
	}
	defer log.Close()
	p.cmd = exec.Command(program, p.args...)
	p.cmd.Stderr = log
	if err := p.cmd.Start(); err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(p.stop)
}

// stop ends the pod as Kubernetes does.
func (p *pod) stop() {
	if p.cmd.ProcessState != nil {
		return
	}
	_ = p.cmd.Process.Signal(syscall.SIGTERM) // fails only if the process has ended
	if err := p.cmd.Wait(); err != nil {
		p.t.Errorf("%s: %v", p.name, err)
	}
}

// ready waits until the readiness probe succeeds.
func (p *pod) ready() {
	p.t.Helper()
	if !livetest.Eventually(func() bool { return ready(p.admin) }) {
		text, err := os.ReadFile(p.logFile)
		p.t.Fatal(fmt.Sprintf("%s %v is not ready: ", p.name, p.args), string(text), err)
	}
}
