package clusterfile

import (
	"archive/tar"
	"bytes"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"

	_ "github.com/lockstep-log/lockstep/sim/programs/image/sources"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// entryPoint does what those of official images do.
const entryPoint = `#!/tools/sh -e
if [ "$(id -u)" = 0 ]; then
  chmod 700 .
  chown -R db .
  sed -i s/old/new/ /etc/db/conf
  rm -rf /etc/db/samples
  [ ! -e /etc/db/first ] || mv /etc/db/first /etc/db/second
  exec setpriv --reuid db --regid db --init-groups "$0" "$@"
fi
exec "$@"
`

// saveImage writes db.tar, an image with a few installed programs in /tools.
func saveImage(t *testing.T, version string) {
	t.Helper()
	var layer bytes.Buffer
	w := tar.NewWriter(&layer)
	add := func(h tar.Header, text string) {
		h.Size = int64(len(text))
		_ = w.WriteHeader(&h) // in memory, nothing fails
		_, _ = io.WriteString(w, text)
	}
	copied := map[string]string{}
	for tool := range strings.FieldsSeq("sh id chmod chown sed rm mv ls cat stat sleep sync mkdir setpriv") {
		path, err := exec.LookPath(tool)
		if err != nil {
			t.Skip(err)
		}
		libraries, _ := exec.CommandContext(t.Context(), "ldd", path).Output() // a static program has none
		for _, library := range regexp.MustCompile(`/\S+`).FindAllString(string(libraries), -1) {
			copied[library] = library
		}
		copied["/tools/"+tool] = path
	}
	for _, at := range slices.Sorted(maps.Keys(copied)) {
		content, err := os.ReadFile(copied[at])
		if err != nil {
			t.Fatal(err)
		}
		add(tar.Header{Name: at, Mode: 0o755}, string(content))
	}
	add(tar.Header{Name: "bin", Typeflag: tar.TypeSymlink, Linkname: "tools"}, "")
	add(tar.Header{Name: "config", Typeflag: tar.TypeSymlink, Linkname: "/etc/db"}, "")
	add(tar.Header{Name: "entry", Mode: 0o755}, entryPoint)
	add(tar.Header{Name: "etc/passwd", Mode: 0o644}, "root:x:0:0::/root:/bin/sh\ndb:x:70:71::/data:/bin/sh\n")
	add(tar.Header{Name: "etc/group", Mode: 0o644}, "root:x:0:\ndb:x:71:\nkeys:x:72:db\n")
	add(tar.Header{Name: "etc/key", Mode: 0o640, Gid: 72}, "key\n")
	add(tar.Header{Name: "etc/db/", Mode: 0o751, Gid: 71}, "")
	for _, file := range []string{"etc/db/conf", "etc/db/first", "etc/db/samples/a/b", "data/a/b/c/d/e/f/seed"} {
		add(tar.Header{Name: file, Mode: 0o644}, "old "+version+"\n")
	}
	_ = w.Close()
	i, err := mutate.AppendLayers(empty.Image, static.NewLayer(layer.Bytes(), types.DockerUncompressedLayer))
	if err == nil {
		i, err = mutate.Config(i, v1.Config{
			Entrypoint: []string{"/entry"}, Cmd: []string{"sh", "-c", "echo usual $A $B as $(id -un) in $(pwd)"},
			Env: []string{"PATH=/tools", "A=image", "B=image"}, WorkingDir: "/data", StopSignal: "SIGINT",
			ExposedPorts: map[string]struct{}{"5432/tcp": {}},
		})
	}
	if err == nil {
		err = tarball.WriteToFile("db.tar", name.MustParseReference("localhost:1/db"), i)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// idleServer lets a run count as one in which something has happened.
const idleServer = "faults: none\nduration: 1s\nservers: {db: {image: db.tar, run: 'sleep 0.5; echo > /tmp/f; sync /tmp/f; exec sleep 999'}}\n"

func TestAnImageRunsAsInAContainer(t *testing.T) {
	inCopy(t)
	saveImage(t, "1")
	write(t, "app/check.sh", `echo $(id) $(cat /etc/db/conf /etc/key /etc/db/second /etc/db/extra) $(stat -c '%U %a' . a/b/c/d/e/f/seed /etc/db)
[ ! -e /etc/db/samples -a ! -e /etc/db/first -a ! -e /usr/bin ] && echo all is hidden`)
	write(t, "c.yaml", idleServer+`clients:
  usual: {image: ./db.tar, env: {B: own}}
  args: {image: ./db.tar, args: sh /app/check.sh, mount: {/app: ./app}, files: {/config/extra: given}}
  run: {image: ./db.tar, run: 'echo $(id -un) $HOME $(cat /etc/db/conf) $(ls -A /etc/db)'}
  user: {image: ./db.tar, user: db, run: 'echo $(id -G) $HOME; rm /etc/key || echo refused'}
  number: {image: ./db.tar, user: "5:6", run: id}
  again: {image: ./db.tar, run: 'cd /etc/db; rm -r samples; mkdir samples; mv /data /moved; echo [$(ls -A samples)] $(ls -d /.[a-z]* /data /moved/a 2>&-)'}
`)
	sim(t, sweep.ExitPassed, "sim run c.yaml --seed 1 --verbose",
		"usual image own as db in /data",
		"args: uid=70(db) gid=71(db) groups=71(db),72(keys) new 1 key old 1 given db 700 db 644 root 751", "all is hidden",
		"run: root /root old 1 conf first samples",
		"user: 71 72 /data", "user: refused",
		"number: uid=5 gid=6 groups=6",
		"again: [] /moved/a\n")
}

func TestPrepareKeepsRemovalsAndDependsOnTheImage(t *testing.T) {
	inCopy(t)
	write(t, "c.yaml", idleServer+"clients: {c: {image: db.tar, prepare: mv /etc/db/first /kept, run: 'echo $(cat /kept) $(ls /etc/db)'}}\n")
	for _, version := range []string{"1", "2"} {
		saveImage(t, version)
		sim(t, sweep.ExitPassed, "sim run c.yaml --seed 1 --verbose", "unpacking", "preparing c",
			"c: old "+version+" conf samples")
		if out := sim(t, sweep.ExitPassed, "sim run c.yaml --seed 1"); strings.Contains(out, "preparing") ||
			strings.Contains(out, "unpacking") {
			t.Errorf("the cache is not used:\n%s", out)
		}
		sim(t, sweep.ExitPassed, "sim run c.yaml --seed 1 --schedule-out "+version+".json")
	}
	sim(t, sweep.ExitPassed, "sim run c.yaml --schedule 1.json", otherPrograms, "image of c")
}

// TestAPowerLossUndoesARenameAsAWhole has a server that moves a file of its image to and fro, and never syncs that.
func TestAPowerLossUndoesARenameAsAWhole(t *testing.T) {
	inCopy(t)
	saveImage(t, "1")
	write(t, "c.yaml", `faults: [power-loss]
duration: 3s
servers:
  db:
    image: db.tar
    run: |
      cd /etc/db
      [ "$(cat first second 2>&-)" = "old 1" ] || kill -ABRT $$
      while echo > /tmp/f; do sync /tmp/f; mv first second || mv second first; sleep 0.3; done
`)
	sim(t, sweep.ExitPassed, "sim sweep c.yaml --seeds 1..8 --workers 1", "lostEntries")
}

func TestAnImageGetsItsStopSignalAndIsUpgraded(t *testing.T) {
	inCopy(t)
	saveImage(t, "1")
	if err := os.Rename("db.tar", "old.tar"); err != nil {
		t.Fatal(err)
	}
	saveImage(t, "2")
	write(t, "c.yaml", `faults: [upgrade]
duration: 5s
servers:
  db:
    run: trap 'echo interrupted; exit' INT; cat /etc/db/conf; while sleep 0.3; do echo > /tmp/f; sync /tmp/f; done
    versions: {old: {image: old.tar}, new: {image: db.tar}}
`)
	for seed := range 10 { // not each has an upgrade
		out := sim(t, sweep.ExitPassed, fmt.Sprint("sim run c.yaml --verbose --seed ", seed+1), "old 1")
		if strings.Contains(out, "interrupted") && strings.Contains(out, "old 2") {
			return
		}
	}
	t.Error("no run has stopped the old version with SIGINT, and started the new one")
}

func TestMistakesWithImagesAreNamed(t *testing.T) {
	inCopy(t)
	saveImage(t, "1")
	write(t, "root/file", "")
	for keys, want := range map[string]string{
		"image: ./missing":                 "there is no archive or folder",
		"image: db.tar, build: ./db":       "an image has its own programs",
		"image: db.tar, run: a, args: b":   "run replaces that with a whole command",
		"image: './${name}'":               "image cannot have variables",
		"image: db.tar, user: web":         `c.yaml:1: db.tar: its /etc/passwd has no user "web"`,
		"image: db.tar, run: env":          "there is no such program in PATH, which is /tools",
		"image: ./root":                    "it has no entry point and no command",
		"image: ./root/file, run: program": "no archive of docker save",
	} {
		write(t, "c.yaml", "servers: {db: {"+keys+"}}\n")
		sim(t, sweep.ExitBadInput, "sim run c.yaml --seed 1", want)
	}
}

func TestAutoWaitsForThePortsOfTheImage(t *testing.T) {
	inCopy(t)
	saveImage(t, "1")
	write(t, "c.yaml", "faults: none\nduration: 1s\nservers: {db: {image: db.tar, run: sleep 999, ports: auto}}\nclients: {c: {run: exit 3}}\n")
	sim(t, sweep.ExitViolated, "sim run c.yaml --seed 1 --verbose", "has waited 30s for it to listen")
}
