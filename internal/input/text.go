package input

import (
	"bufio"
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
// and with "\n" at the end of each line. Any other encoding, or a damaged character, is an ErrEncoding.
func NewReader(in io.Reader) io.Reader {
	// The validator is not the fallback of BOMOverride, because it must also check what follows the mark of UTF-8.
	decoder := transform.Chain(unicode.BOMOverride(transform.Nop), encoding.UTF8Validator)
	b := bufio.NewReader(in)
	first, err := b.Peek(1)
	if err != nil {
		return &lineReader{err: err}
	}
	// Both marks of UTF-16 begin with a byte that UTF-8 never has.
	return &lineReader{in: transform.NewReader(b, decoder), utf16: first[0] >= 0xFE, line: 1}
}

// Text is like NewReader, for a file that is in memory.
func Text(b []byte) ([]byte, error) { return io.ReadAll(NewReader(bytes.NewReader(b))) }

// lineReader converts all line endings to "\n", and counts the lines for its errors.
type lineReader struct {
	in    io.Reader
	utf16 bool // the decoder has replaced damaged characters with U+FFFD
	line  int
	last  [2]byte // the two bytes before the next one
	err   error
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
		case r.utf16 && string([]byte{r.last[0], r.last[1], c}) == "\ufffd":
			return len(text), r.refuse("it is in UTF-16, and a character is damaged")
		case c == '\n' && r.last[1] == '\r': // the line has already ended
		case c == '\n', c == '\r':
			text = append(text, '\n')
			r.line++
		default:
			text = append(text, c)
		}
		r.last = [2]byte{r.last[1], c}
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
