package isolation

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/models/dice"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// randomScript draws a history that is often valid, or nearly so.
func randomScript(d dice.Dice, registers, final bool) script {
	s := script{registers: registers, transactions: make([]scripted, 2+d.Below(4))}
	used, letter := 1+d.Below(keys), 'a'
	var events []int // each transaction twice
	for i := range s.transactions {
		for range 2 {
			events = slices.Insert(events, len(events)-d.Below(min(len(events), 3)+1), i)
		}
		t := &s.transactions[i]
		t.session, t.outcome = []string{"", "s", "s", "t"}[d.Below(4)], checker.OK
		if d.OneIn(5) {
			t.outcome = []checker.Outcome{checker.Unknown, checker.Unknown, checker.Failed}[d.Below(3)]
		}
		if d.OneIn(10) {
			t.role = Stale
		}
		for range 1 + d.Below(3) {
			a := action{key: d.Below(used)}
			if t.role != Stale && d.OneIn(2) {
				a.write, letter = string(letter), letter+1
			}
			t.steps = append(t.steps, a)
		}
	}
	busyUntil := map[string]int{}
	for now, i := range events {
		if t := &s.transactions[i]; slices.Index(events, i) == now {
			t.begin, t.end = now, now+1+slices.Index(events[now+1:], i)
			if busyUntil[t.session] > now {
				t.session = ""
			}
			busyUntil[t.session] = t.end
		}
	}
	if final {
		s.transactions = append(s.transactions, scripted{
			role: Final, begin: len(events), end: len(events) + 1, outcome: checker.OK, steps: []action{{key: 0}, {key: 1}, {key: 2}},
		})
	}
	s.drawReads(d)
	return s
}

// drawReads commits the transactions, mostly in the order of their ends, and lets each read a state around its time.
func (s script) drawReads(d dice.Dice) {
	var order []*scripted
	for i := range s.transactions {
		order = append(order, &s.transactions[i])
	}
	slices.SortFunc(order, func(t, u *scripted) int { return t.end - u.end })
	if i := d.Below(len(order) - 1); d.OneIn(3) && order[i+1].role != Final {
		order[i], order[i+1] = order[i+1], order[i]
	}
	states := make([][keys]string, len(order)+1)
	for i, t := range order {
		commits := t.outcome == checker.OK || t.outcome == checker.Unknown && d.OneIn(2)
		for key := range keys {
			switch states[i+1][key] = states[i][key]; {
			case commits == d.OneIn(60):
			case d.OneIn(15): // the keys have different orders
				states[i+1][key] = t.writes(key) + states[i][key]
				for j := range i {
					states[j+1][key] = t.writes(key) + states[j+1][key]
				}
			default:
				states[i+1][key] += t.writes(key)
			}
		}
	}
	for i, t := range order {
		var own [keys]string
		snapshot := max(i-d.Below(3), 0)
		for j := range t.steps {
			a, at := &t.steps[j], snapshot
			if own[a.key] += a.write; a.write != "" {
				continue
			}
			if t.role == Final {
				at = i
			} else if d.OneIn(4) {
				at = d.Below(len(states))
			}
			if a.saw = states[at][a.key] + own[a.key]; d.OneIn(40) {
				a.saw = garble(d, a.saw)
			}
			if s.registers {
				a.saw = a.saw[max(len(a.saw)-1, 0):]
			}
		}
	}
}

// garble inserts a letter, or removes one.
func garble(d dice.Dice, list string) string {
	at := d.Below(len(list) + 1)
	if at > 0 && d.OneIn(2) {
		return list[:at-1] + list[at:]
	}
	return list[:at] + string(rune('a'+d.Below(6))) + list[at:]
}

