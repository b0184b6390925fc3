package protocols

import (
	"bytes"
	"cmp"
	"strconv"
	"strings"
)

const (
	maxCommandBytes = 24
	redisMarkBytes  = 40
)

var (
	// redisContainers are the commands whose first argument is a subcommand.
	redisContainers = newVocabulary(`acl client cluster command config debug function latency memory module object pubsub replconf
		script sentinel slowlog xgroup xinfo`)
	redisSubscriptions = newVocabulary("subscribe psubscribe ssubscribe unsubscribe punsubscribe sunsubscribe")
	redisPushes        = newVocabulary("message pmessage smessage invalidate")
)

// redis reads RESP2 and RESP3, with subscriptions and replication.
type redis struct {
	request, reply respValue
	waiting        queue[string]

	subscribed  bool
	confirming  bool // The reply confirms a change of subscriptions, and ends with their number.
	monitoring  bool
	replicating bool
	muted       bool   // by CLIENT REPLY OFF
	skipping    bool   // by CLIENT REPLY SKIP
	mark        []byte // ends a snapshot of unknown size
}

// respValue counts the elements that the current value still lacks, at any depth.
type respValue struct{ missing int }

// element reads a scalar, or the header of an aggregate.
func (v *respValue) element(head []byte) int {
	if strings.IndexByte("+-:_,#($!=*~>%|", head[0]) < 0 {
		return unreadable
	}
	line, size := firstLine(head)
	if size == incomplete {
		return incomplete
	}
	v.missing = max(v.missing-1, 0)
	if strings.IndexByte("+-:_,#(", head[0]) >= 0 || string(line[1:]) == "-1" {
		return size
	}
	n, err := strconv.ParseUint(string(line[1:]), 10, 40)
	if err != nil {
		return unreadable
	}
	switch head[0] {
	case '$', '!', '=':
		size += int(n) + len("\r\n")
	case '%':
		v.missing += 2 * int(n)
	case '|': // Attributes precede their value.
		v.missing += 2*int(n) + 1
	default:
		v.missing += int(n)
	}
	return size
}

// respWord returns an element of the array in head, or nil unless it and those before it are short strings.
func respWord(head []byte, index int) (word []byte, complete bool) {
	line, size := firstLine(head)
	if size == incomplete {
		return nil, false
	}
	if count, _ := strconv.Atoi(string(line[1:])); count <= index {
		return nil, true
	}
	for range index + 1 {
		head = head[size:]
		line, size = firstLine(head)
		if size == incomplete || head[0] != '$' {
			return nil, size != incomplete
		}
		length, _ := strconv.Atoi(string(line[1:]))
		if length <= 0 || length > maxCommandBytes {
			return nil, true
		}
		if len(head) < size+length+2 {
			return nil, false
		}
		word = head[size : size+length]
		size += length + 2
	}
	return word, true
}

// commandWord returns a word in upper case, or "" if it cannot be a command.
func commandWord(word []byte) string {
	if !consistsOf(word, func(c byte) bool { return isLetter(c) || c == '.' || c == '_' || c == '-' }) {
		return ""
	}
	return strings.ToUpper(string(word))
}

// redisCommand names the command in the array in head.
func redisCommand(head []byte) (name string, complete bool) {
	word, complete := respWord(head, 0)
	name = cmp.Or(commandWord(word), "command")
	if redisContainers[name] != "" {
		word, complete = respWord(head, 1)
		name = joinWords(name, commandWord(word))
	}
	if name == "CLIENT REPLY" {
		word, complete = respWord(head, 2)
		name = joinWords(name, commandWord(word))
	}
	return name, complete
}

// opensRedis wants an array, since an inline command looks like any protocol of lines.
func opensRedis(head []byte) verdict {
	digits := span(head[1:], isDigit)
	return min(yesIf(head[0] == '*' && digits < 10), beginsWith(head[1+digits:], "\r\n$"))
}

