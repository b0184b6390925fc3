package clusterfile

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// describe returns all that a file says, without the paths of this machine.
func describe(f *file) string {
	var b strings.Builder
	for _, m := range append(f.Trial.Cluster.Servers, f.Trial.Cluster.Clients...) {
		fmt.Fprintln(&b, m.Name)
		for _, p := range m.Versions {
			built := f.builds[p.Binary]
			fmt.Fprintf(&b, " %q: %s %s@%s %q %q\n  %q %q\n", p.Version, filepath.Base(built.dir), built.pkg, built.version, built.tags, built.ldflags, p.Args, p.Env)
		}
		for _, file := range m.Files {
			fmt.Fprintf(&b, " %s %v %q\n", file.Path, file.Perm, file.Data)
		}
	}
	fmt.Fprintln(&b, f.Trial.Faults, f.Trial.Duration, f.Trial.Settle)
	return b.String()
}

const sample = "testdata/all.yaml"

func sampleText(t *testing.T) string {
	t.Helper()
	b, err := os.ReadFile(sample)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestEveryKeyHoweverTheFileIsSaved(t *testing.T) {
	db := `db-#
 "1.10": . example.com/db/cmd/db@v1.10.0 [] "-X main.version=1"
  ["db" "--name" "db-#" "--title" "two words" "" "--peers" "db-1=10.0.0.1:80,db-2=10.0.0.2:80"] ["MODE=010" "SELF=db-#"]
 "new": counter .@ ["fast" "pure"] "-X main.version=1"
  ["db" "--new" "a #"] ["MODE=010" "SELF=db-#"]
 /etc/db-#.txt -rw------- "I am #\n"
 /etc/db.conf -rw------- "peers = 10.0.0.1,10.0.0.2\nprice = ${5}\n"
 /etc/certs drwx------ ""
 /etc/certs/key.pem -rw------- "key\n"
 /var/lib/db drwx------ ""
`
	want := strings.ReplaceAll(db, "#", "1") + strings.ReplaceAll(db, "#", "2") + `other
 "": testdata example.com/other@ [] "-X main.version=1"
  ["other"] ["A=b=c"]
load
 "": counter .@ [] ""
  ["load" "10.0.0.3" "10.0.1.1"] []
[crash upgrade] 1.5s 1m0s
`
	text, wide := sampleText(t), []byte{0xff, 0xfe}
	for _, c := range utf16.Encode([]rune(text)) {
		wide = append(wide, byte(c), byte(c>>8))
	}
	for name, saved := range map[string]string{
		"plain":   text,
		"Windows": "\ufeff" + strings.NewReplacer("\n", "\r\n", "./counter", `.\counter`).Replace(text),
		"UTF-16":  string(wide),
		"markers": "---\n" + text + "---\n",
		"quoted":  strings.NewReplacer("count: 2", `count: "2"`, "[upgrade, crash]", "crash, upgrade", "1m", "60s").Replace(text),
		"shell":   strings.Replace(text, "''\n", "'' \\\n", 1),
	} {
		if f, err := parse(sample, []byte(saved)); err != nil {
			t.Errorf("%s: %v", name, err)
		} else if got := describe(f); got != want {
			t.Errorf("%s: got\n%s\nwant\n%s", name, got, want)
		}
	}
}

// least has three lines.
const least = "servers:\n  db:\n    build: ./counter\n"

func TestAWorkloadGetsItsKeysAsFlags(t *testing.T) {
	for _, keys := range []string{
		`workload: postgres, servers: "${each db ${name}:1}", promises: "${level}"`,
		`workload: PostgreSQL, servers: ["db-1:1", " db-2:1"], promises: ["${level}"]`,
		`workload: postgres, servers: "db-1:1, db-2:1,\n", promises: " ${level} "`,
	} {
		f, err := parse(sample, []byte(least+"    count: 2\nsettings: {level: [read committed]}\nclients:\n  c: {args: -user me, "+keys+"}"))
		if err != nil {
			t.Fatal(err)
		}
		p := f.Trial.Cluster.Clients[0].Versions[0]
		want := []string{"c", "-servers=db-1:1,db-2:1", "-promises=read committed", "-user", "me"}
		if !slices.Equal(p.Args, want) || f.builds[p.Binary].workload != "postgres" {
			t.Errorf("%s: got %q of %+v", keys, p.Args, f.builds[p.Binary])
		}
	}
}

func TestSettingsReachEveryPlace(t *testing.T) {
	f, err := parse(sample, []byte(least+`    count: ${n}
    args: ${flag} ${each db ${name}:${port}}
    env: {PORT: "${port}"}
    files: {"/${port}": "n=${n}"}
faults: swap-disks
settings: {n: [1, 2], port: [80, 010], flag: ["", "--me '${name} ${index}'"]}`))
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprintf("%q", f.Trial.Cluster.Servers[0].Versions[0].Args); got != `["db" "db-1:80"]` {
		t.Errorf("the first values give %s", got)
	}
	second := f.Trial
	err = f.apply(&second, map[string]string{"n": "2", "port": "010", "flag": f.Trial.Settings[2].Values[1]})
	servers := second.Cluster.Servers
	if err != nil || len(servers) != 2 {
		t.Fatal(servers, err)
	}
	p, file := servers[1].Versions[0], servers[1].Files[0]
	if got := fmt.Sprintf("%q %s %s %s", p.Args, p.Env, file.Path, file.Data); got != `["db" "--me" "db-2 2" "db-1:010,db-2:010"] [PORT=010] /010 n=2` {
		t.Errorf("the second values give %s", got)
	}
	seen, r := map[string]bool{}, f.Trial.Registry()
	for seed := range uint64(100) {
		s := r.Scenarios[0].Schedule(seed)
		seen[fmt.Sprint(s.Settings)] = true
		if err := s.Validate(); err != nil || fmt.Sprint(s.Nodes) != s.Settings["n"] {
			t.Fatalf("%v\n%s", err, s.JSON())
		}
		before := string(s.JSON())
		first := sweep.Edited(s, r.Edits.Settings[0])
		if err := first.Validate(); err != nil || first.Nodes != 1 || !maps.Equal(first.Settings, f.Trial.FirstSettings()) || string(s.JSON()) != before {
			t.Fatalf("%v\n%s", err, first.JSON())
		}
	}
	if len(seen) != 8 {
		t.Errorf("100 seeds have drawn %v", seen)
	}
}

func TestSettingsChooseTheDurationAndTheDamage(t *testing.T) {
	f, err := parse(sample, []byte(least+`    count: 3
faults: [crash, rot]
duration: ${time}
damage: ${disks}
settings: {time: [2s, 1m], disks: [none, minority]}`))
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for seed := range uint64(100) {
		s := f.Trial.Registry().Scenarios[0].Schedule(seed)
		seen[fmt.Sprint(s.Settings["time"], " lasts ", s.DurationNs/1e9)] = true
		for _, fault := range s.Faults {
			seen[s.Settings["disks"]+" has "+fault.Kind] = true
		}
	}
	want := "1m lasts 60, 2s lasts 2, minority has crash, minority has rot, none has crash"
	if got := strings.Join(slices.Sorted(maps.Keys(seen)), ", "); got != want {
		t.Errorf("100 seeds have drawn: %s", got)
	}
}

func TestKindsOfFaults(t *testing.T) {
	for line, want := range map[string]string{
		"": `^crash .*slow-places .*drift$`, "faults:": `^crash .*drift$`, "faults: none": `^$`, "faults: []": `^$`,
		"faults: [rot, usual]": `^crash .* rot drift$`, "faults: wall-jump": `^wall-jump$`,
	} {
		f, err := parse(sample, []byte(least+line))
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(f.Trial.Faults, " "); !regexp.MustCompile(want).MatchString(got) || strings.Contains(got, "upgrade") {
			t.Errorf("%q gives %q", line, got)
		}
	}
}

func TestMistakesGetTheLineAndARemedy(t *testing.T) {
	build := func(name string) string { return "servers:\n  db:\n    build: " + name }
	for text, want := range map[string]string{
		"":                             "1: the file is empty",
		"clients: {}":                  "1: the file has no servers",
		"servers: [db]":                "1: servers needs keys with values, such as",
		"servers:\n  build: ./counter": "2: build stands where the name of a group belongs",
		"servers:\n  db: {count: 2}":   "2: db has no build",
		"servers:\n  d b: {}":          `2: "d b" cannot be the name of a machine`,
		"servers: &s\n  <<: *s":        "1: << includes too much",
		"```yaml\n" + least:            "1: this is not valid YAML",

		build("./missing"):            "3: there is no folder",
		build("counter"):              "3: a folder begins with ./, so write build: ./counter",
		build("-toolexec=x"):          `3: "-toolexec=x" is no Go package`,
		build("example.com/a@latest"): `3: "latest" is no fixed version`,

		least + "\tcount: 2":                                            "4: YAML does not allow a tab",
		least + "    count=2\n    args: a":                              "4: write a colon and a space after the key: count: 2",
		least + "    cuont: 2":                                          `4: db has no key "cuont"`,
		least + "    build: ./counter":                                  `4: "build" stands twice`,
		least + "    count: 1.5":                                        "4: count: ",
		least + "    count: 65":                                         "4: db has 65 machines",
		least + "    count: 2\n  DB-2: {build: .}":                      "5: the name DB-2 is taken by the group db",
		least + "    args: [--name, ${name}]":                           `4: inside [ ] and { }, a value with a variable needs quotes: "${name}"`,
		least + "    env: {A: ${name}}":                                 `4: inside [ ] and { }, a value with a variable needs quotes: "${name}"`,
		least + "    args: ${nme}":                                      `4: there is no variable "${nme}"`,
		least + "    args: ${name":                                      "4: a ${ has no }",
		least + "    args: ${each dbs ${name}}":                         "4: ${each} needs the name of a group",
		least + "    args: ${each db ${each db a}}":                     "4: ${each} stands inside another one",
		least + "    args: a 'b":                                        "4: args: a ' is not closed",
		least + "    args: a “b c”":                                     "4: args: “ is a typographic quote",
		least + "    args:\n      - a: b":                               "5: an argument must be a single value",
		least + "    env: [HOME]":                                       "4: HOME has no value",
		least + "    files: {etc/a: b}":                                 `4: "etc/a" is no absolute path`,
		least + "    files: {/a: {copy: missing}}":                      "4: there is no file",
		least + "    files: {/a: {}}":                                   "4: a file needs a text, or one of copy and template",
		least + "    files: {/a: b, /a/b: c}":                           "4: /a is there twice",
		least + "    files:\n      /a: |\n        b\n        ${c}":      `7: there is no variable "${c}"`,
		least + "clients:\n  c: {versions: {a: .}}":                     "5: a client never restarts",
		least + "faults:\n- crash\n- old-copy":                          `6: there is no kind of fault "old-copy"`,
		least + "faults: [none, crash]":                                 "4: faults has none beside other kinds",
		least + "faults: upgrade":                                       "4: there is nothing to upgrade to",
		least + "faults: swap-disks":                                    "4: swap-disks needs at least two servers",
		least + "duration: 15":                                          "4: duration: ",
		least + "warmup: 25h":                                           "4: warmup is 25h0m0s",
		least + "damage: some":                                          `4: damage cannot be "some"`,
		least + "rollback: never":                                       `4: rollback cannot be "never"`,
		least + "sectors: 512":                                          `4: sectors cannot be "512"`,
		least + "settle: 0":                                             "4: settle is 0s",
		least + "    ldflags: -X main.me=${name}":                       "4: ldflags cannot have variables",
		least + "    tags: ['${t}']\nsettings: {t: [a]}":                "4: tags cannot have variables",
		least + "    env: [A=1, A=2]":                                   `4: "A" stands twice in env`,
		least + "    files: {/a: {copy: ''}}":                           "4: a file needs a text, or one of copy and template",
		least + "warmup: 24h":                                           "4: warmup and duration together are more than 24h",
		least + "settings: {a: [~, 1]}":                                 "4: ~ means no value in YAML",
		least + "settings: {a: [100,000, 5]}":                           "4: a comma separates values",
		least + "settings: [a]":                                         "4: settings needs keys with values",
		least + "settings: {a: 1}":                                      "4: a setting needs a list of values",
		least + "settings: {a: []}":                                     "4: a setting needs a list of values",
		least + "settings: {a: [[1]]}":                                  "4: a value of a must be a single value",
		least + "settings: {ip: [1]}":                                   "4: ${ip} has a meaning already",
		least + "settings: {a b: [1]}":                                  `4: "a b" cannot be the name of a setting`,
		least + "settings: {a: [1]}":                                    "4: nothing uses this setting",
		least + "    count: ${index}":                                   `4: there is no setting "index"`,
		least + "    args: ${b}\nsettings: {a: [1]}":                    `4: there is no variable "${b}"; write ${a}, ${name}`,
		least + "    args: [${a-b}]\nsettings: {a-b: [1]}":              `4: inside [ ] and { }, a value with a variable needs quotes: "${a-b}"`,
		least + "    args: ${a}\nsettings: {a: [1, '${a}']}":            `4: in the setting a: there is no variable "${a}"`,
		least + "    count: ${a}\nsettings: {a: [1, 0]}":                `4: db has 0 machines; a group needs at least 1, and all servers together can have 64 (when a is "0")`,
		least + "    workload: redis":                                   "4: a workload is a client",
		least + "    promises: durable":                                 "4: promises only concerns a client with a workload",
		least + "clients:\n  c: {workload: oracle, servers: db}":        `5: there is no workload "oracle"; there are `,
		least + "clients:\n  c: {workload: redis}":                      "5: a workload needs the addresses of its servers",
		least + "clients:\n  c: {workload: redis, servers: []}":         "5: servers is empty",
		least + "clients:\n  c: {workload: redis, servers: db, run: a}": "5: a workload is a whole program, so it cannot have run",
		least + "---\n" + least:                                         "4: a second document",
	} {
		if _, err := parse(sample, []byte(text)); err == nil || !strings.HasPrefix(err.Error(), sample+":"+want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}

// TestDamagedFiles changes the sample at random. It must then be refused in one line that says where, or give valid
// schedules.
func TestDamagedFiles(t *testing.T) {
	shorttest.Skip(t)
	text, where := sampleText(t), regexp.MustCompile(`^`+sample+`:(\d+:| line \d+| not UTF-8)[^\n]+$`)
	pieces := strings.Split("\n|  |\t|: |- |[|]|{|}|${|$|'|\"|*db|&db |<<: |#|~|\x00|\xff|é|0|-1|? |!!int |---\n", "|")
	accepted := 0
	for seed := range uint64(3000) {
		draw, damaged := rand.New(rand.NewPCG(seed, 0)), text
		for range 1 + draw.IntN(3) {
			at := draw.IntN(len(damaged))
			damaged = damaged[:at] + pieces[draw.IntN(len(pieces))] + damaged[min(at+draw.IntN(1<<draw.IntN(6)), len(damaged)):]
		}
		f, err := parse(sample, []byte(damaged))
		if err != nil {
			if !where.MatchString(err.Error()) {
				t.Errorf("seed %d: %q", seed, err)
			}
			continue
		}
		accepted++
		if s := f.Trial.Schedule(seed); s.Validate() != nil {
			t.Errorf("seed %d: %v", seed, s.Validate())
		}
	}
	if accepted < 100 || accepted > 2900 {
		t.Errorf("%d files were accepted, so the test shows little", accepted)
	}
}
