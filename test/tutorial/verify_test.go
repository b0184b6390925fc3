package tutorial_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// service has a bug, changes that leave it there, and a fix.
type service struct {
	name    string
	source  string // a tutorial, or the folder of an example
	file    string // that has the bug
	setup   change
	changes []change
	fix     change
}

// change has pairs of an old and a new text, which are replaced in the service's file and in its cluster file.
type change struct {
	name  string
	pairs []string
}

func replace(name string, pairs ...string) change { return change{name: name, pairs: pairs} }

func insert(name, text, before string) change { return replace(name, before, text+before) }

const (
	renameNote = `return dir.Rename("tmp", name)`
	syncNotes  = `d, err := dir.Open("."); if err != nil { return err }; defer d.Close(); if err := d.Sync(); err != nil { return err }; `
	addDeposit = `sql.execute("insert into deposits`
	addCharge  = `sql("insert into charges values (%s)", order)`
	markPaid   = `paid.set(order, "yes")`
)

var services = []service{
	{
		name: "notes", source: "tutorial.md", file: "server/main.go",
		changes: []change{
			insert("log line", "log.Println(name)\n", "saving.Lock()"),
			insert("query at the start", "save(dir, `started`, nil)\n", `http.HandleFunc("POST`),
			insert("query for each request", "dir.WriteFile(`last`, text, 0o600)\n", "saving.Lock()"),
			replace("delay", `"sync"`, `"sync"; "time"`, "saving.Lock()", "time.Sleep(35 * time.Millisecond); saving.Lock()"),
			replace("renamed function", "save(", "store("),
			insert("wrong fix", syncNotes, renameNote),
			replace("renamed files", `"note-"`, `"text-"`, `"tmp"`, `"draft"`),
			replace("slow start", `"sync"`, `"sync"; "time"`, "func main() {", "func main() { time.Sleep(4 * time.Second)"),
		},
		fix: replace("fix", renameNote, `if err := dir.Rename("tmp", name); err != nil { return err }; `+syncNotes+"return nil"),
	},
	{
		name: "wallet", source: "tutorial-postgres.md", file: "app/wallet.py",
		setup: replace("faults", "faults: none", "faults: [crash, reset]"),
		changes: []change{
			insert("log line", "print(key, flush=True); ", addDeposit),
			replace("query at the start", "db.autocommit = True", `db.autocommit = True; db.cursor().execute("update wallet set coins = coins")`),
			insert("query for each request", `sql.execute("select count(*) from deposits"); `, addDeposit),
			insert("delay", "import time; time.sleep(0.035); ", addDeposit),
			replace("renamed function", "def deposit(", "def add_coin("),
			replace("wrong fix", "[sql.rowcount]", "[1]"),
		},
		fix: replace("fix", "with db.cursor()", "with db, db.cursor()"),
	},
	{
		name: "shop", source: "../../examples/shop", file: "app/shop.py",
		changes: []change{
			insert("log line", "print(order, flush=True); ", addCharge),
			insert("query at the start", "sql('select 1')\n", "@app.post"),
			insert("query for each request", "sql('select count(*) from charges'); ", addCharge),
			insert("delay", "import time; time.sleep(0.035); ", addCharge),
			replace("renamed function", "sql(", "query("),
			replace("wrong fix", addCharge, markPaid, markPaid, addCharge),
		},
		fix: replace("fix", "(order_id int)", "(order_id int primary key)", "values (%s)", "values (%s) on conflict do nothing"),
	},
	{
		name: "invoices", source: "../../examples/node", file: "invoices.mjs",
		changes: []change{
			insert("log line", "console.log(number); ", "await save("),
			insert("query at the start", "await save(await load()); ", "let last"),
			insert("query for each request", "await load(); ", "await save("),
			insert("delay", "await new Promise((done) => setTimeout(done, 35)); ", "await save("),
			replace("renamed function", "save(", "store("),
			insert("wrong fix", `const early = await open(folder, "r"); await early.sync(); await early.close(); `, "await rename("),
		},
		fix: replace("fix", "SYNC_FOLDER: false", "SYNC_FOLDER: true"),
	},
}

