package input_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/iotest"
	"time"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"

	"github.com/lockstep-log/lockstep/internal/input"
)

const sample = "größe: 1\nlast: two 日本\n"

func encoded(t testing.TB, text string) map[string]string {
	t.Helper()
	all := map[string]string{
		"plain": text, "marked": "\ufeff" + text,
		"Windows": strings.ReplaceAll(text, "\n", "\r\n"), "old Macintosh": strings.ReplaceAll(text, "\n", "\r"),
	}
	for _, e := range []struct {
		name   string
		encode func(string) (string, error)
	}{
		{"UTF-16LE", unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewEncoder().String},
		{"UTF-16BE", unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM).NewEncoder().String},
	} {
		for kind, text := range map[string]string{"": all["marked"], ", Windows": "\ufeff" + all["Windows"]} {
			b, err := e.encode(text)
			if err != nil {
				t.Fatal(err)
			}
			all[e.name+kind] = b
		}
	}
	return all
}

func TestTextIsTheSameHoweverItIsSaved(t *testing.T) {
	for name, b := range encoded(t, sample) {
		if got, err := input.Text([]byte(b)); err != nil || string(got) != sample {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
		got, err := io.ReadAll(input.NewReader(iotest.OneByteReader(strings.NewReader(b))))
		if err != nil || string(got) != sample {
			t.Errorf("%s, byte by byte: got %q, %v", name, got, err)
		}
	}
	for _, short := range []string{"", "\n", "a", "\xef", "\ufeff", "\ufffd", "\ufeff\ufffd"} {
		got, err := input.Text([]byte(short))
		if want := strings.TrimPrefix(short, "\ufeff"); utf8.ValidString(short) && (err != nil || string(got) != want) {
			t.Errorf("%q: got %q, %v", short, got, err)
		}
	}
}

func TestOtherEncodingsAreRefusedWithTheLineAndTheCause(t *testing.T) {
	const invalid = "not UTF-8 text: it is damaged or has another encoding, such as Latin-1; save the file as UTF-8"
	const zeros = "not UTF-8 text: it has zero bytes, like UTF-16 without a byte-order mark or UTF-32; save the file"
	const broken = "not UTF-8 text: it is in UTF-16, and a character is damaged"
	cases := map[string]string{
		"a: 1\r\nb: gr\xf6\xdfe\n":                "line 2: " + invalid,
		"\ufeffok\n\n\x80":                        "line 3: " + invalid,
		"cut in a letter: \xc3":                   "line 1: " + invalid,
		strings.Repeat("ä\r\n", 9999) + "gr\xfcn": "line 10000: " + invalid,
		"#\x00bc":       "line 1: " + zeros, // "#换" in UTF-16
		"a\nb\x00\nc\n": "line 2: " + zeros,

		"\xff\xfea\x00\n\x00\x00\xd8b\x00": "line 2: " + broken, // half of a surrogate pair
		"\xfe\xff\xdc\x00\x00b":            "line 1: " + broken,
		"\xff\xfea\x00b":                   "line 1: " + broken, // cut in a character
	}
	for _, e := range []encoding.Encoding{
		unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM),
		utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM), utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM),
		utf32.UTF32(utf32.LittleEndian, utf32.UseBOM), utf32.UTF32(utf32.BigEndian, utf32.UseBOM),
	} {
		text, err := e.NewEncoder().String(sample)
		if err != nil {
			t.Fatal(err)
		}
		cases[text] = "line 1: " + zeros
	}
	for text, want := range cases {
		for _, in := range []io.Reader{strings.NewReader(text), iotest.OneByteReader(strings.NewReader(text))} {
			r := input.NewReader(in)
			for range 2 { // the error must last
				_, err := io.ReadAll(r)
				if !errors.Is(err, input.ErrEncoding) || !strings.HasPrefix(err.Error(), want) {
					t.Errorf("%.40q: %v, want %q", text, err, want)
				}
			}
		}
	}
}

