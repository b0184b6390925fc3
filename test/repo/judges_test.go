package repo_test

import (
	"fmt"
	"go/ast"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// judged are the packages whose values make up a run. Oracles may read them, but must not change them.
var judged = []string{
	"diskmodel", "engine/...", "netmodel", "sim", "sim/cluster/view", "sim/eventloop", "sim/schedule", "sim/world",
}

// onlyRead has the methods with pointer receivers in these packages that oracles may call. "*" stands for all methods of a
// type that was made for reading. Before you add one, check that it changes nothing that the run can notice.
var onlyRead = map[string]string{
	"world.State": "*", "world.MachineState": "*", "world.ProcessState": "*", "world.Clock": "*", "world.Link": "*",
	"view.Cluster": "*", "view.Host": "*", "view.Process": "*", "view.Node": "*", "view.Group": "*", "view.Replica": "*", "view.Damage": "*",
	"view.Entries": "Appended CaughtUpAt",
	"view.Member":  "HandsOverNow",
	"view.Places":  "Of", "sim.Rand": "Below Uint64", "wire.Viewer": "Decode", // an oracle has its own
	"record.Builder": "Add Build", // likewise

	"schedule.Schedule": "ForgetsProducers", "schedule.Engine": "ForgetsProducers", "schedule.WorkloadSpec": "Compacted",
	"env.Event": "CheckpointIndex MinISR Offsets Records", "record.Header": "Control NextOffset",
	"kafka.Response":     "RecordBytes",
	"metadata.State":     "Append ConfigsOf Deleted Evacuate Moving MovingCount Node Nodes Partition Partitions Quotas Rules Topic TopicByID Topics Verdict Version",
	"metadata.Partition": "Holders Moving", "metadata.Topic": "Group Partitions",
	"groups.State": "AllPending Group IDs Load Save Transactions", // an oracle loads only into a new state
	"groups.Group": "Find", "groups.Consumers": "Assignor Find", "transactions.State": "Find IDs Unfinished",
}

// copying lists the functions of oracles that make a deep copy of something, and change only this copy.
var copying = []string{"groupmodel.copyOf"}

// TestJudgesOnlyRead checks that the oracles and their models set no field of what they judge, and call no method
// that could.
func TestJudgesOnlyRead(t *testing.T) {
	shorttest.Skip(t)
	t.Chdir(repository)
	_, loaded := load(t, nil, "./checker/judge/...", "./checker/clientside", "./checker/models/...")
	if len(loaded) == 0 {
		t.Fatal("there are no oracles")
	}
	for _, p := range loaded {
		for _, fault := range writes(p) {
			t.Error(fault)
		}
	}
}

func TestWritingJudgesAreFound(t *testing.T) {
	shorttest.Skip(t)
	t.Chdir(repository)
	root, err := filepath.Abs(".")
	if err != nil {
		t.Fatal(err)
	}
	sample := `package planted
import ("slices"; "` + module + `/engine/wal"; "` + module + `/sim/cluster/view")
func f(c *view.Cluster, g *view.Group, l view.Log, own []int) {
	g.Deleted = true                     // want
	g.Members[0].Truth.End++             // want
	c.Groups[0] = nil                    // want
	*g = view.Group{}                    // want
	c.Schedule.HealNs *= 2               // want
	delete(c.Hosts[0].Damage.Groups, 1)  // want
	g.Leader.Truth.Persisted(1)          // want
	l.(*wal.Log).Close()                 // want
	slices.Reverse(g.Members)            // want
	_ = slices.DeleteFunc(c.Present(), (*view.Host).Awake) // want
	part := g.Part
	part.MinISR, own[0] = 1, g.Quorum()
	slices.Reverse(slices.Clone(g.Members))
}
`
	overlay := map[string][]byte{filepath.Join(root, "checker/judge/planted/sample.go"): []byte(sample)}
	_, loaded := load(t, overlay, "./checker/judge/planted")
	var want []string
	for i, line := range strings.Split(sample, "\n") {
		if strings.HasSuffix(line, "// want") {
			want = append(want, fmt.Sprintf("sample.go:%d:", i+1))
		}
	}
	if got := writes(loaded[0]); !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// inPlace lists the functions that change their first argument.
var inPlace = strings.Fields(`clear copy delete slices.Compact slices.CompactFunc slices.Delete slices.DeleteFunc slices.Insert
	slices.Replace slices.Reverse slices.Sort slices.SortFunc slices.SortStableFunc`)

// writes describes the places at which a package may change what it judges.
func writes(p *packages.Package) (faults []string) {
	info := p.TypesInfo
	report := func(at ast.Expr, what string) {
		pos := p.Fset.Position(at.Pos())
		faults = append(faults, fmt.Sprintf("%s:%d: an oracle %s %s", filepath.Base(pos.Filename), pos.Line, what, types.ExprString(at)))
	}
	sets := func(places ...ast.Expr) {
		for _, place := range places {
			if isJudged(info, place) {
				report(place, "sets")
			}
		}
	}
	for _, file := range p.Syntax {
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				return !slices.Contains(copying, p.Name+"."+n.Name.Name)
			case *ast.AssignStmt:
				sets(n.Lhs...)
			case *ast.IncDecStmt:
				sets(n.X)
			case *ast.CallExpr:
				if slices.Contains(inPlace, types.ExprString(n.Fun)) && comesFromJudged(info, n.Args[0]) {
					report(n.Args[0], "changes")
				}
			case *ast.SelectorExpr:
				if of := mayWrite(info.Selections[n]); of != "" {
					report(n, "uses a method of "+of+" that onlyRead does not list:")
				}
			}
			return true
		})
	}
	return faults
}

