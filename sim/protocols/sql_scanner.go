package protocols

import "bytes"

// sqlScanner splits SQL into words and punctuation, and drops comments and the content of literals. A full parser does
// not fit: it would know one dialect, need the whole statement, and cost far more.
type sqlScanner struct {
	text  []byte // what follows the token
	mysql bool
	depth int // of brackets

	token byte // punctuation, or one of the constants below
	word  []byte
}

const (
	tokenEnd     = 0
	tokenWord    = 'w'
	tokenQuoted  = 'q' // an identifier in quotes
	tokenLiteral = 'l'
)

func isIdentifierByte(c byte) bool { return isWordByte(c) || c == '$' || c >= 0x80 }

// inStatement reports whether the token still belongs to the current statement.
func (s *sqlScanner) inStatement() bool { return s.token != tokenEnd && s.token != ';' }

// keyword returns the token in upper case if it is one of the words.
func (s *sqlScanner) keyword(words vocabulary) string {
	if s.token != tokenWord {
		return ""
	}
	return words.find(s.word)
}

func (s *sqlScanner) is(word string) bool { return s.token == tokenWord && equalFold(s.word, word) }

func (s *sqlScanner) next() {
	s.skipSpace()
	if len(s.text) == 0 {
		s.token = tokenEnd
		return
	}
	c := s.text[0]
	size := 1
	escapes := s.mysql || s.is("E")
	s.token = tokenLiteral
	switch {
	case c == '\'' || (c == '"' && s.mysql):
		size = quotedSize(s.text, escapes)
	case c == '"' || c == '`':
		size = quotedSize(s.text, false)
		s.token = tokenQuoted
		s.word = s.text[1:max(size-1, 1)]
	case c == '$' && !s.mysql:
		size = dollarSize(s.text)
	case isDigit(c):
		size = span(s.text, isIdentifierByte)
	case isIdentifierByte(c):
		size = span(s.text, isIdentifierByte)
		s.token = tokenWord
		s.word = s.text[:size]
	default:
		s.token = c
	}
	switch c {
	case '(':
		s.depth++
	case ')':
		s.depth--
	}
	s.text = s.text[size:]
}

func (s *sqlScanner) skipSpace() {
	comments := 0 // PostgreSQL nests them.
	for len(s.text) > 0 {
		c := s.text[0]
		switch {
		case c == '/' && beginsWith(s.text, "/*") == yes && (comments == 0 || !s.mysql):
			comments++
			s.text = s.text[2:]
		case comments > 0 && beginsWith(s.text, "*/") == yes:
			comments--
			s.text = s.text[2:]
		case comments > 0 || c <= ' ':
			s.text = s.text[1:]
		case (c == '#' && s.mysql) || (c == '-' && s.atLineComment()):
			_, s.text, _ = bytes.Cut(s.text, []byte("\n"))
		default:
			return
		}
	}
}

// atLineComment knows that MySQL wants a space after the dashes.
func (s *sqlScanner) atLineComment() bool {
	return len(s.text) > 2 && s.text[1] == '-' && (!s.mysql || s.text[2] <= ' ')
}

// quotedSize returns the size of the quoted text at the start, with its quotes.
func quotedSize(text []byte, backslashEscapes bool) int {
	for i := 1; i < len(text); i++ {
		switch {
		case text[i] == '\\' && backslashEscapes:
			i++
		case text[i] != text[0]:
		case i+1 < len(text) && text[i+1] == text[0]:
			i++
		default:
			return i + 1
		}
	}
	return len(text)
}

// dollarSize returns the size of a parameter such as $1, or of a string such as $tag$text$tag$.
func dollarSize(text []byte) int {
	size := 1 + span(text[1:], func(c byte) bool { return c != '$' && isIdentifierByte(c) })
	if size == len(text) || text[size] != '$' {
		return size
	}
	_, rest, _ := bytes.Cut(text[size+1:], text[:size+1])
	return len(text) - len(rest)
}