func TestNumbers(t *testing.T) {
	for text, want := range map[string]int64{
		"0": 0, "7": 7, " 7 ": 7, "-1": -1, "+3": 3, "1_000": 1000, "007": 7, "08": 8,
		"0x10": 16, "0o17": 15, "0b11": 3, "-0x10": -16, "2147483647": math.MaxInt32, "-2147483648": math.MinInt32,
	} {
		if got, err := input.Int(text, 32); err != nil || got != want {
			t.Errorf("%q: got %d, %v, want %d", text, got, err, want)
		}
		if got, err := input.Uint(text, 32); (err != nil) != (want < 0) || got != uint64(max(want, 0)) {
			t.Errorf("%q without a sign: got %d, %v", text, got, err)
		}
	}
	for want, texts := range map[string][]string{
		"no whole number":           {"", "1.5", "3.0", "1,000", "seven", "1e6", "0x"},
		"limit here is 2147483647":  {"2147483648", strings.Repeat("9", 1000)},
		"limit here is -2147483648": {"-2147483649"},
		"octal":                     {"010", "-010", "0_10"},
	} {
		for _, text := range texts {
			got, err := input.Int(text, 32)
			if err == nil || !strings.Contains(err.Error(), want) || len(err.Error()) > 200 {
				t.Errorf("%q: got %d, %v, want %q", text, got, err, want)
			}
		}
	}
	if got, err := input.Uint("18446744073709551615", 64); err != nil || got != math.MaxUint64 {
		t.Errorf("got %d, %v", got, err)
	}
	if got, err := input.Uint("18446744073709551616", 64); err == nil {
		t.Errorf("2^64: got %d", got)
	}
}

func TestSizes(t *testing.T) {
	for text, want := range map[string]int64{
		"0": 0, "65536": 65536, "-1": -1, "8MiB": 8 << 20, "8 MB": 8e6, "8mib": 8 << 20, "1.5 GiB": 3 << 29,
		"64Ki": 64 << 10, "7B": 7, "8.2MB": 8_200_000, ".5KiB": 512, "0.3KiB": 307, "010MiB": 10 << 20,
		"8\u00a0MiB": 8 << 20,
	} {
		if got, err := input.Size(text); err != nil || got != want {
			t.Errorf("%q: got %d, %v, want %d", text, got, err, want)
		}
	}
	for want, texts := range map[string][]string{
		"8MiB or 8MB": {"8M", "8 m"},
		"no size":     {"", "1.5", "010", "1,5GB", "8 potatoes", "1GB2", "9999999TiB", "99999999999999999999"},
	} {
		for _, text := range texts {
			if got, err := input.Size(text); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%q: got %d, %v, want %q", text, got, err, want)
			}
		}
	}
}

func TestDurations(t *testing.T) {
	const day = 24 * time.Hour
	for text, want := range map[string]time.Duration{
		"0": 0, "0s": 0, "50ms": 50 * time.Millisecond, "10 s": 10 * time.Second, "1µs": time.Microsecond,
		"7d": 7 * day, "1w": 7 * day, "1d12h": 36 * time.Hour, "1h 30m": 90 * time.Minute, "168h0m0s": 7 * day,
		"1.5h": 90 * time.Minute, "8.2s": 8200 * time.Millisecond, "-5s": -5 * time.Second,
		"1 day": day, "2 days": 2 * day, "5 min": 5 * time.Minute,
		"7\u00a0days": 7 * day, "1\u00a0h\u00a030\u00a0min": 90 * time.Minute,
	} {
		if got, err := input.Duration(text); err != nil || got != want {
			t.Errorf("%q: got %v, %v, want %v", text, got, err, want)
		}
	}
	for _, text := range []string{
		"", "20", "1x", "s", "-", "--5s", "1s5", "1 5s", "1,5s", "1M", "1 mins", "1 m s",
		"9999999999d", "300y", "106751d106751d",
	} {
		if got, err := input.Duration(text); err == nil || !strings.Contains(err.Error(), "7d") {
			t.Errorf("%q: got %v, %v", text, got, err)
		}
	}
}

