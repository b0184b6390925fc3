package compose

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/programs/binaries"
	"github.com/lockstep-log/lockstep/sim/programs/buildcache"
	"github.com/lockstep-log/lockstep/sim/programs/clusterfile"
	"github.com/lockstep-log/lockstep/sim/tools/commands"
)

// inRoot changes to a folder in which ./root is an unpacked image with a few installed programs.
func inRoot(t *testing.T) {
	t.Helper()
	shorttest.Skip(t)
	t.Chdir(t.TempDir())
	t.Setenv(buildcache.Variable, "cache")
	for tool := range strings.FieldsSeq("sh cat cmp sleep stat") {
		path, err := exec.LookPath(tool)
		if err != nil {
			t.Skip(err)
		}
		write(t, "root/bin/"+tool, read(t, path))
		libraries, _ := exec.CommandContext(t.Context(), "ldd", path).Output() // a static program has none
		for _, library := range regexp.MustCompile(`/\S+`).FindAllString(string(libraries), -1) {
			write(t, "root"+library, read(t, library))
		}
	}
}

// run writes the cluster file with the client c, and makes a run in which that exits with code 42.
func run(t *testing.T) string {
	t.Helper()
	if _, err := simInit(t, "--client", "c"); err != nil {
		t.Fatal(err)
	}
	write(t, "cluster.yaml", read(t, "cluster.yaml")+"faults: none\nduration: 10ms\n")
	var out strings.Builder
	tool := commands.Tool{Registry: new(binaries.Trial).Registry(), Clusters: &commands.Clusters{Open: clusterfile.Open}}
	tool.Run(t.Context(), strings.Fields("run cluster.yaml --seed 1 --verbose"), strings.NewReader(""), &out, &out)
	if !strings.Contains(out.String(), "c exits with code 42") {
		t.Fatalf("%s\n%s", read(t, "cluster.yaml"), &out)
	}
	return out.String()
}

func TestTheWrittenFileRuns(t *testing.T) {
	inRoot(t)
	write(t, "root/data/seed", "")
	if err := os.Chmod("root/data", 0o751); err != nil {
		t.Fatal(err)
	}
	write(t, "app/serve.sh", "echo app in $PWD; exec sleep 99\n")
	write(t, "compose.yaml", `services:
  app:
    image: ./root
    command: sh serve.sh
    working_dir: /app
    volumes: [./app:/app]
    scale: 2
    depends_on: {migrate: {condition: service_completed_successfully}}
  migrate:
    image: ./root
    entrypoint: [sh, -c, 'sleep 1; echo migrates in $$PWD']
    working_dir: /new/folder
    depends_on: {my.db: {condition: service_healthy}}
  my.db:
    image: ./root
    command: [sh, -c, 'sleep 2; echo db has /data/* $$(stat -c %a /data); : > /data/up; exec sleep 99']
    volumes: [/data]
    healthcheck: {test: test -e /data/up}
  c:
    image: ./root
    user: "7:8"
    command: [sh, -c, ': > /out/file; stat -c "owner %u:%g" /out/file; cat /etc/hosts; exit 42']
    volumes: [/out]
`)
	out := run(t)
	inOrder := `(?s)db has /data/seed 751.*migrates in /new/folder.*app in /app`
	for _, want := range []string{inOrder, "app-1: .*app in /app", "app-2: .*app in /app", "owner 7:8", "10.0.0.1 my.db"} {
		if !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("%q is missing in\n%s", want, out)
		}
	}
}

// TestTextsReachTheProgramUnchanged passes random texts as arguments, variables and configs.
func TestTextsReachTheProgramUnchanged(t *testing.T) {
	inRoot(t)
	pieces := []string{
		"${", "$", "${name}", "}", "{", `"`, "'", `\`, "#", " ", ": ", ":", "\n", "\r", "\t", ",", "[", "]", "&a", "*a", "!", "|", ">", "-", "?", "%", "@", "`",
		"null", "~", "true", "1e3", "0x1", "010", ".inf", "<<", "=", "a", "./x", "é", "“", "\u00a0", "\u0085", "\u2028", "\ufeff", "\x1b", "😀",
	}
	texts, draw := append([]string{""}, pieces...), rand.New(rand.NewPCG(1, 1))
	for range 60 {
		var text strings.Builder
		for range 2 + draw.IntN(4) {
			text.WriteString(pieces[draw.IntN(len(pieces))])
		}
		texts = append(texts, text.String())
	}
	command, env, configs, used := []string{"sh", "/want/check"}, map[string]string{}, map[string]any{}, []string{}
	var want, check strings.Builder
	for i, text := range texts {
		name, escaped := fmt.Sprint("V", i), strings.ReplaceAll(text, "$", "$$")
		command, env[name] = append(command, escaped), escaped
		configs[name], used = map[string]string{"content": escaped + "."}, append(used, name)
		fmt.Fprintf(&want, "%[1]s\n%[1]s\n%[1]s.", text)
		fmt.Fprintf(&check, `printf '%%s\n' "${%d}" "$%s"; cat /%[2]s; `, i+1, name)
	}
	write(t, "want/texts", want.String())
	write(t, "want/check", "{ "+check.String()+"} | cmp - /want/texts && exit 42\n")
	project, err := json.Marshal(map[string]any{"configs": configs, "services": map[string]any{
		"s": map[string]any{"image": "./root", "command": "sleep 99"},
		"c": map[string]any{"image": "./root", "command": command, "environment": env, "configs": used, "volumes": []string{"./want:/want"}},
	}})
	if err != nil {
		t.Fatal(err)
	}
	write(t, "compose.yaml", strings.NewReplacer("\u0085", `\u0085`, "\ufeff", `\ufeff`).Replace(string(project)))
	run(t)
}

func TestTestsRunInTheirImage(t *testing.T) {
	inRoot(t)
	write(t, "compose.yaml", `services: {db: {image: ./root, command: sleep 99}, c: {image: ./root, command: "sh -c 'exit 42'"}}`)
	if _, err := simInit(t, "--tests", "c"); err != nil {
		t.Fatal(err)
	}
	_, _, err := clusterfile.Open(t.Context(), "cluster.yaml", t.Output())
	if err == nil || !strings.Contains(err.Error(), "c exits with code 42 without faults") {
		t.Errorf("got %v", err)
	}
}
