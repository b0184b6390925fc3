package sweep

import "testing"

func TestSignatureHasNoNumbers(t *testing.T) {
	for _, test := range []struct{ a, b string }{
		{"group 1: node 3 at 12.5s", "group 12: node 1 at 1m30.25s"},
		{"the in-sync set is [1 2]", "the in-sync set is [3]"},
		{"acknowledged 4, 5, 6", "acknowledged 17"},
		{"order 550e8400-e29b-41d4-a716-446655440000", "order F47AC10B-58CC-4372-A567-0E02B2C3D479"},
		{"order 01ARZ3NDEKTSV4RRFFQ69G5FAV", "order ZQQSTLDBBZWRHBFAAZUFXQOABC"},
		{"charge ch_3MmlLrLkdIwHu7ix0snN0B15", "charge ch_9m4e2mr0ui3e8a215n4g"},
		{"job abc12def", "job 1234abcd"},
		{"offset -1", "offset 900"},
		{"after 30s without faults", "after 900ms without faults"},
		{"hash 00ab34cd12345678", "hash ffab34cd1234567f"},
		{"bytes of journal/j-0000000000000002 at 2676", "bytes of journal/j-0000000000000031 at 0"},
		{"panic: index 5\ngoroutine 7 [running]", "panic: index 6\ngoroutine 1 [select]"},
	} {
		a, b := SignatureOf(Violation{Oracle: "x", Message: test.a, AtNs: 1}), SignatureOf(Violation{Oracle: "x", Message: test.b, AtNs: 2})
		if a != b {
			t.Errorf("%q and %q differ: %q, %q", test.a, test.b, a, b)
		}
	}
}

func TestSignaturesOfDifferentMessagesDiffer(t *testing.T) {
	a := Violation{Oracle: "lost-write", Message: "record 7 of p1 is missing", AtNs: 1}
	for _, b := range []Violation{
		{Oracle: "durability", Message: "record 7 of p1 is missing", AtNs: 1},
		{Oracle: "lost-write", Message: "record 7 of p1 is there twice", AtNs: 1},
	} {
		if SignatureOf(a) == SignatureOf(b) {
			t.Errorf("%v and %v are the same", a, b)
		}
	}
	if got := SignatureOf(a).String(); got != "lost-write: record # of p# is missing" {
		t.Errorf("got %q", got)
	}
	if !SignatureOf(a).fails(&Outcome{Violations: []Violation{{Oracle: "crash", Message: "x"}, {Oracle: "lost-write", Message: "record 9 of p2 is missing", AtNs: 5}}}) {
		t.Error("a second violation does not count")
	}
}

func TestLongNamesAreNoIDs(t *testing.T) {
	got := withoutNumbers("Http2StreamException InFailedSqlTransaction ZREMRANGEBYSCORE X509V3CertificateError key0000000000000001")
	if got != "Http#StreamException InFailedSqlTransaction ZREMRANGEBYSCORE X#V#CertificateError key#" {
		t.Error(got)
	}
}
