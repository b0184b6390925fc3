package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// inputLines splits the input of the command produce into lines. It also counts the lines that it
// had to change, and those that are not valid text.
type inputLines struct {
	lines  chan []byte
	failed error // error of the input; only valid after the channel `lines` was closed

	raw      bool
	maxBytes int
	encoding string       // encoding of the byte-order mark, or ""; set before the first line is sent
	read     int          // number of lines so far, including the current one
	returns  atomic.Int64 // lines from which a carriage return was removed
	damaged  atomic.Int64 // lines with an invalid character, which was replaced
	foreign  atomic.Int64 // lines that are not UTF-8, and were sent unchanged
	zeros    atomic.Int64 // lines with a zero byte, which were sent unchanged
}

// readLines reads lines in a goroutine, ahead of the sender. So the sender can see which lines are
// already available, and need not wait for a line that the user has yet to type. A line that does
// not fit into a batch of maxBytes is an error.
func readLines(ctx context.Context, in io.Reader, raw bool, ahead, maxBytes int) *inputLines {
	t := &inputLines{lines: make(chan []byte, ahead), raw: raw, maxBytes: maxBytes}
	go func() {
		t.failed = t.scan(ctx, in)
		close(t.lines) // not deferred, because a panic would then look like the end of the input
	}()
	return t
}

func (t *inputLines) scan(ctx context.Context, in io.Reader) error {
	if !t.raw {
		in, t.encoding = unmark(in)
	}
	s := bufio.NewScanner(in)
	s.Buffer(nil, t.maxBytes+2) // 2 more bytes for the line ending
	s.Split(wholeLine)
	for s.Scan() {
		t.read++
		line := t.clean(s.Bytes())
		if t.read == 1 && t.encoding == "UTF-16" && bytes.HasPrefix(line, []byte{0}) {
			// The little-endian mark of UTF-32 is that of UTF-16 and a zero.
			return usage{errors.New("the input is in UTF-32; convert it to UTF-8, or send it unchanged with --raw")}
		}
		if len(line) > t.maxBytes {
			return t.tooLong(t.read)
		}
		select {
		case t.lines <- bytes.Clone(line):
		case <-ctx.Done():
			return nil // no error is returned, because the caller handles the end of ctx
		}
	}
	switch err := s.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return t.tooLong(t.read + 1)
	case err != nil:
		return fmt.Errorf("standard input, after line %d: %w", t.read, err)
	}
	return nil
}

// unmark decodes a text that begins with a byte-order mark, and names its encoding. Other input stays as it is, because
// records need not be text.
func unmark(in io.Reader) (text io.Reader, encoding string) {
	b := bufio.NewReader(in)
	// The decoder waits for three bytes, but a line from a terminal may be shorter. No mark begins below 0xEF.
	if first, err := b.Peek(1); err != nil || first[0] < 0xEF {
		return b, ""
	}
	mark, _ := b.Peek(3) // fewer bytes are no mistake
	switch {
	case bytes.HasPrefix(mark, []byte("\ufeff")):
		encoding = "UTF-8"
	case bytes.HasPrefix(mark, []byte("\xff\xfe")), bytes.HasPrefix(mark, []byte("\xfe\xff")):
		encoding = "UTF-16"
	}
	return transform.NewReader(b, unicode.BOMOverride(transform.Nop)), encoding
}

func (t *inputLines) tooLong(line int) error {
	return usage{fmt.Errorf("line %d is longer than %d bytes, the maximum size of a batch; "+
		"raise --batch-bytes, and keep tuning.maxBatchBytes of the nodes (default 1 MiB) above it", line, t.maxBytes)}
}

// wholeLine is a bufio.SplitFunc that splits after each line feed and keeps it.
func wholeLine(data []byte, atEOF bool) (advance int, token []byte, err error) {
	if i := bytes.IndexByte(data, '\n'); i >= 0 {
		return i + 1, data[:i+1], nil
	}
	if atEOF && len(data) > 0 {
		return len(data), data, nil
	}
	return 0, nil, nil
}

// clean removes the line feed at the end of a line. Unless --raw is set, it also removes a carriage
// return before the line feed, and counts changed lines and lines with invalid text. The method
// `changes` tells the user these numbers.
func (t *inputLines) clean(line []byte) []byte {
	line, ended := bytes.CutSuffix(line, []byte("\n"))
	if t.raw {
		return line
	}
	if ended && bytes.HasSuffix(line, []byte("\r")) {
		line = line[:len(line)-1]
		t.returns.Add(1)
	}
	switch {
	case t.encoding == "UTF-16" && bytes.ContainsRune(line, '\uFFFD'):
		t.damaged.Add(1)
	case !utf8.Valid(line):
		t.foreign.Add(1)
	case bytes.IndexByte(line, 0) >= 0:
		t.zeros.Add(1)
	}
	return line
}

// changes describes how the lines that were sent differ from the input.
func (t *inputLines) changes() (all []string) {
	report := func(format string, args ...any) { all = append(all, fmt.Sprintf(format, args...)) }
	if t == nil {
		return nil
	}
	if n := t.zeros.Load(); n > 0 {
		report("with zero bytes, like UTF-16 without a byte-order mark, sent unchanged: %s", plural(int(n), "line"))
	}
	if n := t.foreign.Load(); n > 0 {
		report("not UTF-8, sent unchanged: %s", plural(int(n), "line"))
	}
	if t.encoding == "UTF-8" {
		report("changed: the byte-order mark at the beginning was removed; --raw keeps it")
	} else if t.encoding != "" {
		report("changed: the text is %s and was sent as UTF-8; --raw sends it unchanged", t.encoding)
	}
	if n := t.damaged.Load(); n > 0 {
		report("changed: %s contained invalid characters, which were replaced by \uFFFD", plural(int(n), "line"))
	}
	if n := t.returns.Load(); n > 0 {
		report("changed: the carriage return at the end of %s was removed; --raw keeps it", plural(int(n), "line"))
	}
	return all
}