func TestAgreesWithASearchOfAllOrders(t *testing.T) {
	shorttest.Skip(t)
	for name, c := range map[string]struct{ registers, exact bool }{
		"lists that are read at the end": {exact: true}, "lists": {}, "registers": {registers: true},
	} {
		t.Run(name, func(t *testing.T) {
			kinds, valid, invalid := map[string]int{}, 0, 0
			missed := 0
			dice.Check(t, func(d dice.Dice) {
				s := randomScript(d, c.registers, c.exact || c.registers && d.OneIn(2))
				h := s.history()
				for _, level := range Levels() {
					found, _ := h.Check(level)
					// Read uncommitted has no execution here, but allows all that read committed does.
					exact, defined := c.exact && level.strength != uncommitted, level
					defined.strength = max(level.strength, committed)
					if allowed := s.valid(defined); allowed && len(found) > 0 || exact && !allowed && len(found) == 0 {
						d.Fatalf("%s allows it: %v, but the anomalies are %v\n%+v", level.Name, allowed, found, s)
					} else if allowed {
						valid++
					} else {
						invalid++
					}
					if len(found) == 0 && level.strength >= snapshot && !s.valid(level) {
						missed++
					}
					if len(found) > 0 && level.order != 0 && strings.Contains(found[0].Title, level.unordered().broken+":") && s.valid(level.unordered()) {
						d.Fatalf("the title blames a level that allows it: %v\n%+v", found, s)
					}
					for _, a := range found {
						kinds[a.Name]++
						if problem := misnamed(a); problem != "" {
							d.Fatalf("%s:\n%s\n%s", problem, a.Title, a.Text)
						}
					}
				}
			})
			t.Log(valid, "valid,", invalid, "invalid,", missed, "missed:", kinds)
			if missed > invalid/1000 {
				t.Errorf("%d of %d invalid histories have no anomaly", missed, invalid)
			}
			if valid < invalid/3 || invalid < valid/4 || len(kinds) < 10 {
				t.Errorf("the histories prove little: %d are valid, and %d have %v", valid, invalid, slices.Sorted(maps.Keys(kinds)))
			}
		})
	}
}

// misnamed says why the cycle in the text of an anomaly does not fit its name, or returns "".
func misnamed(a Anomaly) string {
	cycle := CycleIn(a.Text)
	if isCycle := a.Name == "lost-update" || a.Name[0] == 'G' && a.Name != "G1a" && a.Name != "G1b"; !isCycle && cycle == nil {
		return ""
	}
	if len(cycle) < 2 || len(cycle) != strings.Count(a.Text, " before T")-strings.Count(a.Text, "acknowledged before T") {
		return "there is no simple cycle"
	}
	count, adjacent := map[string]int{}, false
	for i, link := range cycle {
		count[link.Label[:2]]++
		adjacent = adjacent || link.Label[:2] == "rw" && cycle[(i+1)%len(cycle)].Label[:2] == "rw"
	}
	name := map[[2]bool]string{{false, false}: "G0", {true, false}: "G1c"}[[2]bool{count["wr"] > 0, count["rw"] > 0}]
	switch {
	case count["rw"] == 0 && strings.Contains(a.Text, ", because "):
		name = "cyclic-versions"
	case adjacent:
		name = "G2-item"
	case count["rw"] > 1:
		name = "G-nonadjacent"
	case count["rw"] == 1:
		name = "G-single"
	}
	name += strings.Repeat("-session", min(count["se"], 1)) + strings.Repeat("-realtime", min(count["re"], 1))
	if strings.Contains(a.Text, ", because ") || strings.Contains(a.Text, "which was acknowledged") { // the order may be behind an edge
		if a.Name == name+"-session" || a.Name == name+"-realtime" {
			return ""
		}
	}
	if name != a.Name && a.Name != "lost-update" {
		return "it is " + name
	}
	return ""
}

func TestTheSameHistoryGivesTheSameWords(t *testing.T) {
	f := flaws{readsLatest: true, checksNoReads: true, checksNoWrites: true, lags: true, forgets: true}
	first, _ := play(f, 1, 500).Check(levelNamed("strict-serializable"))
	for range 5 {
		if again, _ := play(f, 1, 500).Check(levelNamed("strict-serializable")); len(first) < 3 || !reflect.DeepEqual(first, again) {
			t.Fatalf("%v, and then %v", first, again)
		}
	}
}
