package checker

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"

	"github.com/lockstep-log/lockstep/internal/input"
)

// If a file does not have the format of a history, ReadHistory returns an error that wraps one of
// these errors. The message of the returned error has the number of the line and says what to do.
var (
	// ErrFormat means that the file does not begin like a history.
	ErrFormat = errors.New("not a lockstep history")
	// ErrVersion means that this program does not support the version of the history.
	ErrVersion = errors.New("history of another version")
	// ErrTruncated means that the file ends before its end record.
	ErrTruncated = errors.New("truncated history")
	// ErrMalformed means that a line does not follow the format.
	ErrMalformed = errors.New("malformed history")
)

// ReadHistory reads a history and validates it. An unknown field and a missing end record are
// errors. Blank lines, quoted numbers and UTF-16 with a byte-order mark are accepted, because editors
// and scripts may write them.
func ReadHistory(r io.Reader) (*History, error) {
	d := &decoder{in: bufio.NewScanner(input.NewReader(r)), h: &History{}}
	d.in.Buffer(make([]byte, 0, 1<<16), maxLineBytes)
	d.in.Split(d.split)
	if err := d.header(); err != nil {
		return nil, err
	}
	for !d.done {
		if err := d.next(); err != nil {
			return nil, err
		}
	}
	if d.scanned() {
		return nil, fmt.Errorf("line %d: %w: something follows the end record; two histories in one file must be split", d.n, ErrMalformed)
	}
	if err := d.in.Err(); err != nil {
		return nil, d.unread(err)
	}
	if err := d.h.Validate(); err != nil {
		return nil, err
	}
	return d.h, nil
}

type decoder struct {
	in    *bufio.Scanner
	n     uint64 // number of the last line that was read, from 1
	lines uint64 // number of lines that were read and are not blank
	blank int    // bytes of the blank lines since the last other line
	seen  int    // bytes of the current line in which split has found no end
	h     *History
	done  bool
}

// maxBlankBytes limits the blank lines in a row, so that a large file with nothing else is not read to its end.
const maxBlankBytes = 1 << 20

// split is bufio.ScanLines with that limit. It searches each byte of a long line only once.
func (d *decoder) split(data []byte, atEOF bool) (int, []byte, error) {
	if d.blank > maxBlankBytes {
		return 0, nil, fmt.Errorf("%w: more than %d bytes of blank lines", ErrMalformed, maxBlankBytes)
	}
	if !atEOF && bytes.IndexByte(data[d.seen:], '\n') < 0 {
		d.seen = len(data)
		return 0, nil, nil
	}
	d.seen = 0
	return bufio.ScanLines(data, atEOF)
}

// scanned reads the next line that is not blank. It reports whether there is one.
func (d *decoder) scanned() bool {
	for d.in.Scan() {
		d.n++
		if len(bytes.TrimSpace(d.in.Bytes())) > 0 {
			d.lines++
			d.blank = 0
			return true
		}
		d.blank += len(d.in.Bytes()) + 1
	}
	return false
}

// unread returns the error for a line that cannot be read.
func (d *decoder) unread(err error) error {
	switch {
	case errors.Is(err, input.ErrEncoding) && d.lines == 0: // err already has the number of the line
		return fmt.Errorf("%w: %w", ErrFormat, err)
	case errors.Is(err, input.ErrEncoding):
		return fmt.Errorf("%w: %w", ErrMalformed, err)
	case errors.Is(err, bufio.ErrTooLong) && d.lines == 0:
		return fmt.Errorf("line %d: %w: longer than %d bytes; give the file that `--history` wrote",
			d.n+1, ErrFormat, maxLineBytes)
	case errors.Is(err, bufio.ErrTooLong):
		return fmt.Errorf("line %d: %w: longer than %d bytes; record smaller batches or fetches", d.n+1, ErrMalformed, maxLineBytes)
	default:
		return fmt.Errorf("line %d: read the history: %w", d.n+1, err)
	}
}

// scan returns the next line that is not blank.
func (d *decoder) scan() ([]byte, error) {
	if d.scanned() {
		return d.in.Bytes(), nil
	}
	switch err := d.in.Err(); {
	case err != nil:
		return nil, d.unread(err)
	case d.lines == 0:
		return nil, fmt.Errorf("line 1: %w: the file is empty; give the file that `--history` wrote", ErrFormat)
	default:
		return nil, fmt.Errorf("line %d: %w: the end record is missing, so the recorder did not finish; record the run again", d.n+1, ErrTruncated)
	}
}