func ofJudged(o types.Object) bool {
	return o != nil && o.Pkg() != nil && slices.ContainsFunc(judged, func(pattern string) bool { return covers(module+"/"+pattern, o.Pkg().Path()) })
}

// isJudged reports whether a place is in a value of the run. A copy in a variable or a field of the oracle is not.
func isJudged(info *types.Info, place ast.Expr) bool {
	switch e := ast.Unparen(place).(type) {
	case *ast.SelectorExpr:
		s := info.Selections[e]
		if s == nil {
			return ofJudged(info.Uses[e.Sel]) // a variable of another package
		}
		return ofJudged(s.Obj()) && (s.Indirect() || isJudged(info, e.X))
	case *ast.IndexExpr:
		return comesFromJudged(info, e.X)
	case *ast.StarExpr:
		named, ok := types.Unalias(info.TypeOf(e)).(*types.Named)
		return ok && ofJudged(named.Obj())
	}
	return false
}

// comesFromJudged reports whether a slice or a map is a field of the run, or what one of its methods returns.
func comesFromJudged(info *types.Info, list ast.Expr) bool {
	switch e := ast.Unparen(list).(type) {
	case *ast.SelectorExpr:
		return ofJudged(info.Uses[e.Sel])
	case *ast.CallExpr:
		return comesFromJudged(info, e.Fun)
	case *ast.IndexExpr:
		return comesFromJudged(info, e.X)
	case *ast.SliceExpr:
		return comesFromJudged(info, e.X)
	}
	return false
}

// mayWrite returns the type of a method that may change the run, or "".
func mayWrite(s *types.Selection) (of string) {
	if s == nil || s.Kind() == types.FieldVal {
		return ""
	}
	method := s.Obj().(*types.Func)
	pointer, ok := method.Signature().Recv().Type().(*types.Pointer)
	if !ok || !ofJudged(method) {
		return ""
	}
	of = method.Pkg().Name() + "." + pointer.Elem().(*types.Named).Obj().Name()
	if onlyRead[of] == "*" || slices.Contains(strings.Fields(onlyRead[of]), method.Name()) {
		return ""
	}
	return of
}
