package input

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
	"golang.org/x/text/transform"
)

// ErrEncoding means that a text is damaged or has an unknown encoding. Errors that wrap ErrEncoding
// contain the number of the line.
var ErrEncoding = errors.New("not UTF-8 text")

// form is an encoding of text.
type form struct {
	name     string
	mark     string // the byte-order mark
	encoding encoding.Encoding
}

// forms has the encodings with a byte-order mark. UTF-32 must come before UTF-16: the little-endian
// mark of UTF-32 begins with that of UTF-16.
var forms = []form{
	{"UTF-8", "\xef\xbb\xbf", encoding.Nop},
	{"UTF-32", "\xff\xfe\x00\x00", utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM)},
	{"UTF-32", "\x00\x00\xfe\xff", utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM)},
	{"UTF-16", "\xff\xfe", unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)},
	{"UTF-16", "\xfe\xff", unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)},
}

// Unmark removes a byte-order mark and decodes the text after it to UTF-8. It returns the name of
// the encoding. If there is no mark, the name is "" and the text is not decoded. It reads only the
// bytes that it needs to recognise a mark, so it does not wait for further input from a terminal.
func Unmark(in io.Reader) (text io.Reader, name string) {
	b := bufio.NewReaderSize(in, 64<<10)
	for i := range forms {
		f := &forms[i]
		if !begins(b, f.mark) {
			continue
		}
		_, _ = b.Discard(len(f.mark)) // Discard cannot fail, because the bytes are in the buffer
		if f.encoding == encoding.Nop {
			return b, f.name
		}
		return transform.NewReader(b, f.encoding.NewDecoder()), f.name
	}
	return b, ""
}

// begins reports whether the text begins with a mark. It stops reading at the first byte that
// differs. If the text comes from a terminal, reading further would wait for the next input of the
// user.
func begins(b *bufio.Reader, mark string) bool {
	for n := 1; n <= len(mark); n++ {
		if have, _ := b.Peek(n); string(have) != mark[:n] {
			return false
		}
	}
	return true
}

// NewReader returns a reader that converts a file to UTF-8 without a byte-order mark and with "\n"
// at the end of each line. It recognises UTF-16 and UTF-32 even without a mark, by the zero bytes
// next to the first characters. This works because all formats of this project begin with an ASCII
// character. If the file has another encoding, such as Latin-1, reading returns an ErrEncoding with
// the number of the line. The same happens if a file in UTF-16 has no mark and its second character
// is above U+00FF, because such a file looks like a damaged file in UTF-8.
func NewReader(in io.Reader) io.Reader {
	text, name := Unmark(in)
	var refused error
	if b, ok := text.(*bufio.Reader); ok && name == "" {
		var f *form
		if f, refused = unmarked(b); f != nil {
			text, name = transform.NewReader(b, f.encoding.NewDecoder()), f.name
		}
	}
	return transform.NewReader(text, &cleaner{line: 1, decoded: name != "" && name != "UTF-8", refused: refused})
}

// unmarked detects UTF-16 and UTF-32 without a byte-order mark, in a text that begins with an ASCII
// character. The zero bytes next to the first characters show the encoding. For any other text,
// both results are nil, except in the following case.
//
// If only the first character has a zero byte, `unmarked` returns an error instead of guessing. The
// text may be in UTF-16, with a second character above U+00FF, or it may be a damaged file in
// UTF-8. A wrong guess could remain unnoticed: if a damaged file in UTF-8 began with "#" and were
// decoded as UTF-16, it would have no line ends, and all of it would be a comment.
func unmarked(b *bufio.Reader) (*form, error) {
	first, _ := b.Peek(4)
	var zeros []byte
	for _, c := range first {
		zeros = append(zeros, "x0"[map[bool]int{true: 1}[c == 0]])
	}
	at := map[string]int{"x000": 1, "000x": 2, "x0x0": 3, "x0": 3, "0x0x": 4, "0x": 4}[string(zeros)]
	switch {
	case at > 0:
		return &forms[at], nil
	case len(first) > 1 && (first[0] == 0) != (first[1] == 0):
		return nil, fmt.Errorf("line 1: %w: it looks like UTF-16 without a byte-order mark; save the file as UTF-8", ErrEncoding)
	}
	return nil, nil
}

// Text is like NewReader, for a file that is in memory.
func Text(b []byte) ([]byte, error) { return io.ReadAll(NewReader(bytes.NewReader(b))) }

// cleaner checks UTF-8 and converts all line endings to "\n".
type cleaner struct {
	line    int
	decoded bool  // the text was decoded from UTF-16 or UTF-32, and invalid characters became U+FFFD
	cr      bool  // the last byte was a carriage return, so a "\n" after it does not end another line
	refused error // if set, the text is not read, and this error is returned
}

// Reset implements transform.Transformer.
func (c *cleaner) Reset() { c.line, c.cr = 1, false }

// Transform implements transform.Transformer.
func (c *cleaner) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	if c.refused != nil {
		return 0, 0, c.refused
	}
	for nSrc < len(src) {
		r, size := rune(src[nSrc]), 1
		if r >= utf8.RuneSelf {
			if !atEOF && !utf8.FullRune(src[nSrc:]) {
				return nDst, nSrc, transform.ErrShortSrc
			}
			r, size = utf8.DecodeRune(src[nSrc:])
		}
		switch {
		case r == utf8.RuneError && size == 1:
			return nDst, nSrc, fmt.Errorf("line %d: %w: it holds the byte 0x%X; save the file as UTF-8", c.line, ErrEncoding, src[nSrc])
		case r == utf8.RuneError && c.decoded:
			return nDst, nSrc, fmt.Errorf("line %d: %w: a character is damaged; save the file as UTF-8", c.line, ErrEncoding)
		case r == '\n' && c.cr:
			c.cr = false
			nSrc++
			continue
		case nDst+size > len(dst):
			return nDst, nSrc, transform.ErrShortDst
		}
		copy(dst[nDst:], src[nSrc:nSrc+size])
		if c.cr = r == '\r'; c.cr {
			dst[nDst] = '\n'
		}
		if dst[nDst] == '\n' {
			c.line++
		}
		nDst += size
		nSrc += size
	}
	return nDst, nSrc, nil
}