func TestPathsFromHome(t *testing.T) {
	t.Setenv("HOME", "/home/me")
	for path, want := range map[string]string{"~": "/home/me", "~/a/b": "/home/me/a/b", "a/~": "a/~", "/x": "/x", "": "", "./~a": "./~a"} {
		if got, err := input.Path(path); err != nil || got != want {
			t.Errorf("%q: got %q, %v, want %q", path, got, err, want)
		}
	}
	if got, err := input.Path("~root/x"); err == nil || !strings.Contains(err.Error(), "in full") {
		t.Errorf("got %q, %v", got, err)
	}
	if err := os.Unsetenv("HOME"); err != nil {
		t.Fatal(err)
	}
	if got, err := input.Path("~/x"); err == nil {
		t.Errorf("without a home: %q", got)
	}
	if got, err := input.Path(filepath.Join("a", "b")); err != nil {
		t.Errorf("%q, %v", got, err)
	}
}

func TestNewDirectoriesHaveTheNameThatWasMeant(t *testing.T) {
	dir := t.TempDir()
	for name, want := range map[string]string{
		"data": "", "größe 100%": "", "a%b": "", "$HOME/data": "variables are not replaced", "${HOME}": "variables are not replaced",
		"%USERPROFILE%/data": "variables are not replaced", "“data”": "typographic quotes", `C:\lockstep`: `the \ would be part of the name`,
	} {
		path := filepath.Join(dir, name)
		if err := input.NewDirectory(path); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", name, err, want)
		}
		if err := os.MkdirAll(path, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := input.NewDirectory(filepath.Join(path, "below")); err != nil {
			t.Errorf("%q is there: %v", name, err)
		}
	}
}

func TestAddresses(t *testing.T) {
	for address, want := range map[string]string{
		"127.0.0.1:9101": "", "[::1]:9101": "", "node-1:9101": "", "node-1.example.org:1": "",
		"": "no host:port", "localhost": "no host:port", "1.2.3.4:port": "no host:port", "http://a:1": "no host:port", "1.2.3.4:70000": "no host:port",
		"::1:9101": "as in [::1]:9101", "[::1]": "as in [::1]:9101", "::1": "as in [::1]:9101", "1.2.3.4:0": "port 0",
		"10.0.0.256:1": "no IPv4 address", "1.2.3:1": "no IPv4 address", "224.0.0.1:1": "many machines", "255.255.255.255:1": "many machines",
		"[fe80::1]:1": "network interface", "[fe80::1%eth0]:1": "", "-a:1": "no host's name", "a..b:1": "no host's name", "a,b:1": "no host's name",
		"node_1:1": "", "münchen.example.:1": "", "7.example:1": "", "localhost:1": "", "http://a:1/": "as in 127.0.0.1:9101",
		"*:9101": "names no machine", "0:9101": "names no machine",
		":9101": "names no machine", "0.0.0.0:9101": "names no machine", "[::]:9101": "names no machine",
	} {
		err := input.Dialable(address)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", address, err, want)
		}
		if err := input.HostPort(address); want == "names no machine" && err != nil {
			t.Errorf("%q to listen on: %v", address, err)
		}
	}
}

type leaf struct {
	Count   int32    `json:"count"`
	Seed    uint64   `json:"seed"`
	Sum     uint64   `json:"sum,string"`
	ForNs   int64    `json:"forNs"`
	Bytes   int64    `json:"logBytes"`
	On      bool     `json:"on"`
	Name    string   `json:"name"`
	Set     []uint64 `json:"set"`
	Next    *leaf    `json:"next"`
	Kind    named    `json:"kind"`
	Strange any      `json:"strange"`
}

type named int8

func (n *named) UnmarshalText([]byte) error { *n = 1; return nil }

