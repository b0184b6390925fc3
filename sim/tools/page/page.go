// Package page writes the story of a run as one HTML page, which needs no other file and no
// network.
//
//	err := page.Write(file, &page.Page{Title: "mixed, seed 7", Story: story, Text: explanation})
//
// # Reading order
//
//   - page.go: writes the page and limits its size. page.html is the template of the page.
//   - data.go: the data of the run, in columns. kinds.go groups the kinds of events.
//   - sequence.go: the diagram of the requests around a fault.
//   - script/: the program of the page. data.js unpacks the columns, model.js answers questions
//     about them, lanes.js decides where everything is drawn. The other files draw the run and
//     handle the reader's input.
//
// # Promises
//
//   - The page loads nothing and sends nothing. Its content security policy forbids it.
//   - Text of a run, such as the value of a record, is never interpreted as HTML.
//   - The same run gives the same bytes.
//   - A page is smaller than 5 MB, apart from Pictures. If a run has too many events, the page
//     shows a part of it around the violation, and says so.
package page

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"encoding/json"
	"html/template"
	"io"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/models/isolation"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// Page is the content of a page.
type Page struct {
	Title string
	Story *story.Story
	// Text is the explanation of the failure. If it is empty and the run failed, the page explains
	// its main violation.
	Text string
	// Pictures, such as the diagrams of the library porcupine, are shown inside the page.
	Pictures []Picture
}

// Picture is a complete HTML page that is shown inside a frame.
type Picture struct{ Title, HTML string }

// mostBytes limits the size of the compressed data of a run in a page. Pictures do not count.
const mostBytes = 4_800_000

//go:embed page.html style.css script
var files embed.FS

var frame = template.Must(template.ParseFS(files, "page.html"))

// scripts are the names of the files in script/, in the order in which they run.
var scripts = []string{
	"data", "model", "lanes", "theme", "marks", "draw", "clients", "messages", "links", "axis", "overview", "view", "panel", "legend",
	"search", "input", "main",
}

// Write writes the page as HTML.
func Write(w io.Writer, p *Page) error { return write(w, p, mostBytes) }

// write writes the page as HTML. The parameter `most` limits the size of the packed data in bytes,
// not counting the pictures. If the data is larger, the page omits events.
func write(w io.Writer, p *Page, most int) error {
	program := program()
	text := p.Text
	if text == "" {
		var err error
		if text, err = explain(p.Story); err != nil {
			return err
		}
	}
	data, err := pack(p, most)
	if err != nil {
		return err
	}
	// The page's Content-Security-Policy lets the browser run only this script. But pictures are HTML
	// pages with scripts of their own. If the page has pictures, the policy must therefore allow all
	// scripts. The scripts of the pictures run in a frame that has no access to the page.
	sum := sha256.Sum256([]byte(program))
	allowed := "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
	if len(p.Pictures) > 0 {
		allowed = "'unsafe-inline'"
	}
	headline, rest, _ := strings.Cut(text, "\n")
	word, class := verdict(p.Story)
	return frame.Execute(w, map[string]any{
		"Title": p.Title, "Headline": headline, "Text": rest, "Cycle": cycleOf(p.Story, headline), "Sequence": sequenceOf(p.Story, headline),
		"Data":    template.HTML(data), // base64 contains no HTML
		"Verdict": word, "Class": class,
		"Policy":  "default-src 'none'; style-src 'unsafe-inline'; img-src data:; frame-src 'self'; script-src " + allowed,
		"Style":   template.CSS(read("style.css")),
		"Program": template.JS(program),
	})
}

// cycleOf returns the cycle of transactions in the violation that a headline is about, or nil.
func cycleOf(s *story.Story, headline string) []isolation.Link {
	if v := violationOf(s, headline); v != nil {
		return isolation.CycleIn(v.Message)
	}
	return nil
}

// violationOf returns the violation that a headline is about, or nil.
func violationOf(s *story.Story, headline string) *checker.Violation {
	if s == nil || len(s.ToExplain()) == 0 {
		return nil
	}
	for _, v := range slices.Concat([]checker.Violation{s.Main()}, s.ToExplain()) {
		if title, _, _ := strings.Cut(v.Message, "\n"); strings.Contains(headline, title) {
			return &v
		}
	}
	return nil
}

// verdict returns the result of a run in a word or two, and the style in which the page shows it.
func verdict(s *story.Story) (text, class string) {
	switch {
	case s == nil || len(s.ToExplain()) == 0:
		return "passed", "good"
	case len(s.Violations) == 0:
		return "expected violation", "expected"
	default:
		return "failed", "bad"
	}
}

func read(name string) string {
	b, err := files.ReadFile(name)
	if err != nil {
		panic(err) // impossible, because the file is embedded
	}
	return string(b)
}

func program() string {
	var b strings.Builder
	b.WriteString("\"use strict\";\n")
	for _, name := range scripts {
		b.WriteString(read("script/" + name + ".js"))
	}
	return b.String()
}

// explain returns the explanation that a page shows if Page.Text is empty.
func explain(s *story.Story) (string, error) {
	if s == nil || len(s.ToExplain()) == 0 {
		return "The run passed: no check found a violation.", nil
	}
	x := story.Explanation{Story: s, Violation: s.Main(), Others: len(s.ToExplain()) - 1, Lines: mostLines}
	var b strings.Builder
	err := x.Write(&b)
	return strings.TrimSpace(b.String()), err
}

// pack returns the data of a page as compressed JSON in base64. If the data without the pictures
// would take more than `most` bytes, pack omits events that are far from the violation.
func pack(p *Page, most int) (string, error) {
	s := p.Story
	if s == nil {
		s = &story.Story{}
	}
	pictures := 0
	if len(p.Pictures) > 0 {
		packed, err := compress(&data{Pictures: p.Pictures})
		if err != nil {
			return "", err
		}
		pictures = len(packed)
	}
	from, to := 0, len(s.Events)
	for {
		packed, err := compress(newData(s, p.Pictures, from, to))
		count, size := to-from, len(packed)-pictures
		if err != nil || size <= most || count <= 1 {
			return packed, err
		}
		// The size of the packed data is about proportional to the number of events.
		count = min(int(int64(count)*int64(most)*9/10/int64(size)), count-1)
		from, to = around(s, count)
	}
}

// around returns the range of `count` events that the page shows. Most of them are before the first
// violation, and the rest after it. If there is no violation, they are the last events of the run.
func around(s *story.Story, count int) (from, to int) {
	to = len(s.Events)
	if all := s.ToExplain(); len(all) > 0 && all[0].AtNs != 0 {
		to = min(s.IndexAt(all[0].AtNs)+1+count/5, to)
	}
	from = max(to-count, 0)
	return from, min(from+count, len(s.Events))
}

func compress(d *data) (string, error) {
	plain, err := json.Marshal(d)
	if err != nil {
		return "", err
	}
	var b bytes.Buffer
	w, err := gzip.NewWriterLevel(&b, gzip.DefaultCompression)
	if err != nil {
		return "", err
	}
	if _, err = w.Write(plain); err != nil {
		return "", err
	}
	if err = w.Close(); err != nil {
		return "", err
	}
	return base64.StdEncoding.EncodeToString(b.Bytes()), nil
}