func (d *decoder) header() error {
	b, err := d.scan()
	if err != nil {
		return err
	}
	var probe struct {
		Format  string `json:"format"`
		Version int    `json:"version"`
	}
	if err := json.Unmarshal(input.JSON(b, reflect.TypeOf(probe)), &probe); d.in.Err() != nil {
		return d.malformed(err)
	} else if err != nil || probe.Format != formatName {
		return fmt.Errorf("line 1: %w: it does not begin with {\"format\":%q}; give the file that `--history` wrote", ErrFormat, formatName)
	}
	if probe.Version != formatVersion {
		return fmt.Errorf("line 1: %w: version %d, this program reads %d; check it with the program that wrote it", ErrVersion, probe.Version, formatVersion)
	}
	h, err := strict[header](b)
	if err != nil {
		return d.malformed(err)
	}
	d.h.Meta = h.Meta
	return nil
}

func (d *decoder) malformed(err error) error {
	if cause := d.in.Err(); cause != nil { // reading failed before the end of the line
		return d.unread(cause)
	}
	return fmt.Errorf("line %d: %w: %w; the file was edited or damaged: record the run again", d.n, ErrMalformed, err)
}

// strict decodes a line and refuses unknown fields. If that fails, it converts quoted numbers and
// tries again. Lines that Writer wrote need only the first attempt.
func strict[T any](b []byte) (T, error) {
	v, err := decode[T](b)
	if err == nil {
		return v, nil
	}
	if spelled := input.JSON(b, reflect.TypeFor[T]()); !bytes.Equal(spelled, b) {
		return decode[T](spelled)
	}
	return v, err
}

func decode[T any](b []byte) (v T, err error) {
	dec := json.NewDecoder(bytes.NewReader(b))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&v); err != nil {
		return v, err
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return v, errors.New("more than one object in the line")
	}
	return v, nil
}

func (d *decoder) next() error {
	b, err := d.scan()
	if err != nil {
		return err
	}
	l, err := strict[line](b)
	if err != nil {
		// If the line is incomplete and it is the last one, the file is truncated.
		if errors.Is(err, io.ErrUnexpectedEOF) && !d.scanned() && d.in.Err() == nil {
			return fmt.Errorf("line %d: %w: the line is cut off, so the recorder did not finish; record the run again", d.n, ErrTruncated)
		}
		return d.malformed(err)
	}
	if l.fields() != 1 {
		return d.malformed(fmt.Errorf("a line holds one record, this one holds %d", l.fields()))
	}
	if err := d.take(&l); err != nil {
		return d.malformed(err)
	}
	return nil
}

func (l *line) fields() int {
	n := 0
	for _, set := range []bool{l.Group != nil, l.Op != nil, l.Event != nil, l.Sample != nil, l.Log != nil, l.Record != nil, l.End != nil} {
		if set {
			n++
		}
	}
	return n
}

func (d *decoder) take(l *line) (err error) {
	h := d.h
	switch {
	case l.Group != nil:
		h.Groups = append(h.Groups, *l.Group)
	case l.Op != nil:
		err = unescapeOp(l.Op)
		h.Ops = append(h.Ops, *l.Op)
	case l.Event != nil:
		if l.Event.Kind == EventNone {
			return errors.New("an event without a kind")
		}
		h.Events = append(h.Events, *l.Event)
	case l.Sample != nil:
		h.Samples = append(h.Samples, *l.Sample)
	case l.Log != nil:
		h.Logs = append(h.Logs, *l.Log)
	case l.Record != nil:
		if len(h.Logs) == 0 {
			return errNoLog
		}
		log := &h.Logs[len(h.Logs)-1]
		l.Record.Value, err = unescape(l.Record.Value)
		log.Records = append(log.Records, *l.Record)
	default:
		d.done = true
		if got := d.lines - 2; l.End.Lines != got {
			return fmt.Errorf("the end record counts %d lines, the file has %d", l.End.Lines, got)
		}
	}
	return err
}

func unescapeOp(o *Op) (err error) {
	for _, list := range [][]string{o.Values, o.Keys} {
		for i := range list {
			if list[i], err = unescape(list[i]); err != nil {
				return err
			}
		}
	}
	for i := range o.Fetched {
		if o.Fetched[i].Value, err = unescape(o.Fetched[i].Value); err != nil {
			return err
		}
	}
	return nil
}
