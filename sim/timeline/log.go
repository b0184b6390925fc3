package timeline

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Plain returns a line of a log for people: without its time, and safe to print. A JSON object becomes
// "level message key=value".
func Plain(line string) string {
	line = Printable(strings.TrimSpace(line))
	if text, is := fromJSON(line); is {
		return Printable(text)
	}
	if at := logTime.FindStringSubmatchIndex(line); at != nil {
		return line[at[2]:at[3]] + line[at[1]:]
	}
	return line
}

// logTime matches the time near the beginning of a line, because the timeline has its own. A process id before it is
// dropped, too. The group is another prefix, which stays.
var logTime = regexp.MustCompile(`^(?:\[\d+\] )?((?:[a-z]+ |\[[\w-]+\] )??)(?:(?:time|ts)=)?"?` +
	`\d{4}[-/]\d\d[-/]\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:?\d\d)?"?:?[ \t]`)

// fromJSON turns a JSON object with a message or a level into text. Other objects are data that a program prints.
func fromJSON(line string) (text string, is bool) {
	if !strings.HasPrefix(line, "{") || !json.Valid([]byte(line)) {
		return "", false
	}
	var level, message string
	var fields, places []string
	d := json.NewDecoder(strings.NewReader(line))
	_, _ = d.Token() // the brace; nothing fails in valid JSON
	for d.More() {
		token, _ := d.Token()
		key, _ := token.(string)
		var raw json.RawMessage
		_ = d.Decode(&raw)
		value, word := string(raw), string(raw)
		if raw[0] == '"' {
			_ = json.Unmarshal(raw, &value)
			if value != "" && !strings.ContainsAny(value, " \"=\n\t") {
				word = value
			}
		}
		switch name := strings.TrimPrefix(key, "@"); {
		case name == "ts" || name == "time" || name == "timestamp":
		case level == "" && (name == "level" || name == "lvl" || name == "severity"):
			level = strings.ToLower(value)
		case message == "" && (name == "msg" || name == "message"):
			message = strings.TrimSpace(value)
		case name == "caller" || name == "source" || name == "logger" || name == "stacktrace":
			places = append(places, key+"="+word) // these come last, where a long line is cut
		default:
			fields = append(fields, key+"="+word)
		}
	}
	head := strings.TrimSpace(level + " " + message)
	return strings.ReplaceAll(strings.Join(slices.Concat([]string{head}, fields, places), " "), "\n", `\n`), head != ""
}

var color = regexp.MustCompile(`\x1b\[[0-9;]*m`)

// Printable returns a text that cannot control a terminal. It drops colors, and writes other control characters as Go
// does in a string, except for tabs and the ends of lines.
func Printable(text string) string {
	controls := func(r rune) bool {
		return r != '\n' && r != '\t' && unicode.IsControl(r) || r >= utf8.RuneSelf && unicode.Is(unicode.Bidi_Control, r)
	}
	if text = strings.ToValidUTF8(text, "\uFFFD"); !strings.ContainsFunc(text, controls) {
		return text
	}
	var b strings.Builder
	for _, r := range color.ReplaceAllString(strings.ReplaceAll(text, "\r\n", "\n"), "") {
		if controls(r) {
			b.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

// Level is how serious a line of a log says it is.
type Level uint8

// The levels.
const (
	Info Level = iota // also debugging output, and lines without a level
	Warning
	Error
	Fatal
)

// level matches the usual ways to write a level: as the first word, in brackets, in capitals, after "level=", or as klog does.
var level = regexp.MustCompile(`^(?i:(` + levels + `))\b|(?i:(?:\[|\blevel=)(` + levels + `))\b|\b(` + strings.ToUpper(levels) + `)\b|^([IWEF])\d{4} `)

const levels = `trace|trc|debug|dbg|info|inf|warning|warn|wrn|error|erro|err|fatal|ftl|panic|dpanic|critical|crit`

// LevelOf returns the level of a result of Plain.
func LevelOf(text string) Level {
	found := level.FindStringSubmatch(text[:min(len(text), 60)])
	if found == nil {
		return Info
	}
	switch word := strings.ToLower(cmp.Or(found[1:]...)); {
	case word[0] == 'w':
		return Warning
	case word[0] == 'e':
		return Error
	case strings.Contains("fpc", word[:1]) || word == "dpanic":
		return Fatal
	default:
		return Info
	}
}

// The numbers of the events that programs add to the trace, as sim.Event.C.
const (
	TraceLogged = 1 // a line in a program's log
	TraceFailed = 2 // a failure of the run
	TraceRan    = 3 // the end of a whole program's turn
)
