package mutants

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// sourceFile is a parsed Go file.
type sourceFile struct {
	text         []byte
	pkg          string // name of the package
	syntax       *ast.File
	declarations []declaration
}

// declaration is a function, a type or an import, or a group of constants or variables.
type declaration struct {
	name string // such as "func Journal.submit"
	node ast.Node
	text string // source text; for an import or a type it begins after the keyword
}

func parseSource(text []byte) (*sourceFile, error) {
	syntax, err := parser.ParseFile(token.NewFileSet(), "", text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	f := &sourceFile{text: text, pkg: syntax.Name.Name, syntax: syntax}
	for _, d := range syntax.Decls {
		switch d := d.(type) {
		case *ast.FuncDecl:
			name := "func " + d.Name.Name
			if d.Recv != nil {
				name = "func " + strings.TrimPrefix(f.between(d.Recv.List[0].Type.Pos(), d.Recv.End()-1), "*") + "." + d.Name.Name
			}
			f.declare(name, d)
		case *ast.GenDecl:
			f.group(d)
		}
	}
	return f, nil
}

// group adds the declarations of an import, const, type or var statement. All constants or
// variables of one statement count as one declaration, because a constant can depend on the
// constants before it.
func (f *sourceFile) group(d *ast.GenDecl) {
	for _, spec := range d.Specs {
		switch spec := spec.(type) {
		case *ast.ImportSpec:
			f.declare("import "+f.between(spec.Pos(), spec.End()), spec)
		case *ast.TypeSpec:
			f.declare("type "+spec.Name.Name, spec)
		case *ast.ValueSpec:
			f.declare(d.Tok.String()+" "+spec.Names[0].Name, d)
			return
		}
	}
}

// declare adds a declaration. Functions named init and variables named _ can occur several times,
// so these get a number.
func (f *sourceFile) declare(name string, node ast.Node) {
	same := 0
	for _, d := range f.declarations {
		if first, _, _ := strings.Cut(d.name, "#"); first == name {
			same++
		}
	}
	if same > 0 {
		name = fmt.Sprintf("%s#%d", name, same+1)
	}
	f.declarations = append(f.declarations, declaration{name, node, f.between(node.Pos(), node.End())})
}

func (f *sourceFile) offset(p token.Pos) int { return int(p - f.syntax.FileStart) }

func (f *sourceFile) between(from, to token.Pos) string {
	return string(f.text[f.offset(from):f.offset(to)])
}

// uses reports whether the file uses an imported package of this name.
func (f *sourceFile) uses(name string) bool {
	found := false
	ast.Inspect(f.syntax, func(n ast.Node) bool {
		if s, ok := n.(*ast.SelectorExpr); ok {
			x, ok := s.X.(*ast.Ident)
			found = found || ok && x.Name == name
		}
		return !found
	})
	return found
}

// branches returns the insertions that plant a bug in the file `original`. If the bug `id` is
// selected, the resulting file behaves like the file `patched`. If not, it behaves like `original`.
func branches(id string, original, patched *sourceFile) ([]insertion, error) {
	var inserts []insertion
	for _, d := range patched.declarations {
		i := slices.IndexFunc(original.declarations, func(o declaration) bool { return o.name == d.name })
		switch {
		case i < 0:
			inserts = append(inserts, original.addition(d))
			continue
		case original.declarations[i].text == d.text:
			if spec, ok := d.node.(*ast.ImportSpec); ok && original.uses(importName(spec)) && !patched.uses(importName(spec)) {
				return nil, fmt.Errorf("%w: it leaves %s unused", errNotMerged, d.name)
			}
			continue
		}
		more, ok := original.branch(id, original.declarations[i], patched, d)
		if !ok {
			return nil, fmt.Errorf("%w: it changes more than the body of %s", errNotMerged, d.name)
		}
		inserts = append(inserts, more...)
	}
	return inserts, nil
}

// addition returns the insertion that adds a new declaration to the file.
func (f *sourceFile) addition(d declaration) insertion {
	at, text := len(f.text), "\n"+d.text+"\n"
	switch d.node.(type) {
	case *ast.ImportSpec:
		at, text = f.offset(f.syntax.Name.End()), "\nimport "+d.text+"\n"
	case *ast.TypeSpec:
		text = "\ntype " + d.text + "\n"
	}
	return insertion{at: at, name: d.name, text: text}
}

// branch returns the insertions that add the patched version of a declaration to the original one.
// A function gets the patched body in addition to its own, and runs it only if the bug `id` is
// selected. A struct gets the new fields. The result is false if the patch changes anything else.
func (f *sourceFile) branch(id string, d declaration, patched *sourceFile, p declaration) ([]insertion, bool) {
	switch node := d.node.(type) {
	case *ast.FuncDecl:
		to := p.node.(*ast.FuncDecl)
		if node.Body == nil || to.Body == nil || labelled(to) ||
			f.between(node.Pos(), node.Body.Lbrace) != patched.between(to.Pos(), to.Body.Lbrace) {
			return nil, false
		}
		text := fmt.Sprintf("\nif plantedBugs[%q] {%s\n", id, patched.between(to.Body.Lbrace+1, to.Body.Rbrace))
		if to.Type.Results == nil {
			text += "return\n" // otherwise the original body would run after the patched one
		}
		return []insertion{{at: f.offset(node.Body.Lbrace + 1), text: text + "}\n"}}, true
	case *ast.TypeSpec:
		from, ok := node.Type.(*ast.StructType)
		to, isStruct := p.node.(*ast.TypeSpec).Type.(*ast.StructType)
		if !ok || !isStruct {
			return nil, false
		}
		return f.fields(d.name, from, patched, to)
	}
	return nil, false
}

// labelled reports whether a function has a label. Such a function cannot contain both its original
// and its patched body, because the label would then occur twice.
func labelled(f *ast.FuncDecl) bool {
	found := false
	ast.Inspect(f, func(n ast.Node) bool {
		_, ok := n.(*ast.LabeledStmt)
		found = found || ok
		return !found
	})
	return found
}

// fields returns the insertions for the fields that a patch adds to a struct. It returns false if
// the patch changes or removes other fields, or if a new field is embedded or declared together
// with others.
func (f *sourceFile) fields(name string, from *ast.StructType, patched *sourceFile, to *ast.StructType) ([]insertion, bool) {
	old := make([]string, len(from.Fields.List))
	for i, field := range from.Fields.List {
		old[i] = f.between(field.Pos(), field.End())
	}
	var inserts []insertion
	kept := 0
	for _, field := range to.Fields.List {
		text := patched.between(field.Pos(), field.End())
		if slices.Contains(old, text) {
			kept++
			continue
		}
		if len(field.Names) != 1 {
			return nil, false
		}
		inserts = append(inserts, insertion{at: f.offset(from.Fields.Closing), name: name + "." + field.Names[0].Name, text: text + "\n"})
	}
	return inserts, kept == len(old)
}

var majorVersion = regexp.MustCompile(`^v[0-9]+$`)

// importName returns the name under which a file uses an import. This is the name in the import
// declaration. If there is none, it is the last element of the path that is not a version.
func importName(spec *ast.ImportSpec) string {
	if spec.Name != nil {
		return spec.Name.Name
	}
	full, err := strconv.Unquote(spec.Path.Value)
	if err != nil {
		return ""
	}
	if majorVersion.MatchString(path.Base(full)) {
		full = path.Dir(full)
	}
	return path.Base(full)
}
