package sweep

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// FailureKind summarizes all failures with the same Signature, which means that they have the same
// oracle and message.
type FailureKind struct {
	Signature
	Count uint64 `json:"count"`
	First []Job  `json:"first"` // failed runs with the lowest seeds, at most maxFirst
}

const maxFirst = 5

// artefactsMark separates a failure's message from the reason why its files could not be
// saved. That reason is not part of the signature.
const artefactsMark = " (artefacts: "

// signature returns the signature of the failure's first violation.
func (f *Failure) signature() Signature {
	message, _, _ := strings.Cut(f.Message, artefactsMark)
	return SignatureOf(Violation{Oracle: f.Oracle, Message: message})
}

// addKind counts a failure under its signature. The result does not depend on the order of
// the calls.
func (r *Report) addKind(f *Failure) { r.countKind(f.signature(), f.Job) }

// groupKinds computes Kinds from the failures. It adds the kinds in their order, so that none has to be moved.
func (r *Report) groupKinds() {
	jobs := map[Signature][]Job{}
	for i := range r.Failures {
		s := r.Failures[i].signature()
		jobs[s] = append(jobs[s], r.Failures[i].Job)
	}
	r.Kinds = []FailureKind{}
	for _, s := range slices.SortedFunc(maps.Keys(jobs), compareSignatures) {
		for _, job := range jobs[s] {
			r.countKind(s, job)
		}
	}
}

func compareSignatures(a, b Signature) int {
	return cmp.Or(cmp.Compare(a.Oracle, b.Oracle), cmp.Compare(a.Message, b.Message))
}

func (r *Report) countKind(s Signature, job Job) {
	at, found := slices.BinarySearchFunc(r.Kinds, s, func(k FailureKind, s Signature) int {
		return compareSignatures(k.Signature, s)
	})
	if !found {
		r.Kinds = slices.Insert(r.Kinds, at, FailureKind{Signature: s})
	}
	k := &r.Kinds[at]
	k.Count++
	place, _ := slices.BinarySearchFunc(k.First, job, r.compareJobs)
	k.First = slices.Insert(k.First, place, job)
	k.First = k.First[:min(len(k.First), maxFirst)]
}

func (r *Report) compareJobs(a, b Job) int {
	return cmp.Or(cmp.Compare(r.number(a), r.number(b)), cmp.Compare(a.Scenario, b.Scenario))
}
