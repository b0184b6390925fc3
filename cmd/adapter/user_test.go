package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/live"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestUsersOfACluster checks the commands that add, change and remove users, and that all commands
// can log in as a user.
func TestUsersOfACluster(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	dir := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	c, err := live.New(dir, program(t), 1)
	if err != nil {
		t.Fatal(err)
	}
	address := c.Servers()[0]
	// Notepad on Windows saves a text in this form.
	password := file("password", "\ufeffroot's password\r\n")
	c[0].Config.Security = adapter.SecurityConfig{Authentication: "required", SuperUsers: []string{"root"}, FirstPassword: password}
	t.Cleanup(c.Kill)
	if err := c.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	as := func(user, password, stdin, line string) (code int, out string) {
		args := append(strings.Fields(line), "--server", address, "--user", user, "--password-file", password)
		code, out, errs := execute(stdin, args...)
		return code, out + errs
	}
	if !livetest.Eventually(func() bool { code, _ := as("root", password, "", "status"); return code == 0 }) {
		t.Fatal(as("root", password, "", "status"))
	}
	hers := file("hers", "pässwort")
	for _, step := range []struct {
		user, password, stdin, line string
		code                        int
		want                        string
	}{
		{"root", password, "pässwort\n", "user add ann", 0, "user ann was added"},
		{"root", password, "other", "user add ann", 2, "user ann exists"},
		{"root", password, "", "user add ben", 2, "there is no password"},
		{"root", password, "one\ntwo\n", "user add ben", 2, "must be a single line"},
		{"root", password, "", "user list", 0, "SCRAM-SHA-256 SCRAM-SHA-512"},
		{"ann", hers, "", "status", 0, "CLUSTER 7"},
		{"ann", hers, "", "user list", 2, "no access rule"},
		{"ann", hers, "", "topic create t", 2, "no access rule"},
		{"ann", password, "", "status", 2, "refused the login of user ann"},
		{"root", password, "", "user passwd ann --new-password-file " + password, 0, "new password"},
		{"ann", password, "", "status", 0, "CLUSTER 7"},
		{"ann", hers, "", "status", 2, "unknown user or wrong password"},
		{"root", password, "", "user remove ann", 0, "was removed"},
		{"root", password, "", "user remove ann", 2, "there is no user ann"},
		{"root", password, "pässwort", "user add User:bob", 0, "user bob was added"},
		{"bob", hers, "", "status", 0, "CLUSTER 7"},
		{"USER:bob", hers, "", "status", 0, "CLUSTER 7"},
		{"User:root", password, "other", "user add user:bob", 2, "user bob exists"},
		{"root", password, "other", "user passwd user:bob", 0, "user bob has"},
		{"root", password, "", "user remove User:bob", 0, "user bob was removed"},
		{"ann", password, "", "status", 2, "unknown user or wrong password"},
		{"root", filepath.Join(dir, "missing"), "", "status", 2, "missing"},
		{"root", password, "", "topic create t", 0, "topic t has"},
		{"root", password, "a line\n", "produce t", 0, "records acknowledged: 1"},
		{"root", password, "", "consume t --from-beginning --to-end", 0, "a line"},
	} {
		code, out := as(step.user, step.password, step.stdin, step.line)
		if code != step.code || !strings.Contains(out, step.want) {
			t.Errorf("%s as %s: exit code %d, want %d: %s", step.line, step.user, code, step.code, out)
		}
		if strings.Contains(out, "root's password") || strings.Contains(out, "pässwort") {
			t.Errorf("%s prints a password: %s", step.line, out)
		}
	}
	if code, _, errs := execute("", "status", "--server", address); code != 2 || !strings.Contains(errs, "--user") {
		t.Errorf("without a login: exit code %d: %s", code, errs)
	}
	if code, _, errs := execute("", "status", "--server", address, "--password-file", password); code != 2 || !strings.Contains(errs, "--user") {
		t.Errorf("a password without a user: exit code %d: %s", code, errs)
	}
}
