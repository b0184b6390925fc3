package expected

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
)

// blanks separate the words of a line. With the carriage return among them, a line may end as on Windows.
const blanks = " \t\r"

// split returns the words of a line. Each is bare, or in double quotes with the escapes of Go or JSON.
func split(line string) (words []string, err error) {
	for {
		if line = strings.TrimLeft(line, blanks); line == "" {
			return words, nil
		}
		var word string
		if line[0] == '"' {
			word, line, err = cutQuoted(line)
		} else {
			word, line = cutBare(line)
		}
		if err != nil {
			return nil, fmt.Errorf("word %d %w", len(words)+1, err)
		}
		words = append(words, word)
	}
}

func cutBare(line string) (word, rest string) {
	if end := strings.IndexAny(line, blanks); end >= 0 {
		return line[:end], line[end:]
	}
	return line, ""
}

func cutQuoted(line string) (word, rest string, err error) {
	end := 1
	for ; end < len(line) && line[end] != '"'; end++ {
		if line[end] == '\\' {
			end++
		}
	}
	if end >= len(line) {
		return "", "", errors.New("has no closing quote")
	}
	quoted, rest := line[:end+1], line[end+1:]
	if rest != "" && !strings.ContainsRune(blanks, rune(rest[0])) {
		return "", "", errors.New(`goes on after its closing quote; write \" for a quote within it`)
	}
	if word, err = unescape(line[1:end]); err == nil {
		return word, rest, nil
	}
	var text string // only JSON has \/ and pairs of surrogates
	if json.Unmarshal([]byte(quoted), &text) != nil {
		return "", "", errors.New(`has an unknown escape; write \\ for a backslash`)
	}
	return text, rest, nil
}

// unescape replaces the escapes of Go. Unlike strconv.Unquote, it keeps bytes that are not UTF-8, as a bare word does.
func unescape(text string) (string, error) {
	var word []byte
	for {
		at := strings.IndexByte(text, '\\')
		if at < 0 && word == nil {
			return text, nil
		}
		if at < 0 {
			return string(word) + text, nil
		}
		r, multibyte, rest, err := strconv.UnquoteChar(text[at:], '"')
		if err != nil {
			return "", err
		}
		if word = append(word, text[:at]...); multibyte {
			word = utf8.AppendRune(word, r)
		} else {
			word = append(word, byte(r))
		}
		text = rest
	}
}
