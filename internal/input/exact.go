package input

import "bytes"

// mostExact is the largest number up to which every whole number is exact in a program that reads
// numbers as floating-point, as JavaScript, jq and spreadsheets do.
const mostExact = "9007199254740992" // 2^53

// Exact puts the whole numbers of a JSON document in quotes that programs such as jq would otherwise
// round: those beyond 2^53. It changes nothing else. The function JSON removes the quotes again, so
// whatever reads a document through it accepts both forms.
func Exact(text []byte) []byte {
	var out []byte
	done := 0 // number of bytes of text that were copied to out
	for at := 0; at < len(text); {
		switch c := text[at]; {
		case c == '"':
			at = endOfString(text, at)
		case c == '-' || c >= '0' && c <= '9':
			end := at + 1
			for end < len(text) && bytes.IndexByte([]byte("0123456789.eE+-"), text[end]) >= 0 {
				end++
			}
			if rounded(text[at:end]) {
				out = append(append(append(append(out, text[done:at]...), '"'), text[at:end]...), '"')
				done = end
			}
			at = end
		default:
			at++
		}
	}
	if done == 0 {
		return text
	}
	return append(out, text[done:]...)
}

// endOfString returns the position after the string that begins at text[at].
func endOfString(text []byte, at int) int {
	for at++; at < len(text) && text[at] != '"'; at++ {
		if text[at] == '\\' {
			at++
		}
	}
	return min(at+1, len(text))
}

// rounded reports whether a number is whole and beyond 2^53. Numbers with a fraction or an exponent
// are floating-point anyway.
func rounded(number []byte) bool {
	digits := string(bytes.TrimPrefix(number, []byte("-")))
	return len(digits) >= len(mostExact) && !bytes.ContainsAny(number, ".eE") &&
		(len(digits) > len(mostExact) || digits > mostExact)
}
