package testreport

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"errors"
	"io"
	"regexp"
	"strconv"
	"strings"
	"unicode"
)

type junitCase struct {
	Class    string `xml:"classname,attr"`
	Name     string `xml:"name,attr"`
	Children []struct {
		XMLName xml.Name
		Message string `xml:"message,attr"`
		Text    string `xml:",chardata"`
	} `xml:",any"`
}

// junit reads JUnit's XML.
type junit struct {
	Report

	claimed int // the failures according to the totals in the files
}

// junitNodeTotal matches a comment in which node --test gives its totals.
var junitNodeTotal = regexp.MustCompile(`^ (?:fail|cancelled) (\d{1,7}) $`)

// JUnit reads a file that the suite has written, as far as it is JUnit's XML.
func (r *Reader) JUnit(text []byte) {
	text = bytes.Map(func(c rune) rune { // runners copy output that XML does not allow
		if unicode.IsControl(c) && c != '\n' {
			return ' '
		}
		return c
	}, escapes.ReplaceAll(text, nil))
	d := xml.NewDecoder(bytes.NewReader(text))
	d.Strict = false
	d.CharsetReader = func(_ string, in io.Reader) (io.Reader, error) { return in, nil }
	f := junitFile{junit: &r.junit}
	for f.next(d) {
	}
	if f.begun {
		r.junit.Files++
	}
	r.junit.claimed += max(f.inSuites, f.inComments-f.parents)
}

// junitFile is the state while one file is read.
type junitFile struct {
	*junit

	begun                bool
	depth                int // of the elements testsuite, which may be nested
	inSuites, inComments int // the failures according to the outermost of these, and according to the comments
	parents              int // the suites with failures; the comments also count those that are tests with subtests
}

// next reads an element. It returns false at the end, and if the file is not JUnit's.
func (f *junitFile) next(d *xml.Decoder) bool {
	token, err := d.Token()
	if err != nil {
		if f.begun && !errors.Is(err, io.EOF) {
			f.Unnamed++ // the rest may have had a failure
		}
		return false
	}
	switch t := token.(type) {
	case xml.Comment:
		if m := junitNodeTotal.FindSubmatch(t); m != nil && f.begun {
			n, _ := strconv.Atoi(string(m[1])) // it has only a few digits
			f.inComments += n
		}
	case xml.EndElement:
		if t.Name.Local == "testsuite" {
			f.depth--
		}
	case xml.StartElement:
		return f.element(d, &t)
	}
	return true
}

func (f *junitFile) element(d *xml.Decoder, start *xml.StartElement) bool {
	switch name := start.Name.Local; {
	case name == "testsuites" || name == "testsuite":
		f.begun = true
		f.Counted = true
		if name == "testsuite" {
			f.suite(start)
		}
	case !f.begun:
		return false
	case name == "testcase":
		var c junitCase
		if d.DecodeElement(&c, start) == nil {
			f.testCase(&c)
		}
	}
	return true
}

func (f *junitFile) suite(start *xml.StartElement) {
	failures := 0
	for _, a := range start.Attr {
		if n, err := strconv.ParseUint(a.Value, 10, 24); err == nil &&
			(a.Name.Local == "failures" || a.Name.Local == "errors") {
			failures += int(n)
		}
	}
	if f.depth == 0 {
		f.inSuites += failures
	}
	f.parents += min(failures, 1)
	f.depth++
}

func (j *junit) testCase(c *junitCase) {
	t := c.test()
	if c.Name == "" && t.Outcome != Failed {
		j.Interrupted++
		return
	}
	j.add(t)
	for _, child := range c.Children {
		// The totals of Surefire may include the failures of a test that has passed at last.
		if name := child.XMLName.Local; t.Name != "" &&
			(outcomeOf(name) == Failed || strings.HasPrefix(name, "flaky")) {
			j.named.count++
		}
	}
	if t.Name == "" {
		j.Unnamed++
	}
}

// end returns the report of all files, with what only the output shows.
func (j *junit) end(printed *Report) *Report {
	for _, t := range j.Tests { // a test that was tried again has several entries
		j.count(t.Outcome, 1)
	}
	j.Unnamed += max(j.claimed-j.named.count, min(printed.Unnamed, printed.Failed-j.named.count), 0)
	j.Complete = j.Failed > 0 && j.Unnamed == 0
	for _, t := range printed.With(Unfinished) {
		j.add(t)
	}
	j.Cached = printed.Cached
	return &j.Report
}

func (c *junitCase) test() Test {
	t := Test{Name: c.Name, Outcome: Passed}
	if c.Name == "" { // Surefire reports a failed @BeforeAll or @AfterAll in this way
		t.Name = c.Class
	} else if c.Class != "" && c.Class != c.Name {
		t.Name = c.Class + "." + c.Name
	}
	t.Name = strings.ReplaceAll(t.Name, "\n", " ")
	for _, child := range c.Children {
		if o := outcomeOf(child.XMLName.Local); o != Unfinished && t.Outcome != Failed {
			t.Outcome = o
			t.Reason = cmp.Or(child.Message, child.Text)
		}
	}
	return t
}
