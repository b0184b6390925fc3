package compose

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"
)

var dateLine = regexp.MustCompile(`(?m)^date: (.*)\n`)

// converted returns the cluster file for some services, and what the command has printed.
func converted(t *testing.T, services string) (file, out string) {
	t.Helper()
	t.Chdir(t.TempDir())
	write(t, "compose.yaml", "name: shop\nservices: {"+services+"}\n")
	out, err := simInit(t)
	if err != nil {
		t.Fatal(err)
	}
	return read(t, "cluster.yaml"), out
}

func TestTheKeysOfAService(t *testing.T) {
	const db, check = ", db: {image: db}", "s: {image: i, healthcheck: {test: [CMD, up]"
	keysOfS := regexp.MustCompile(`(?m)^  s:\n(    .*\n)+`)
	for _, c := range []struct{ services, want string }{
		{"s: {image: app}, web: {build: ., image: app}", "image: ./web.tar"},
		{"s: {image: 'docker.io/library/app:latest'}, web: {build: ., image: app}", "image: ./web.tar"},
		{"s: {image: shop-web}, web: {build: .}", "image: ./web.tar"},
		{"s: {image: app}, web: {build: {context: ., tags: [app]}, profiles: [build]}", "image: ./web.tar"},
		{"s: {image: app, build: .}, a: {build: ., image: app}", "image: ./a.tar"},
		{"s: {image: 'app:1'}, web: {build: ., image: app}", "image: app:1"},

		{"s: {image: i, restart: 'no', depends_on: [db]}" + db, "once: true"},
		{"s: {image: i, command: fill, deploy: {restart_policy: {condition: none}}}" + db, "once: true"},
		{"s: {image: i, restart: 'no', depends_on: [db], ports: ['80:8080']}" + db, "ports: [8080]"},
		{"s: {image: i, restart: 'no', command: serve}, web: {image: w, environment: {DB: 's:1'}}", "ports: auto"},
		{"s: {image: i, restart: 'no', command: serve}, web: {image: w, depends_on: [s]}", "ports: auto"},
		{"s: {image: i, restart: 'on-failure:3', depends_on: [db]}" + db, "# It is taken for a server"},

		{"s: {image: i, ports: ['53:53/udp', '1:7000'], expose: ['7000-7001/tcp', 9]}", "ports: [9, 7000, 7001]"},
		{check + "}}", "ready: {run: [up], interval: 30s, timeout: 30s}"},
		{
			check + ", interval: 10s, timeout: 2s, retries: 9, start_period: 1m}}",
			"ready: {run: [up], interval: 10s, timeout: 2s, retries: 9, start_period: 1m0s, start_interval: 5s}",
		},
	} {
		if file, _ := converted(t, c.services); !strings.Contains(keysOfS.FindString(file), "\n    "+c.want) {
			t.Errorf("%s: %q is missing in\n%s", c.services, c.want, file)
		}
	}
}

func TestAJobStartsAfterTheServersThatDoNotNeedIt(t *testing.T) {
	file, _ := converted(t, "a: {image: a, command: fill, restart: 'no'}, db: {image: db}, web: {image: web, depends_on: [db]}")
	if strings.Index(file, "\n  a:") < strings.Index(file, "\n  web:") {
		t.Error(file)
	}
}

func TestASharedFolderIsNamedOnce(t *testing.T) {
	for services, want := range map[string]int{
		"a: {image: i, volumes: ['./up:/a']}, b: {image: i, volumes: ['./up/:/b:ro']}":   1,
		"a: {image: i, volumes: ['.:/a']}, b: {image: i, volumes: ['./up:/b']}":          1,
		"a: {image: i, volumes: ['./up:/a'], scale: 2}":                                  1,
		"a: {image: i, volumes: ['./up:/a:ro']}, b: {image: i, volumes: ['./up:/b:ro']}": 0,
		"a: {image: i, volumes: ['./up:/a']}, b: {image: i, volumes: ['./upper:/a']}":    0,
	} {
		if _, out := converted(t, services); strings.Count(out, "./up is not shared") != want {
			t.Errorf("%s:\n%s", services, out)
		}
	}
}

func TestNotesAreSaidOnceWithTheImportantFirst(t *testing.T) {
	var services strings.Builder
	for i := range 50 {
		fmt.Fprintf(&services, "s%d: {image: app, labels: [a], cap_add: [ALL], environment: [NO_SUCH_%[1]d]}, ", i)
	}
	_, out := converted(t, services.String()+"z: {image: app, build: .}")
	want := `^sim: s0, s1, s10 and 48 more: .*docker save.*\n.*no client.*\n` +
		`.*NO_SUCH_49.*\n.*cap_add.*\n.*labels.*\ncluster.yaml`
	if !regexp.MustCompile(want).MatchString(out) {
		t.Error(out)
	}
}

func TestASharedAliasIsNoted(t *testing.T) {
	_, out := converted(t, "a: {image: i, networks: {default: {aliases: [db]}}}, b: {image: i, networks: {default: {aliases: [db]}}}")
	if !strings.Contains(out, "a, b: The name db leads only to the first") {
		t.Error(out)
	}
}

func TestTheAliasOfReplicasIsNoted(t *testing.T) {
	_, out := converted(t, "a: {image: i, scale: 2, networks: {default: {aliases: [pool]}}}")
	if !strings.Contains(out, "a: The alias pool leads only to the first replica") {
		t.Error(out)
	}
}

func TestTheDateSuitsANewCertificate(t *testing.T) {
	made := time.Now()
	file, _ := converted(t, "db: {image: db}")
	date, err := time.Parse(time.RFC3339, dateLine.FindStringSubmatch(file)[1])
	if err != nil || date.Before(made.Add(10*time.Minute)) || date.After(made.Add(12*time.Hour)) {
		t.Error(date, err)
	}
}

func TestLimitsAndMistakesNameTheFile(t *testing.T) {
	t.Chdir(t.TempDir())
	for services, want := range map[string]string{
		"a: {image: i, scale: 40}, b: {image: i, scale: 25}, c: {image: i}": "65 servers, and a cluster can have 64",
		"a: {image: i, deploy: {replicas: 1000000000}}, c: {image: i}":      "a has 1000000000 replicas",
		"a: {image: i}, c: {image: i, scale: 255}":                          "0 to 254",
		"a: {image: i, depends_on: [b]}":                                    "undefined service",
		"a: {image: i, ports: [x]}":                                         "x",
		"a: [":                                                              "yaml",
	} {
		write(t, "mine.yml", "services: {"+services+"}\n")
		if _, err := simInit(t, "mine.yml", "--client", "c"); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "mine.yml") {
			t.Errorf("%s: %v", services, err)
		}
	}
}
