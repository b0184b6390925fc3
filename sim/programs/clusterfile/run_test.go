package clusterfile

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/programs/binaries"
	"github.com/lockstep-log/lockstep/sim/programs/image"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

const withCommands = `servers:
  db:
    prepare: initdb -D /data && echo ${name} > /data/name
    run: postgres -D '/my data' -c "name=${name}"
    ready: [pg_isready, -h, "${name}"]
    user: postgres
    faults: none
  shop:
    mount: {/app/: ./counter}
    faults: [pause]
    versions:
      old: {run: PORT=80 shop}
      new: {run: [shop, "$x; y"]}
  cache:
    run: redis-server
faults: [crash]
`

func TestTheKeysForAnyProgram(t *testing.T) {
	const want = `db "postgres" [["postgres" "-D" "/my data" "-c" "name=db"]] ["/bin/sh" "-c" "initdb -D /data && echo db > /data/name"] ["pg_isready" "-h" "db"] [] []
shop "" [["/bin/sh" "-c" "PORT=80 shop"] ["shop" "$x; y"]] [] [] [/app] [pause]
cache "" [["redis-server"]] [] [] [] [crash]
`
	for _, text := range []string{withCommands, "\ufeff" + strings.ReplaceAll(withCommands, "\n", "\r\n")} {
		f, err := parse(sample, []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		err = f.apply(&f.Trial, nil)
		servers := f.Trial.Cluster.Servers
		var got strings.Builder
		for _, m := range servers {
			var commands [][]string
			for _, v := range m.Versions {
				commands = append(commands, v.Args)
			}
			var mounts []string
			for _, mount := range m.Mounts {
				mounts = append(mounts, mount.At)
			}
			fmt.Fprintf(&got, "%s %q %q %q %q %s %s\n", m.Name, m.User, commands, m.Prepare, m.Ready, mounts, m.Faults)
		}
		if err != nil || got.String() != want || !slices.Equal(f.Trial.Faults, []string{schedule.Crash, schedule.Pause}) {
			t.Errorf("got\n%s%v, %v", &got, f.Trial.Faults, err)
		}
	}
}

func TestMistakesInTheKeysForAnyProgram(t *testing.T) {
	const server = "servers:\n  db:\n    run: db\n"
	for text, want := range map[string]string{
		server + "    build: ./counter":                      "4: build belongs to a Go program",
		server + "    args: -v":                              "4: args belongs to a Go program",
		server + "    workdir: app":                          "4: workdir needs an absolute path",
		server + "    once: yes":                             `4: once cannot be "yes"`,
		server + "    once: true\n    ready: x":              "5: a server with once is ready when it exits",
		server + "    aliases: [a, 'db:80']":                 `4: "db:80" cannot be an alias`,
		server + "    ready: ' '":                            "4: ready is empty",
		server + "    ready: {echo a: b}":                    "4: ready needs a command line",
		server + "    ready: {interval: 1s}":                 "4: ready has no command",
		server + "    ready: {run: x, timeout: 5}":           "4: timeout:",
		server + "    ready: {run: x, retries: -1}":          "4: retries:",
		server + "    ready: {run: x, start_interval: 1s}":   "4: start_interval only applies",
		server + "    ports: ['80:8080']":                    `4: "80:8080" is no TCP port`,
		server + "    ports: 5,432":                          `4: "5,432" may be one port or two`,
		server + "date: today":                               `4: date: "today" is no fixed date`,
		server + "date: 01/02/2030":                          `4: date: "01/02/2030" is no fixed date`,
		server + "date: 9999-01-01":                          `4: date: "9999-01-01" is not within`,
		server + "    prepare: {echo a: b}":                  "4: prepare needs a command line",
		server + "    user: 1000:1000":                       `4: "1000:1000" cannot be the name of a user`,
		server + "    mount: {./counter: /app}":              "4: a mount has the absolute path on the machine",
		server + "    mount: {/app: ./missing}":              "4: there is no file or folder",
		server + "    mount: {/app: './${name}'}":            "4: a mount cannot have variables",
		server + "    faults: [crush]":                       `4: there is no kind of fault "crush"`,
		server + "clients:\n  c: {run: c, ready: c}":         "5: only servers can have ready",
		least + "    user: postgres":                         "4: user only concerns run, prepare and ready",
		"servers:\n  db:\n    run: db 'a":                    "3: args: a ' is not closed",
		"servers:\n  db: {run: '${a}'}\nsettings: {a: ['']}": "2: the command is empty",
	} {
		if _, err := parse(sample, []byte(text)); err == nil || !strings.HasPrefix(err.Error(), sample+":"+want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}

// TestDamagedCommands changes the file at random. It must then be refused, or give commands and valid schedules.
func TestDamagedCommands(t *testing.T) {
	pieces := strings.Split("\n|  |: |[|]|{|}|${|$|'|\"|#|~|\x00|\\|&|=", "|")
	accepted := 0
	for seed := range uint64(1000) {
		draw := rand.New(rand.NewPCG(seed, 0))
		at := draw.IntN(len(withCommands))
		damaged := withCommands[:at] + pieces[draw.IntN(len(pieces))] + withCommands[min(at+draw.IntN(8), len(withCommands)):]
		f, err := parse(sample, []byte(damaged))
		if err != nil {
			continue
		}
		accepted++
		err = f.apply(&f.Trial, nil)
		if s := f.Trial.Schedule(seed); err != nil || s.Validate() != nil {
			t.Errorf("seed %d: %v, %v", seed, err, s.Validate())
		}
		for _, m := range f.Trial.Cluster.Servers {
			if len(m.Versions[0].Args) == 0 {
				t.Errorf("seed %d: %s has no command", seed, m.Name)
			}
		}
	}
	if accepted < 50 || accepted > 950 {
		t.Errorf("%d files were accepted, so the test shows little", accepted)
	}
}

func TestOnlyServersWithRunLoseChildren(t *testing.T) {
	for servers, want := range map[string]string{
		"{db: {run: /usr/bin/db}}":         "drawn",
		"{db: {build: ./counter}}":         "not drawn",
		"{db: {run: db, faults: [crash]}}": "not drawn",

		"{a: {run: a, faults: kill-child}, b: {build: ./counter}}": "drawn",
		"{a: {run: a}, b: {build: ./counter, faults: kill-child}}": noChildren,
		"{a: {build: ./counter}}\nfaults: [crash, kill-child]":     noChildren,
	} {
		f, err := parse(sample, []byte("servers: "+servers))
		got := fmt.Sprint(err)
		if err == nil && slices.Contains(f.Trial.Faults, schedule.KillChild) {
			got = "drawn"
		} else if err == nil {
			got = "not drawn"
		}
		if got != want && !strings.HasSuffix(got, ": "+want) {
			t.Errorf("%s: %s", servers, got)
		}
	}
}

func TestAnEntryPointOfOneEmptyWordIsNone(t *testing.T) {
	config := image.Config{Entrypoint: []string{""}, Cmd: []string{"serve"}}
	use := imageUse{Container: &binaries.Container{Image: &image.Image{Config: config}}}
	if got := use.command(nil); !slices.Equal(got, config.Cmd) {
		t.Errorf("the command is %q", got)
	}
}
