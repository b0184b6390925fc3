package deploy_test

import (
	"encoding/json"
	"os/exec"
	"strings"
	"testing"
)

// TestContainer builds the container image, and checks that the adapter command works in it. It
// uses buildah, which needs no daemon.
func TestContainer(t *testing.T) {
	name := buildImage(t, "lockstep:test")

	var image struct {
		OCIv1 struct {
			Config struct {
				User            string
				Entrypoint, Cmd []string
			}
		}
	}
	if err := json.Unmarshal([]byte(run(t, "buildah", "inspect", "--type", "image", name)), &image); err != nil {
		t.Fatal(err)
	}
	c := image.OCIv1.Config
	if c.User != "65532:65532" || len(c.Entrypoint) != 1 || c.Cmd[0] != "serve" {
		t.Errorf("the image has the configuration %+v", c)
	}

	container := startImage(t, name)
	in := func(args ...string) string {
		return run(t, append([]string{"buildah", "run", container, "--", c.Entrypoint[0]}, args...)...)
	}
	if got := in("--version"); !strings.HasPrefix(got, "version: ") {
		t.Errorf("the program in the image prints %q", got)
	}
	// The example configuration puts the node's data into the working directory. So this also checks
	// that the user of the image may write there.
	write(t, root+"/out/container/node.yaml", in("config", "--example"))
	run(t, "buildah", "copy", "--chown", "65532:65532", container, "out/container/node.yaml", "/var/lib/lockstep/node.yaml")
	if got := in("format", "--config", "node.yaml"); !strings.HasPrefix(got, "formatted") {
		t.Errorf("format prints %q", got)
	}
}

// TestContainerOfTheSimulator builds the image of the simulator and runs a sweep in it.
func TestContainerOfTheSimulator(t *testing.T) {
	container := startImage(t, buildImage(t, "--sim", "lockstep-sim:test"))
	out := run(t, "buildah", "run", container, "--", "/usr/bin/sim", "sweep", "--seeds", "1..2", "--scenario", "leader-election",
		"--workers", "1", "--report", "first/shard-0.json", "--artefacts", "first/artefacts")
	if !strings.Contains(out, "PASS seeds=1..2") {
		t.Errorf("the sweep prints %s", out)
	}
	if out = run(t, "buildah", "run", container, "--", "/usr/bin/sim", "merge", "first/shard-*.json", "--shards", "1"); !strings.Contains(out, "PASS seeds=1..2") {
		t.Errorf("merge prints %s", out)
	}
}

// TestContainerOfPrograms builds the image for sweeps of a cluster file, from a base with this machine's Redis.
func TestContainerOfPrograms(t *testing.T) {
	release := unpacked(t)
	useBuildah(t)
	files := t.TempDir()
	run(t, "sh", "-ec", `set -- /bin/sh /usr/bin/redis-server; cp -L --parents "$@" $(ldd "$@" | grep -o '/[^ ]* ' | sort -u) "$0"; mkdir -m 1777 "$0/tmp"`, files)
	const (
		base  = "localhost/lockstep-base:test"
		image = "localhost/lockstep-programs:test"
	)
	t.Cleanup(func() { _ = exec.Command("buildah", "rmi", "--force", image, base).Run() }) // at worst, they remain
	empty := startImage(t, "scratch")
	run(t, "buildah", "copy", empty, files, "/")
	run(t, "buildah", "commit", empty, base)
	run(t, "buildah", "build", "--pull-never", "-f", release+"/deploy/sweep/programs/Containerfile",
		"--build-arg", "BASE="+base, "--build-context", "lockstep="+release, "-t", image, newProject(t))
	inside := []string{"buildah", "run", "--workingdir", "/project", startImage(t, image), "--"}
	ends(t, inFolder(t, root, append(inside, findLoss("/usr/bin/sim")...)...), 1, loss)
}

func useBuildah(t *testing.T) {
	t.Helper()
	needs(t, "buildah")
	// This kind of isolation also works if the test itself runs in a container.
	t.Setenv("BUILDAH_ISOLATION", "chroot")
	t.Setenv("STORAGE_DRIVER", "vfs")
}

// buildImage builds an image and removes it when the test ends. It returns the image's name.
func buildImage(t *testing.T, options ...string) string {
	t.Helper()
	useBuildah(t)
	name := run(t, append([]string{"deploy/container/build.sh"}, options...)...)
	// An error does not matter here: it only means that the image remains on this machine.
	t.Cleanup(func() { _ = exec.Command("buildah", "rmi", "--force", name).Run() })
	return name
}

// startImage makes a container, in which "buildah run" runs commands. It returns the container's name.
func startImage(t *testing.T, image string) string {
	t.Helper()
	container := run(t, "buildah", "from", image)
	// An error does not matter here: it only means that the container remains on this machine.
	t.Cleanup(func() { _ = exec.Command("buildah", "rm", container).Run() })
	return container
}
