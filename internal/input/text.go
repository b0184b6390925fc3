package input

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ErrEncoding means that a text is damaged or has an unknown encoding. Errors that wrap ErrEncoding
// contain the number of the line.
var ErrEncoding = errors.New("not UTF-8 text")

// NewReader returns a reader of a text in UTF-8, or in UTF-16 with a byte-order mark. It yields UTF-8 without a mark,
// and with "\n" at the end of each line. Any other encoding is an ErrEncoding.
func NewReader(in io.Reader) io.Reader {
	// The validator is not the fallback of BOMOverride, because it must also check what follows the mark of UTF-8.
	decoder := transform.Chain(unicode.BOMOverride(transform.Nop), encoding.UTF8Validator)
	return &lineReader{in: transform.NewReader(in, decoder), line: 1}
}

// Text is like NewReader, for a file that is in memory.
func Text(b []byte) ([]byte, error) { return io.ReadAll(NewReader(bytes.NewReader(b))) }

// lineReader converts all line endings to "\n", and counts the lines for its errors.
type lineReader struct {
	in   io.Reader
	line int
	cr   bool // the last byte was a carriage return, so a "\n" after it does not end another line
	err  error
}

// Read implements io.Reader.
func (r *lineReader) Read(p []byte) (int, error) {
	if r.err != nil {
		return 0, r.err
	}
	n, err := r.in.Read(p)
	text := p[:0]
	for _, c := range p[:n] {
		switch {
		case c == 0: // valid in UTF-8, but no text has it
			return len(text), r.refuse("it has zero bytes, like UTF-16 without a byte-order mark or UTF-32")
		case c == '\n' && r.cr:
		case c == '\n', c == '\r':
			text = append(text, '\n')
			r.line++
		default:
			text = append(text, c)
		}
		r.cr = c == '\r'
	}
	if errors.Is(err, encoding.ErrInvalidUTF8) {
		err = r.refuse("it is damaged or has another encoding, such as Latin-1")
	}
	return len(text), err
}

// refuse returns an ErrEncoding for the current line. All further reads return it, too.
func (r *lineReader) refuse(cause string) error {
	r.err = fmt.Errorf("line %d: %w: %s; save the file as UTF-8", r.line, ErrEncoding, cause)
	return r.err
}
