package story

import (
	"regexp"
	"strings"
)

// briefBytes is the length to which Brief shortens a quoted value.
const briefBytes = 24

var quoted = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// Brief shortens the long quoted values in a message.
func Brief(message string) string {
	return quoted.ReplaceAllStringFunc(message, func(s string) string {
		if len(s) <= briefBytes+2 {
			return s
		}
		cut := briefBytes + 1
		if at := strings.LastIndexByte(s[:cut], '\\'); at >= cut-4 && at > 0 {
			cut = at // do not cut inside an escape sequence
		}
		return strings.ToValidUTF8(s[:cut], "") + `..."`
	})
}
