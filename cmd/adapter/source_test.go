package main

import (
	"io"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
)

func TestLinesAreKeptOrTheChangeIsReported(t *testing.T) {
	for name, test := range map[string]struct {
		in   string
		want []string
		says []string // a part of each expected message to the user
		raw  []string // the lines that are read with --raw
	}{
		"plain":               {"a\n\n b \n", []string{"a", "", " b "}, nil, nil},
		"no last line end":    {"a\nb", []string{"a", "b"}, nil, nil},
		"blank last lines":    {"a\n\n\n", []string{"a", "", ""}, nil, nil},
		"Windows":             {"a\r\nb\r\r\nc\r", []string{"a", "b\r", "c\r"}, []string{"at the end of 2 lines"}, []string{"a\r", "b\r\r", "c\r"}},
		"byte-order mark":     {"\ufeffa\n", []string{"a"}, []string{"byte-order mark"}, []string{"\ufeffa"}},
		"UTF-16":              {"\xff\xfeh\x00\xe4\x00\n\x00b\x00", []string{"hä", "b"}, []string{"the text is UTF-16"}, []string{"\xff\xfeh\x00\xe4\x00", "\x00b\x00"}},
		"half a character":    {"\xff\xfe\x00\xd8\n\x00", []string{"\ufffd"}, []string{"UTF-16", "1 line contained invalid characters"}, []string{"\xff\xfe\x00\xd8", "\x00"}},
		"UTF-16, not marked":  {"h\x00i\x00\n\x00", []string{"h\x00i\x00", "\x00"}, []string{"UTF-16 without a byte-order mark"}, nil},
		"a mark further down": {"a\n\ufeffb\n", []string{"a", "\ufeffb"}, nil, nil},
		"nothing":             {"", nil, nil, nil},

		"not UTF-8": {
			"\xe4\xff\n\x00\x01\x02\n",
			[]string{"\xe4\xff", "\x00\x01\x02"},
			[]string{"zero bytes", "not UTF-8, sent unchanged: 1 line"},
			nil,
		},
		"zeros as separators": {"k\x00v\nlast\x00", []string{"k\x00v", "last\x00"}, []string{"2 lines"}, nil},
	} {
		read := func(raw bool) ([]string, *inputLines) {
			s := readLines(t.Context(), strings.NewReader(test.in), raw, 1, 100)
			var got []string
			for line := range s.lines {
				got = append(got, string(line))
			}
			if s.failed != nil {
				t.Errorf("%s: %v", name, s.failed)
			}
			return got, s
		}
		got, s := read(false)
		said := s.changes()
		if !slices.Equal(got, test.want) || !slices.EqualFunc(said, test.says, strings.Contains) {
			t.Errorf("%s: got %q, want %q; said %q", name, got, test.want, said)
		}
		want := test.raw
		if want == nil {
			want = test.want
		}
		if got, s := read(true); !slices.Equal(got, want) || s.changes() != nil {
			t.Errorf("%s, raw: got %q, want %q", name, got, want)
		}
	}
}

func TestUTF32IsNotTakenForUTF16(t *testing.T) {
	s := readLines(t.Context(), strings.NewReader("\xff\xfe\x00\x00a\x00\x00\x00\n\x00\x00\x00"), false, 1, 100)
	for line := range s.lines {
		t.Errorf("%q was sent", line)
	}
	if s.failed == nil || !strings.Contains(s.failed.Error(), "UTF-32") {
		t.Errorf("got %v", s.failed)
	}
}

// TestAShortLineIsNotHeldBack checks that a line from a terminal is read without waiting for the next one.
func TestAShortLineIsNotHeldBack(t *testing.T) {
	for _, typed := range []string{"", "x"} {
		synctest.Test(t, func(t *testing.T) {
			in, out := io.Pipe()
			s := readLines(t.Context(), in, false, 1, 100)
			if _, err := io.WriteString(out, typed+"\n"); err != nil {
				t.Fatal(err)
			}
			if line := <-s.lines; string(line) != typed {
				t.Errorf("got %q, want %q", line, typed)
			}
			_ = out.Close() // closing a pipe cannot fail
		})
	}
}

func TestLinesOverTheLimitAreRefused(t *testing.T) {
	for _, end := range []string{"", "\n", "\r\n", "more\nb\n"} {
		s := readLines(t.Context(), strings.NewReader("a\n"+strings.Repeat("x", 100)+end), false, 9, 100)
		read := 0
		for range s.lines {
			read++
		}
		if long := len(end) > 2; long != (s.failed != nil) || long && (read != 1 || !strings.Contains(s.failed.Error(), "line 2 is longer than 100 bytes")) {
			t.Errorf("%q: %d lines, %v", end, read, s.failed)
		}
	}
}

// unwindingReader unwinds the stack of its caller as a panic does, but does not end the process.
type unwindingReader struct{}

func (unwindingReader) Read([]byte) (int, error) {
	runtime.Goexit()
	return 0, nil
}

// TestAPanicIsNotTheEndOfTheInput checks that the sender cannot report success while a panic of the reader is printed.
func TestAPanicIsNotTheEndOfTheInput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := readLines(t.Context(), unwindingReader{}, true, 1, 100)
		synctest.Wait()
		select {
		case <-s.lines:
			t.Error("the input has ended without an error")
		default:
		}
	})
}