// TestSavedFailuresOutliveChanges keeps the first failure of each service. No change that leaves the bug may pass, at most
// two of all may prove nothing, and each fix must pass. With -v, it prints the processor time of each command.
func TestSavedFailuresOutliveChanges(t *testing.T) {
	if os.Getenv("LOCKSTEP_POSTGRES") == "" || os.Getenv("LOCKSTEP_LONG") == "" {
		t.Skip("it takes minutes, and needs the packages of examples/shop and examples/node; set LOCKSTEP_POSTGRES=1 and LOCKSTEP_LONG=1")
	}
	installed := newReader(t, "^$")
	installed.run(`go -C "$LOCKSTEP" install ./cmd/sim`, "")
	answers := map[string]int{}
	for _, s := range services {
		t.Run(s.name, func(t *testing.T) {
			r := &reader{t: t, dir: t.TempDir(), env: installed.env, stable: installed.stable}
			r.copyService(&s)
			r.sim("sweep cluster.yaml --seeds 1..100 --max-failures 1 --shrink 0%")
			t.Logf("%s", r.sim("keep cluster.yaml 1 --runs 20"))
			for _, c := range s.changes {
				answer := r.verifyWith(&s, c)
				answers[answer]++
				if answer == sweep.Passes {
					t.Errorf("%s: it passes, but the bug is still there", c.name)
				}
			}
			if answer := r.verifyWith(&s, s.fix); answer != sweep.Passes {
				t.Errorf("the answer for the fix is %q", answer)
			}
		})
	}
	t.Log(answers)
	if answers[sweep.Unproven] > 2 {
		t.Error("too many changes prove nothing")
	}
}

func (r *reader) copyService(s *service) {
	if !strings.HasSuffix(s.source, ".md") {
		if err := os.CopyFS(r.dir, os.DirFS(s.source)); err != nil {
			r.t.Fatal(err)
		}
		return
	}
	r.run("mkdir app server client", "")
	for _, block := range codeBlock.FindAllStringSubmatch(read(r.t, "../../docs/simulate/"+s.source), -1) {
		if block[1] != "console" && block[1] != "diff" {
			r.write(strings.Fields(block[2])[1], block[2])
		}
	}
	const kit = "github.com/lockstep-log/lockstep/simtest/expect"
	r.run(fmt.Sprintf(`go mod init example.com/notes && go mod edit -require %s@v0.0.0 -replace %[1]s="$LOCKSTEP/simtest/expect"`, kit), "")
	r.apply(s, s.setup)
}

// apply makes a change, and returns the files as they were.
func (r *reader) apply(s *service, c change) map[string]string {
	before := map[string]string{}
	for _, file := range []string{s.file, "cluster.yaml"} {
		before[file] = read(r.t, filepath.Join(r.dir, file))
		r.write(file, strings.NewReplacer(c.pairs...).Replace(before[file]))
	}
	for i := 0; i < len(c.pairs); i += 2 {
		if !strings.Contains(before[s.file]+before["cluster.yaml"], c.pairs[i]) {
			r.t.Fatalf("%s: the service has no %q", c.name, c.pairs[i])
		}
	}
	return before
}

func (r *reader) verifyWith(s *service, c change) (answer string) {
	before := r.apply(s, c)
	var report sweep.VerifyReport
	if err := json.Unmarshal(r.sim("verify cluster.yaml --json"), &report); err != nil {
		r.t.Fatal(err)
	}
	for file, text := range before {
		r.write(file, text)
	}
	v := report.Schedules[0]
	r.t.Logf("%s: %v", c.name, v)
	if v.Answer == sweep.StillFails && !v.Same {
		r.t.Errorf("%s has broken the service in another way", c.name)
	}
	return v.Answer
}

// sim runs a command that may find a failure, and returns its output.
func (r *reader) sim(args string) []byte {
	var errs strings.Builder
	c := exec.CommandContext(r.t.Context(), "sh", "-c", "sim "+args+" --workers 1")
	c.Dir = r.dir
	c.Env = r.env
	c.Stderr = &errs
	out, err := c.Output()
	if len(out) == 0 {
		r.t.Fatalf("sim %s: %v\n%s", args, err, &errs)
	}
	r.t.Logf("sim %s took %v of processor time", args, (c.ProcessState.UserTime() + c.ProcessState.SystemTime()).Round(time.Second))
	return out
}