func TestJSONSpellsNumbers(t *testing.T) {
	for text, want := range map[string]string{
		`{"count": "3", "seed":"18446744073709551615"}`:       `{"count": 3, "seed":18446744073709551615}`,
		`{"count":"3","forNs": "10s" , "logBytes":"8 MiB"}`:   `{"count":3,"forNs": 10000000000 , "logBytes":8388608}`,
		`{"on":"true","name":"3","kind":"3","sum":5}`:         `{"on":true,"name":"3","kind":"3","sum":"5"}`,
		"{\"set\":[\"1\",\n2],\"next\":{\"count\":\"4\"}}":    "{\"set\":[1,\n2],\"next\":{\"count\":4}}",
		`{"count":"1.5","seed":-1,"other":"3","strange":"3"}`: `{"count":"1.5","seed":-1,"other":"3","strange":"3"}`,
		`{"count":"3"`:   `{"count":3`,
		`{"count":"3",]`: `{"count":3,]`,
		`[`:              `[`, ``: ``, `null`: `null`, `{"next":null,"count":"5"}`: `{"next":null,"count":5}`,
	} {
		if got := input.JSON([]byte(text), reflect.TypeFor[leaf]()); string(got) != want {
			t.Errorf("%s\n got %s\nwant %s", text, got, want)
		}
	}
}

// FuzzInput checks that no input makes a parser panic, and that parsing the result of a parser
// again does not change it.
func FuzzInput(f *testing.F) {
	for _, b := range encoded(f, sample) {
		f.Add([]byte(b))
	}
	for _, s := range []string{"8MiB", "1.5 h", "-0x10", "[::1]:9101", `{"count":"3","next":{"set":["1"]}}`} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		clean, err := input.Text(b)
		if err == nil && !bytes.HasPrefix(clean, []byte("\ufeff")) {
			if again, err := input.Text(clean); !utf8.Valid(clean) || err != nil || !bytes.Equal(again, clean) {
				t.Errorf("%q became %q and then %q, %v", b, clean, again, err)
			}
		}
		if n, err := input.Size(string(b)); err == nil && n < 0 && !strings.Contains(string(b), "-") {
			t.Errorf("%q is %d bytes", b, n)
		}
		if d, err := input.Duration(string(b)); err == nil {
			if again, err := input.Duration(d.String()); err != nil || again != d {
				t.Errorf("%q is %v, and that is %v, %v", b, d, again, err)
			}
		}
		_ = input.HostPort(string(b))
		input.JSON(b, reflect.TypeFor[leaf]())
	})
}

// TestLargeNumbersSurviveOtherPrograms checks that Exact quotes exactly the numbers that programs with
// floating-point numbers would round, and that JSON reads both forms.
func TestLargeNumbersSurviveOtherPrograms(t *testing.T) {
	type inner struct {
		Seed uint64 `json:"seed"`
	}
	type document struct {
		inner
		Least  int64             `json:"least"`
		Ranges [][2]uint64       `json:"ranges"`
		Counts map[string]uint64 `json:"counts"`
		Text   string            `json:"text"`
		Float  float64           `json:"float"`
	}
	d := document{
		inner: inner{math.MaxUint64}, Least: math.MinInt64, Ranges: [][2]uint64{{1 << 53, 1<<53 + 1}},
		Counts: map[string]uint64{"12345678901234567890": 1 << 60}, Text: `"12345678901234567890\`, Float: 1e300,
	}
	plain, err := json.Marshal(d)
	if err != nil {
		t.Fatal(err)
	}
	const want = `{"seed":"18446744073709551615","least":"-9223372036854775808","ranges":[[9007199254740992,"9007199254740993"]],` +
		`"counts":{"12345678901234567890":"1152921504606846976"},"text":"\"12345678901234567890\\","float":1e+300}`
	exact := input.Exact(plain)
	if string(exact) != want {
		t.Errorf("got  %s\nwant %s", exact, want)
	}
	quoted := bytes.Replace(exact, []byte(`1e+300`), []byte(`"1e+300"`), 1)
	for _, form := range [][]byte{plain, exact, quoted} {
		var again document
		if err := json.Unmarshal(input.JSON(form, reflect.TypeFor[document]()), &again); err != nil || !reflect.DeepEqual(again, d) {
			t.Errorf("%s was read as %+v: %v", form, again, err)
		}
	}
	if small := []byte(`{"seed":9007199254740992}`); string(input.Exact(small)) != string(small) {
		t.Errorf("%s became %s", small, input.Exact(small))
	}
}
