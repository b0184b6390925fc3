package input_test

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/input"
)

// notes is a document that can be as large as a test needs.
type notes struct {
	Title string   `json:"title"`
	Lines []string `json:"lines"`
}

func fileWith(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestAFileMayReachItsLimitButNotExceedIt(t *testing.T) {
	text := strings.Repeat("x", int(input.Secret.Bytes))
	if b, err := input.Secret.Read(fileWith(t, text)); err != nil || string(b) != text {
		t.Errorf("got %d bytes, %v", len(b), err)
	}
	path := fileWith(t, text+"x")
	_, err := input.Secret.Read(path)
	if err == nil || err.Error() != path+": it has more than 64 KiB, the limit for a password or secret" {
		t.Errorf("got %v", err)
	}
}

// endless counts the zeros that are read from it.
type endless struct{ read int64 }

func (e *endless) Read(b []byte) (int, error) {
	clear(b)
	e.read += int64(len(b))
	return len(b), nil
}

func TestAStreamIsReadOnlyUpToTheLimit(t *testing.T) {
	var zeros endless
	_, err := input.Secret.ReadStream("standard input", &zeros)
	if _, refused := errors.AsType[*input.RefusedError](err); !refused || zeros.read != input.Secret.Bytes+1 {
		t.Errorf("got %v after %d bytes", err, zeros.read)
	}
}

func TestALargeWrongDocumentIsRefusedByItsHead(t *testing.T) {
	for _, c := range []struct{ begin, repeated, want string }{
		{"", "\x00", "does not begin with {"},
		{"", "text\n", "does not begin with {"},
		{"", "[", "does not begin with {"},
		{"", " ", "does not begin with {"},
		{`{"lines":`, "[", "depth"},
		{`{"lines":[`, "x", "invalid character"},
		{`{"lines":[`, "\x00", "zero bytes"},
		{`{"time":"`, "x", `unknown field "time"`},
		{"", `{"title":"a"}` + "\n", "text follows"},
	} {
		path := fileWith(t, c.begin+strings.Repeat(c.repeated, 2<<20/len(c.repeated)))
		_, err := input.Report.ReadJSON(path, reflect.TypeFor[notes]())
		if _, refused := errors.AsType[*input.RefusedError](err); !refused || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q and many %q: got %v, want %q", c.begin, c.repeated, err, c.want)
		}
	}
}

// TestTheHeadMayEndAnywhere lets the first MiB end at each byte of a document, and also after its end.
func TestTheHeadMayEndAnywhere(t *testing.T) {
	const rest = `", "lines": ["größe\n", "\u65e5"], "title": "日本"} `
	texts := map[string]string{}
	for i := range len(rest) + 1 {
		texts[rest[:i]] = `{"title":"` + strings.Repeat("x", 1<<20-len(`{"title":"`)-i) + rest
	}
	forms := encoded(t, texts[""])
	for _, name := range []string{"marked", "UTF-16LE, marked", "UTF-32BE"} {
		texts[name] = forms[name]
	}
	for name, text := range texts {
		b, err := input.Report.ReadJSON(fileWith(t, text), reflect.TypeFor[notes]())
		if err != nil || string(b) != text {
			t.Errorf("%q: got %d of %d bytes, %v", name, len(b), len(text), err)
		}
	}
}

func TestJSONLeavesDeepNestingToTheDecoder(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 20 {
		var text []byte
		for range input.MaxDepth {
			text = append(text, []string{"[", `{"a":`, `[1,`}[random.IntN(3)]...)
		}
		text = append(text, bytes.Repeat([]byte("["), 4<<20)...)
		if got := input.JSON(text, reflect.TypeFor[notes]()); !bytes.Equal(got, text) {
			t.Fatalf("%.400s was changed", text)
		}
	}
}
