package main

import "testing"

func findings(t *testing.T, statements string) []finding {
	t.Helper()
	found, err := hardStatements("f.go", []byte("package p\nfunc f() {\n"+statements+"\n}"))
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func TestRules(t *testing.T) {
	for statement, want := range map[string]int{
		"a, b, c = x, y, z":       1,
		"a, b := x, y":            1,
		"a, b = b, nil":           1,
		"s[i], s[j] = s[j], s[i]": 0,
		"a, err := g()":           0,
		"_ = a && b || c":         1,
		"_ = a || b && c":         1,
		"_ = (a && b) || c":       0,
		"_ = a && (b || c)":       0,
	} {
		if got := findings(t, statement); len(got) != want {
			t.Errorf("%s: %v", statement, got)
		}
	}
}

func TestOldCodeMayMoveButNotMultiply(t *testing.T) {
	got := without(findings(t, "c, d = 1, 2\na, b = 1, 2\na, b = 1, 2"), findings(t, "a, b = 1, 2"))
	if len(got) != 2 || got[0].at.Line != 3 || got[1].at.Line != 5 {
		t.Error(got)
	}
}
