package testreport

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"io"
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
	inSuite := false
	for {
		token, err := d.Token()
		if err != nil {
			return
		}
		switch start, is := token.(xml.StartElement); {
		case !is:
		case start.Name.Local == "testsuites" || start.Name.Local == "testsuite":
			inSuite = true
			r.junit.Counted = true
		case !inSuite:
			return
		case start.Name.Local == "testcase":
			var c junitCase
			switch {
			case d.DecodeElement(&c, &start) != nil:
			case c.Name == "":
				r.junit.Interrupted++
			default:
				r.junit.add(c.test())
			}
		}
	}
}

func (c *junitCase) test() Test {
	t := Test{Name: c.Name, Outcome: Passed}
	if c.Class != "" && c.Class != c.Name {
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
