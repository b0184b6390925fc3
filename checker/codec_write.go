package checker

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/lockstep-log/lockstep/internal/input"
)

// The file format is JSON lines:
//
//	first line    {"format":"lockstep-history","version":1,"meta":{...}}
//	other lines   {"group":{...}}, {"op":{...}}, {"event":{...}}, {"sample":{...}} or {"log":{...}};
//	              a log is followed by its records, each as {"record":{...}}
//	last line     {"end":{"lines":N}}, where N is the number of lines between the first and the last
//
// Numbers beyond 2^53 are text, because programs such as jq would round them (see input.Exact).
//
// A value or a key may have any bytes. If it is not valid UTF-8 or begins with "base64:", it is
// written as "base64:" followed by its standard base64 encoding.
const (
	formatName    = "lockstep-history"
	formatVersion = 1
	base64Prefix  = "base64:"
)

// maxLineBytes is the longest allowed line of a history file.
const maxLineBytes = 64 << 20

type header struct {
	Format  string `json:"format"`
	Version int    `json:"version"`
	Meta    Meta   `json:"meta"`
}

// line is any line of a history file except the first. Exactly one of its fields is set.
type line struct {
	Group  *Group     `json:"group,omitempty"`
	Op     *Op        `json:"op,omitempty"`
	Event  *Event     `json:"event,omitempty"`
	Sample *Sample    `json:"sample,omitempty"`
	Log    *Log       `json:"log,omitempty"`
	Record *LogRecord `json:"record,omitempty"`
	End    *end       `json:"end,omitempty"`
}

type end struct {
	Lines uint64 `json:"lines"`
}

// errNoLog means that a record comes before any log.
var errNoLog = errors.New("a record belongs after its log")

// Writer writes a history during a run. After an error all later calls return that error.
type Writer struct {
	w     *bufio.Writer
	line  *bytes.Buffer // the line that is written now
	json  *json.Encoder // writes to the field line
	lines uint64
	err   error
}

// NewWriter returns a Writer and writes the header.
func NewWriter(w io.Writer, meta Meta) *Writer {
	out := &Writer{w: bufio.NewWriterSize(w, 1<<16), line: new(bytes.Buffer)}
	out.json = json.NewEncoder(out.line)
	out.json.SetEscapeHTML(false)
	out.encode(header{formatName, formatVersion, meta})
	return out
}

// encode writes a value as one line.
func (w *Writer) encode(v any) {
	w.line.Reset()
	err := w.json.Encode(v)
	if err == nil {
		_, err = w.w.Write(input.Exact(w.line.Bytes()))
	}
	w.keep(err)
}

func (w *Writer) keep(err error) {
	if w.err == nil && err != nil {
		w.err = fmt.Errorf("write the history: %w", err)
	}
}

func (w *Writer) write(l line) {
	if w.err == nil {
		w.lines++
		w.encode(l)
	}
}

// Group writes the description of a group.
func (w *Writer) Group(g Group) error {
	w.write(line{Group: &g})
	return w.err
}

// Op writes a finished operation.
func (w *Writer) Op(o Op) error {
	o.Values, o.Keys = escapeAll(o.Values), escapeAll(o.Keys)
	if slices.ContainsFunc(o.Fetched, func(r FetchedRecord) bool { return needsEscape(r.Value) }) {
		o.Fetched = slices.Clone(o.Fetched)
		for i := range o.Fetched {
			o.Fetched[i].Value = escape(o.Fetched[i].Value)
		}
	}
	w.write(line{Op: &o})
	return w.err
}

// Event writes an event.
func (w *Writer) Event(e Event) error {
	e.Text = strings.ToValidUTF8(e.Text, "?")
	w.write(line{Event: &e})
	return w.err
}

// Sample writes a sample of an in-sync set.
func (w *Writer) Sample(s Sample) error {
	w.write(line{Sample: &s})
	return w.err
}

// Log writes the agreed log of a partition.
func (w *Writer) Log(l Log) error {
	w.write(line{Log: &l})
	for i := range l.Records {
		r := l.Records[i]
		r.Value = escape(r.Value)
		w.write(line{Record: &r})
	}
	return w.err
}

// Close writes the end record. Without the end record ReadHistory refuses the file as truncated.
func (w *Writer) Close() error {
	lines := w.lines
	w.write(line{End: &end{lines}})
	if w.err == nil {
		w.keep(w.w.Flush())
	}
	return w.err
}

// WriteHistory writes a whole history.
func WriteHistory(to io.Writer, h *History) error {
	w := NewWriter(to, h.Meta) // Close returns the first error of all these calls
	for i := range h.Groups {
		_ = w.Group(h.Groups[i])
	}
	for i := range h.Ops {
		_ = w.Op(h.Ops[i])
	}
	for i := range h.Events {
		_ = w.Event(h.Events[i])
	}
	for i := range h.Samples {
		_ = w.Sample(h.Samples[i])
	}
	for i := range h.Logs {
		_ = w.Log(h.Logs[i])
	}
	return w.Close()
}

func needsEscape(s string) bool {
	return !utf8.ValidString(s) || strings.HasPrefix(s, base64Prefix)
}

// escapeAll escapes a list. It returns the same list if there is nothing to escape.
func escapeAll(list []string) []string {
	if !slices.ContainsFunc(list, needsEscape) {
		return list
	}
	list = slices.Clone(list)
	for i, s := range list {
		list[i] = escape(s)
	}
	return list
}

func escape(s string) string {
	if !needsEscape(s) {
		return s
	}
	return base64Prefix + base64.StdEncoding.EncodeToString([]byte(s))
}

func unescape(s string) (string, error) {
	rest, ok := strings.CutPrefix(s, base64Prefix)
	if !ok {
		return s, nil
	}
	b, err := base64.StdEncoding.Strict().DecodeString(rest)
	if err != nil {
		return "", fmt.Errorf("value %.40q: %w", s, err)
	}
	return string(b), nil
}
