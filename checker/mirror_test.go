package checker_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"reflect"
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
)

// Package checker has its own copy of env.Event, so that it does not depend on the engine. The
// simulator converts kinds and roles by their numbers, so both copies must have the same ones.
// These tests fail if the copies differ.

const envSource, checkerSource = "../engine/env/tracer.go", "event.go"

func TestEventKindsAreThoseOfEnv(t *testing.T) {
	theirs := constantsFrom(t, envSource, "EventNone")
	theirs = theirs[:len(theirs)-1] // drops EventKinds, the number of kinds
	if len(theirs) != int(env.EventKinds) {
		t.Fatalf("%s has %d kinds, and env.EventKinds is %d", envSource, len(theirs), env.EventKinds)
	}
	if ours := constantsFrom(t, checkerSource, "EventNone"); !slices.Equal(ours, theirs) {
		t.Errorf("package checker has the kinds\n%v, package env has\n%v", ours, theirs)
	}
}

func TestRolesAreThoseOfEnv(t *testing.T) {
	theirs := constantsFrom(t, envSource, "Follower")
	if ours := constantsFrom(t, checkerSource, "Follower"); !slices.Equal(ours, theirs) {
		t.Errorf("package checker has the roles %v, package env has %v", ours, theirs)
	}
	for r := range theirs {
		if ours, theirs := checker.Role(r).String(), env.Role(r).String(); ours != theirs {
			t.Errorf("role %d is %q in package checker and %q in package env", r, ours, theirs)
		}
	}
}

// constantsFrom returns the names of the constants in one block. The parameter `first` is the name of
// the first constant. All these blocks count from 0 with iota. So if two blocks have the same names in
// the same order, the constants also have the same values.
func constantsFrom(t *testing.T, file, first string) (names []string) {
	t.Helper()
	parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range parsed.Decls {
		block, ok := d.(*ast.GenDecl)
		if !ok || block.Tok != token.CONST || block.Specs[0].(*ast.ValueSpec).Names[0].Name != first {
			continue
		}
		for _, spec := range block.Specs {
			names = append(names, spec.(*ast.ValueSpec).Names[0].Name)
		}
	}
	if len(names) == 0 {
		t.Fatalf("%s has no constants that begin with %s", file, first)
	}
	return names
}

func TestEventFieldsAreThoseOfEnv(t *testing.T) {
	ours := reflect.TypeFor[checker.Event]()
	for f := range reflect.TypeFor[env.Event]().Fields() {
		if _, ok := ours.FieldByName(f.Name); !ok && f.Name != "Data" && f.Name != "Cause" { // only the simulator's own oracles read these
			t.Errorf("checker.Event has no field %s, env.Event has", f.Name)
		}
	}
}

// TestEventMethodsAreThoseOfEnv checks that each method of checker.Event reads the same field as
// the method of env.Event with the same name.
func TestEventMethodsAreThoseOfEnv(t *testing.T) {
	ours := reflect.ValueOf(&checker.Event{Peer: 1, Index: 2, First: 3, Last: 4, Offset: 5, Length: 6})
	theirs := reflect.ValueOf(&env.Event{Peer: 1, Index: 2, First: 3, Last: 4, Offset: 5, Length: 6})
	for m := range ours.Type().Methods() {
		method := theirs.MethodByName(m.Name)
		if !method.IsValid() {
			t.Errorf("checker.Event has a method %s, env.Event has none", m.Name)
			continue
		}
		got, want := ours.MethodByName(m.Name).Call(nil), method.Call(nil)
		for i := range want {
			if got[i].Interface() != want[i].Interface() {
				t.Errorf("%s returns %v in package checker and %v in package env", m.Name, got[i], want[i])
			}
		}
	}
}
