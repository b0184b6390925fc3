package judge

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// oracleSaved compares states field by field. The digests of replicas are computed from the encoding, so they agree even if
// that lacks a field. And a real restart seldom happens while a state has a rare form.
var oracleSaved = runs.Declare(runs.Managed, checker.Oracle{
	Name: "saved-state", About: "if the metadata, the consumer groups or the transactional ids were saved now, loading them would give the same state",
	Meaning: "A replica that started from a checkpoint or a snapshot of that moment would have had another state than the others, or none.",
})

// Saved is the state of the oracle saved-state.
type Saved struct {
	*Judge
	judged perGroup[uint64] // the index of the newest state that was judged
	buf    []byte
}

// judgeSaved is called regularly. It judges the state of a group's leader, if that is a new one.
func (c *Saved) judgeSaved(g *view.Group) {
	h := g.LeaderHost()
	if !g.IsMetadata && !g.Coordinates || h == nil || h.Process.Node == nil {
		return
	}
	node, index, judged := h.Process.Node, g.Leader.Current().Applied, c.judged.of(g)
	if index == *judged {
		return
	}
	*judged = index
	var problem string
	if s := node.Groups(g.ID); s != nil {
		problem = c.lostOfGroups(s)
	} else if s := node.Cluster(); s != nil && g.IsMetadata {
		problem = c.lostOfMetadata(s)
	} else {
		return
	}
	if problem != "" {
		problem = fmt.Sprintf("group %d: the state of node %d at index %d does not survive a checkpoint: %s", g.ID, h.ID, index, problem)
	}
	c.found.Rule(oracleSaved, problem)
}

func (c *Saved) lostOfMetadata(s *metadata.State) string {
	c.buf = s.Append(c.buf[:0])
	loaded, err := metadata.Decode(c.buf)
	if err != nil {
		return err.Error()
	}
	return changeOf("metadata", s, loaded)
}

func (c *Saved) lostOfGroups(s *groups.State) string {
	c.buf = s.Save(c.buf[:0])
	loaded := groups.NewState()
	if err := loaded.Load(c.buf); err != nil {
		return err.Error()
	}
	problem := changeOf("state", s, loaded)
	for _, id := range s.IDs() {
		problem = cmp.Or(problem, changeOf(id, s.Group(id), loaded.Group(id)))
	}
	for _, id := range s.Transactions().IDs() {
		problem = cmp.Or(problem, changeOf(id, s.Transactions().Find(id), loaded.Transactions().Find(id)))
	}
	return problem
}

// changeOf describes the first difference between a named value and its copy, or returns "".
func changeOf[T any](name string, was, is *T) string {
	if change := firstChange(reflect.ValueOf(was), reflect.ValueOf(is)); change != "" {
		return name + change
	}
	return ""
}

// firstChange returns the path to the first difference between two values of the same type, and what it is. An empty list
// equals a missing one. Of a map of pointers, it compares only the length.
func firstChange(was, is reflect.Value) string {
	switch kind := was.Kind(); {
	case kind == reflect.Struct:
		return firstChangedField(was, is)
	case kind == reflect.Pointer && was.IsNil() != is.IsNil():
		return " exists in only one of them"
	case kind == reflect.Pointer:
		if !was.IsNil() {
			return firstChange(was.Elem(), is.Elem())
		}
	case (kind == reflect.Slice || kind == reflect.Map) && was.Len() != is.Len():
		return fmt.Sprintf(" has %d elements instead of %d", is.Len(), was.Len())
	case kind == reflect.Slice || kind == reflect.Array:
		for i := range was.Len() {
			if change := firstChange(was.Index(i), is.Index(i)); change != "" {
				return fmt.Sprintf("[%d]%s", i, change)
			}
		}
	case kind == reflect.Map && was.Type().Elem().Kind() == reflect.Pointer:
	case kind == reflect.Map && fmt.Sprint(was) != fmt.Sprint(is), kind != reflect.Map && !was.Equal(is): // fmt sorts maps
		return fmt.Sprintf(" is %v instead of %v", is, was)
	}
	return ""
}

func firstChangedField(was, is reflect.Value) string {
	t := was.Type()
	if strings.HasSuffix(t.PkgPath(), "/ordered") {
		return "" // the form of these indexes depends on their history
	}
	if strings.HasPrefix(t.Name(), "trie[") {
		return cmp.Or(firstChange(was.FieldByName("size"), is.FieldByName("size")), firstChange(rootOf(was, is), rootOf(is, was)))
	}
	for i := range t.NumField() {
		name, f, other := t.Field(i).Name, was.Field(i), is.Field(i)
		switch {
		case f.Kind() == reflect.Pointer && f.Type().Elem().Name() == "edit": // it only says who may change a value
		case name == "active" && f.Kind() == reflect.Slice && f.Len() == other.Len(): // open transactions are in no fixed order
		default:
			if change := firstChange(f, other); change != "" {
				return "." + name + change
			}
		}
	}
	return ""
}

// rootOf returns the branch of a trie of the metadata that corresponds to the root of another one. A trie keeps its height
// when its largest keys are removed.
func rootOf(trie, other reflect.Value) reflect.Value {
	root := trie.FieldByName("root")
	for above := trie.FieldByName("height").Int() - other.FieldByName("height").Int(); above > 0 && !root.IsNil(); above-- {
		kids := root.Elem().FieldByName("kids")
		if kids.IsNil() {
			break
		}
		root = kids.Elem().Index(0)
	}
	return root
}