func (r *redis) client(head []byte, out *output) int {
	switch {
	case r.request.missing > 0:
		return r.request.element(head)
	case head[0] == '\r' || head[0] == '\n': // A replica shows that it is alive while it loads.
		return 1
	case head[0] != '*' || r.waiting.full():
		return unreadable
	}
	name, complete := redisCommand(head)
	if !complete {
		return incomplete
	}
	out.send(name)
	skipped := r.skipping
	r.skipping = name == "CLIENT REPLY SKIP"
	switch name {
	case "CLIENT REPLY OFF":
		r.muted = true
	case "CLIENT REPLY ON", "RESET":
		r.muted = false
	}
	if !r.muted && !r.skipping && !skipped && name != "REPLCONF ACK" {
		r.waiting.push(name)
	}
	return r.request.element(head)
}

func (r *redis) server(head []byte, out *output) int {
	switch {
	case r.mark != nil:
		return r.skipToMark(head)
	case r.reply.missing > 0:
		if r.confirming && head[0] == ':' {
			r.subscribed = beginsWith(head, ":0") != yes
		}
		return r.reply.element(head)
	case head[0] == '\n': // A master shows that it is alive while it saves.
		return 1
	case head[0] == '$' && (r.replicating || r.oldest() == "SYNC"):
		return r.snapshot(head, out)
	case head[0] == '*' && r.replicating:
		name, complete := redisCommand(head)
		if !complete {
			return incomplete
		}
		out.send(name)
		return r.reply.element(head)
	}
	var kind []byte
	if head[0] == '>' || (head[0] == '*' && (r.subscribed || redisSubscriptions[r.oldest()] != "")) {
		var complete bool
		if kind, complete = respWord(head, 0); !complete {
			return incomplete
		}
	}
	size := r.reply.element(head)
	if size > 0 {
		r.report(head, kind, out)
	}
	return size
}

func (r *redis) oldest() string {
	if len(r.waiting) == 0 {
		return ""
	}
	return r.waiting[0]
}

// report names the value that begins in head. If it may come from a subscription, kind is its first element.
func (r *redis) report(head, kind []byte, out *output) {
	confirmed := redisSubscriptions.find(kind)
	r.confirming = confirmed != "" && head[0] == '*'
	switch {
	case confirmed != "" && confirmed != r.oldest(): // Each further channel of a command is confirmed, too.
	case confirmed == "" && (head[0] == '>' || redisPushes.find(kind) != ""):
		out.send(cmp.Or(strings.ToLower(redisPushes.find(kind)), "push"))
	case len(r.waiting) == 0 && head[0] == '-':
		out.send("ERROR")
	case len(r.waiting) == 0 || (r.monitoring && head[0] == '+' && isDigit(head[1])):
		out.send("push")
	default:
		name := r.waiting.pop()
		out.answer(name)
		r.monitoring = r.monitoring || name == "MONITOR"
		r.replicating = name == "PSYNC" && head[0] == '+'
	}
}

// snapshot reads the header of the file that a master sends to a replica. Unlike a string, it ends without a line end.
func (r *redis) snapshot(head []byte, out *output) int {
	line, size := firstLine(head)
	if size == incomplete {
		return incomplete
	}
	r.replicating = true
	r.waiting = nil
	out.send("snapshot")
	if mark, found := bytes.CutPrefix(line, []byte("$EOF:")); found && len(mark) == redisMarkBytes {
		r.mark = bytes.Clone(mark)
		return size
	}
	length, err := strconv.ParseUint(string(line[1:]), 10, 40)
	if err != nil {
		return unreadable
	}
	return size + int(length)
}

func (r *redis) skipToMark(head []byte) int {
	at := bytes.Index(head, r.mark)
	if at < 0 {
		return max(len(head)-redisMarkBytes, incomplete)
	}
	r.mark = nil
	return at + redisMarkBytes
}
