//go:build linux && amd64

package main

import (
	"os"
	"strings"
	"testing"
)

// installer installs a server that cannot start again after a crash, unless it is release 2 or is told to be tidy.
const installer = `echo "$1" >>installs
[ "$1" != 0 ] || { echo "there is no release 0" >&2; exit 1; }
mkdir "$2"
cat >"$2/server.sh" <<END
[ $1 = 2 ] || [ \$1 = yes ] || mkdir /lock || exit 1
exec sleep 1000
END
`

const installedCluster = `settings:
  tidy: [no, yes]
servers:
  db:
    run: >
      sh /opt/db/server.sh
      ${tidy}
    mount: {/opt/db: ./release}
clients: {c: {run: sleep 5}}
faults: crash
duration: 2s
`

func withInstalledSystem(t *testing.T, bugs string) {
	inRepository(t)
	write(t, home+"/install/shell.sh", installer)
	write(t, home+"/lock/cluster.yaml", installedCluster)
	write(t, home+"/lock/bugs.yaml", "install: shell\nbugs:\n"+bugs)
	write(t, home+"/lock/known.yaml", "- {name: old, link: u, message: File exists}\n- {name: untidy, link: u, message: File exists}\n")
}

func TestReleasesAndSettingsOfAnInstalledSystem(t *testing.T) {
	withInstalledSystem(t, `- {id: old, url: u, promise: p, bad: 1, fixed: 2, note: The report is wrong.}
- {id: untidy, url: u, promise: p, kind: setting, bad: 1 tidy=no, fixed: 1 tidy=yes}`)
	expect(t, command(t, "lock --budget 1m --shrink 5"), "lock/old: counts", "lock/untidy: counts")
	_, page, _ := otherLanguages.pages()
	expect(t, page, "2 of 2 bugs are found.* slowest find took", "account for 1 of", `untidy.*\(a setting\).* 1 tidy=yes: not in`, "The report is wrong")
	_, page, _ = goPrograms.pages()
	expect(t, page, "0 of 4 bugs")
	installs, _ := os.ReadFile(home + "/install/installs") // an error shows below
	expect(t, string(installs), "^1\n2\n$")

	expect(t, command(t, "replay lock"), `(?s)old.json: .*untidy.json: [^\n]*\n$`)
	write(t, home+"/install/shell.sh", strings.Replace(installer, "!= 0", "= 0", 1))
	expect(t, command(t, "replay lock/old"), `^\[lock/old\]: skipped: 1: it cannot be installed: .*no release 0\n$`)
	expect(t, command(t, "lock/old"), "error: .*cannot be installed")
}

func TestMistakesInAnInstalledSystem(t *testing.T) {
	for sides, message := range map[string]string{
		"bad: 1 neat=no":     "no list of values for the setting neat",
		"bad: tidy=no":       "must be a release and any settings",
		"bad: 1, kind: typo": "kind must be defect or setting",
		"bad: 0":             "there is no release 0",
	} {
		withInstalledSystem(t, "- {id: old, url: u, promise: p, "+sides+"}")
		expect(t, command(t, "copy lock"), "error: .*"+message)
	}
	withInstalledSystem(t, "- {id: old, url: u, promise: p, bad: 1}")
	write(t, home+"/lock/cluster.yaml", "servers: {db: {run: sleep 9}}")
	expect(t, command(t, "copy lock"), "error: .*must mount the release")
}

func TestAModuleWithAnInstalledServer(t *testing.T) {
	withInstalledSystem(t, "")
	const system = "module: example.com/db\ninstall: shell\none-fault: true\nbugs: [{id: old, url: u, promise: p, bad: v1.0.0}]\n"
	write(t, home+"/lock/cluster.yaml", strings.Replace(installedCluster, "run: sleep 5", "build: example.com/db/cmd@v1.2.0", 1))
	write(t, home+"/lock/bugs.yaml", system)
	expect(t, command(t, "copy lock"), "error: .*or both and server")

	write(t, home+"/lock/bugs.yaml", system+"server: 2")
	text, _ := os.ReadFile(strings.TrimSpace(command(t, "copy lock"))) // an error shows below
	expect(t, string(text), "installed/shell-2", "cmd@v1.0.0")
	_, page, _ := oneFault.pages()
	expect(t, page, "0 of 1 bugs")
}
