package clusterfile

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// withVariables changes to a folder that has files with variables.
func withVariables(t *testing.T) {
	t.Helper()
	t.Chdir(t.TempDir())
	t.Setenv("BOTH", "shell")
	for name, text := range map[string]string{
		".env":   "BOTH=file\nODD='${name} \"$'\nFLAGS=-a 'b c'\nEMPTY=\nKEY=open-sesame\nROLE=postgres\n",
		"db.env": "BOTH=group\nOWN=file\nURL=db://${KEY}@${OWN}\n",
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func TestProgramsGetTheRealVariables(t *testing.T) {
	withVariables(t)
	f, err := parse("cluster.yaml", []byte(`servers:
  db:
    run: [db, "${env BOTH}-${name}", "${env ODD}", "${env $}${env UNSET:-${BOTH}}", "$${env BOTH}",
      "${split $EMPTY $FLAGS}", "${each db ${env BOTH}}"]
    env: {OWN: env}
    env_file: [db.env, {path: absent.env, required: false}]
`))
	if err != nil {
		t.Fatal(err)
	}
	got := f.Trial.Cluster.Servers[0].Versions[0]
	want := []string{"db", "shell-db", `${name} "$`, "$shell", "${env BOTH}", "-a", "b c", "shell"}
	if !slices.Equal(got.Args, want) {
		t.Errorf("the arguments are %q", got.Args)
	}
	if !slices.Equal(got.Env, []string{"OWN=env", "BOTH=group", "URL=db://open-sesame@env"}) {
		t.Errorf("the environment is %q", got.Env)
	}
}

func TestWhatIsMissingIsNamed(t *testing.T) {
	withVariables(t)
	for text, want := range map[string]string{
		`servers: {db: {run: "db ${env ONE} ${env X:-$TWO} ${env KEY:-$THREE}"}}`: "not set: ONE, TWO;",
		`servers: {db: {run: "db ${env EMPTY:?fill it}"}}`:                        "EMPTY (fill it)",
		`servers: {db: {run: ["${split db $ONE}"]}}`:                              "not set: ONE;",
		`servers: {db: {run: db, env_file: absent.env}}`:                          "absent.env",
		`servers: {db: {run: "db ${env 1}"}}`:                                     "no valid variable",
		`servers: {db: {run: "db ${env KEY"}}`:                                    "has no }",
		`{settings: {key: ["${env KEY}"]}, servers: {db: {run: "db ${key}"}}}`:    "schedules would keep",
	} {
		if _, err := parse("cluster.yaml", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestFailuresHaveNoSecrets(t *testing.T) {
	withVariables(t)
	f, err := parse("cluster.yaml", []byte(`servers: {postgres: {run: "db ${env KEY} ${env ROLE}"}}`))
	if err != nil {
		t.Fatal(err)
	}
	r := &sweep.Registry{Guest: func(schedule.Schedule, runs.Options) (*runs.Result, error) {
		return &runs.Result{Violations: []checker.Violation{{Message: "postgres panics: open-sesame is wrong"}}}, nil
	}}
	f.hideSecrets(r)
	result, err := r.Guest(schedule.Schedule{}, runs.Options{})
	if err != nil || result.Violations[0].Message != "postgres panics: ${KEY} is wrong" {
		t.Error(result, err)
	}
}
