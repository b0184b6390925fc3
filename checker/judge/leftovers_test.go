package judge

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestFieldsInProgressExist checks that no field was renamed or removed, which would silently end its check.
func TestFieldsInProgressExist(t *testing.T) {
	files, _ := filepath.Glob("../../engine/*.go") // the pattern is valid
	below, _ := filepath.Glob("../../engine/*/*.go")
	internal, _ := filepath.Glob("../../engine/internal/*/*.go")
	exists := map[string]bool{}
	for _, name := range slices.Concat(files, below, internal) {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for n := range ast.Preorder(file) {
			if spec, ok := n.(*ast.TypeSpec); ok {
				for _, field := range fieldsOf(spec) {
					exists[file.Name.Name+"."+spec.Name.Name+"."+field] = true
				}
			}
		}
	}
	for name, fields := range inProgress {
		for field := range strings.FieldsSeq(fields) {
			if !exists[name+"."+field] {
				t.Errorf("the engine has no field %s.%s: correct the list inProgress", name, field)
			}
		}
	}
}

func fieldsOf(spec *ast.TypeSpec) (names []string) {
	if s, ok := spec.Type.(*ast.StructType); ok {
		for _, field := range s.Fields.List {
			for _, name := range field.Names {
				names = append(names, name.Name)
			}
		}
	}
	return names
}
