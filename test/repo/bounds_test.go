package repo_test

import (
	"cmp"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var updateBounds = flag.Bool("update", false, "rewrite the lists of keys in docs/reference/bounds.md")

// generated matches a list of docs/reference/bounds.md: a comment with a directory and a struct type in it,
// and the items after the comment. If the comment ends with "keys", the items are named by the keys
// of the YAML file. Otherwise, the list omits fields that can be set in the YAML file.
var generated = regexp.MustCompile(`(?m)^<!-- fields of (\S+) (\w+)( keys)? -->\n(- .*\n)*`)

// keyPrefixes lists, for each package, the prefixes that the YAML file may put before the name of a
// field.
var keyPrefixes = map[string][]string{
	"engine":         {""},
	"engine/journal": {"journal"},
	"engine/ship":    {"ship", ""},
	"adapter/rpc":    {"send", ""},
}

// TestBoundsPageHasTheCommentsOfTheFields fails if a comment at a field of a configuration has
// changed since docs/reference/bounds.md was written. To update the page, run: go test ./test/repo -run Bounds -update
func TestBoundsPageHasTheCommentsOfTheFields(t *testing.T) {
	t.Chdir(repository)
	const file = "docs/reference/bounds.md"
	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	inFile := map[string]bool{}
	for _, f := range append(fieldsOf(t, "adapter", "TuningConfig"), fieldsOf(t, "adapter", "Config")...) {
		inFile[strings.ToLower(f.key)] = true
	}
	lists := 0
	want := generated.ReplaceAllStringFunc(string(page), func(list string) string {
		lists++
		m := generated.FindStringSubmatch(list)
		dir, keys := m[1], m[3] != ""
		var b strings.Builder
		fmt.Fprintf(&b, "<!-- fields of %s %s%s -->\n", dir, m[2], m[3])
		fields := fieldsOf(t, dir, m[2])
		if len(fields) == 0 {
			t.Errorf("%s has no struct type %s with fields", dir, m[2])
		}
		for _, f := range fields {
			hasKey := func(prefix string) bool { return inFile[prefix+strings.ToLower(f.name)] }
			if keys || !slices.ContainsFunc(keyPrefixes[dir], hasKey) {
				meaning, usual := f.describe(fields, keys)
				if usual != "" {
					meaning += " Default: " + usual + "."
				}
				fmt.Fprintf(&b, "- `%s`: %s\n", f.shown(keys), meaning)
			}
		}
		return b.String()
	})
	if *updateBounds {
		err = os.WriteFile(file, []byte(want), 0o644)
	}
	if err != nil || !*updateBounds && string(page) != want || lists == 0 {
		t.Errorf("%s is out of date (%v, %d lists): run go test ./test/repo -run Bounds -update", file, err, lists)
	}
}

// configField is a field of a configuration, with its comment on one line.
type configField struct{ name, key, text string }

func (f *configField) shown(keys bool) string {
	if keys {
		return f.key
	}
	return f.name
}

var (
	defaultPart = regexp.MustCompile(`(?:^|[.;,] )[Dd]efault:? (.*)$`)
	firstWords  = regexp.MustCompile(`^[A-Z]\w* (?:(?:is|are) )?`)
	goName      = regexp.MustCompile(`\b[A-Z]\w*\b`)
)

// describe splits the field's comment into the meaning and the default, for
// docs/reference/bounds.md. It omits the field's name at the beginning of the comment. It writes the names of
// other fields in the same way as the list.
func (f *configField) describe(fields []configField, keys bool) (meaning, usual string) {
	meaning = f.text
	if m := defaultPart.FindStringSubmatchIndex(meaning); m != nil {
		usual = strings.TrimSuffix(meaning[m[2]:m[3]], ".")
		meaning = strings.TrimRight(meaning[:m[0]], ".") + "."
	}
	if strings.HasPrefix(meaning, f.name+" ") {
		meaning = firstWords.ReplaceAllString(meaning, "")
	}
	if meaning != "" {
		meaning = strings.ToUpper(meaning[:1]) + meaning[1:]
	}
	clean := func(text string) string {
		return goName.ReplaceAllStringFunc(text, func(word string) string {
			i := slices.IndexFunc(fields, func(o configField) bool { return o.name == word })
			// A name of one word, such as Window, may be an ordinary word at the start of a sentence.
			oneWord := word[1:] == strings.ToLower(word[1:])
			if i < 0 || oneWord && text != "See "+word+"." {
				return word
			}
			return "`" + fields[i].shown(keys) + "`"
		})
	}
	return clean(meaning), clean(usual)
}

// fieldsOf returns the fields of a struct type that a user can set to a plain value, with their
// comments. If a field has no comment, the comment of the field before it describes both, and fieldsOf
// refers to that field.
func fieldsOf(t *testing.T, dir, name string) (fields []configField) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(parsed, func(n ast.Node) bool {
			spec, ok := n.(*ast.TypeSpec)
			if !ok || spec.Name.Name != name {
				return true
			}
			of, ok := spec.Type.(*ast.StructType)
			if !ok || strings.HasSuffix(file, "_test.go") {
				return false
			}
			for _, f := range of.Fields.List {
				text := cmp.Or(oneLine(f.Doc), oneLine(f.Comment))
				if text == "" && len(fields) > 0 {
					text = "See " + fields[len(fields)-1].name + "."
				}
				key := ""
				if f.Tag != nil {
					tag := reflect.StructTag(strings.Trim(f.Tag.Value, "`"))
					key, _, _ = strings.Cut(tag.Get("yaml"), ",")
				}
				for _, id := range f.Names {
					if id.IsExported() && key != "-" && (key != "" || plain(f.Type)) {
						fields = append(fields, configField{id.Name, key, text})
					}
				}
			}
			return false
		})
	}
	return fields
}

func oneLine(c *ast.CommentGroup) string { return strings.Join(strings.Fields(c.Text()), " ") }

// plain reports whether a type is a number, a bool or a duration.
func plain(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.Ident:
		return slices.Contains([]string{"int", "int64", "uint64", "bool"}, e.Name)
	case *ast.SelectorExpr:
		return e.Sel.Name == "Duration"
	}
	return false
}
