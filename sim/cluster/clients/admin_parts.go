package clients

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker/clientside"
)

// part is one of the things that an administrative request asks for, such as one of several topics. Some requests
// also have parts that no node can carry out. Each part has a name of its own, and gets an answer of its own.
type part[Answer any] struct {
	name  string
	judge func(*Answer) // gets nil if the response did not arrive
}

// parts are the parts of one request.
type parts[Answer any] []part[Answer]

func (p *parts[Answer]) add(name string, judge func(*Answer)) {
	*p = append(*p, part[Answer]{name, judge})
}

func (p parts[Answer]) has(name string) bool {
	return slices.ContainsFunc(p, func(o part[Answer]) bool { return o.name == name })
}

// judge judges the answers to all parts. They may have another order than in the request. The function nameOf returns the
// name of the part that an answer belongs to.
func (p parts[Answer]) judge(a *Administrator, request kmsg.Request, answered bool, answers []Answer, nameOf func(*Answer) string) {
	if answered && len(answers) != len(p) && a.conn.user == "" { // what is named twice is refused twice
		a.garbled(request, "it has %d answers for %d parts", len(answers), len(p))
		answered = false
	}
	for _, one := range p {
		var found *Answer
		if answered {
			i := slices.IndexFunc(answers, func(o Answer) bool { return nameOf(&o) == one.name })
			if i < 0 {
				a.garbled(request, "it has no answer for %q", one.name)
			} else {
				found = &answers[i]
			}
		}
		one.judge(found)
	}
}

// mustFail judges the error code for a part of a request that no node can carry out.
func (a *Administrator) mustFail(what string, code, want int16) {
	if a.outcomeOf(what, code, want) == clientside.CarriedOut {
		a.object("%s succeeded, although it is not possible", what)
	}
}

// wrong reports whether a request gets a part that no node can carry out.
func (a *Administrator) wrong() bool { return a.settled == 0 && a.draw.Chance(1, 3) }
