package protocols

import (
	"bytes"
	"strings"
)

// firstLine returns the first line without its end, and its size with the end, which is incomplete if there is none.
func firstLine(head []byte) (line []byte, size int) {
	end := bytes.IndexByte(head, '\n')
	if end < 0 {
		return nil, incomplete
	}
	return bytes.TrimSuffix(head[:end], []byte("\r")), end + 1
}

func isUpper(c byte) bool  { return 'A' <= c && c <= 'Z' }
func isLower(c byte) bool  { return 'a' <= c && c <= 'z' }
func isLetter(c byte) bool { return isUpper(c) || isLower(c) }
func isDigit(c byte) bool  { return '0' <= c && c <= '9' }

func isWordByte(c byte) bool { return isLetter(c) || isDigit(c) || c == '_' }

// span returns how many bytes at the start of text are accepted.
func span[T string | []byte](text T, accept func(byte) bool) int {
	for i := range len(text) {
		if !accept(text[i]) {
			return i
		}
	}
	return len(text)
}

// consistsOf reports whether text is not empty and has only accepted bytes.
func consistsOf[T string | []byte](text T, accept func(byte) bool) bool {
	return len(text) > 0 && span(text, accept) == len(text)
}

func equalFold(text []byte, word string) bool {
	return len(text) == len(word) && bytes.EqualFold(text, []byte(word))
}

// vocabulary is a set of upper-case words. Each maps to itself, so that finding one allocates nothing.
type vocabulary map[string]string

func newVocabulary(words string) vocabulary {
	v := vocabulary{}
	for word := range strings.FieldsSeq(strings.ToUpper(words)) {
		v[word] = word
	}
	return v
}

// find returns the word in upper case, or "" if it is not in the set.
func (v vocabulary) find(word []byte) string {
	var upper [32]byte
	if len(word) > len(upper) {
		return ""
	}
	for i, c := range word {
		if isLower(c) {
			c -= 'a' - 'A'
		}
		upper[i] = c
	}
	return v[string(upper[:len(word)])]
}
