package protocols

import "bytes"

var (
	// routePrefixes are followed by the name of a route rather than by a value.
	routePrefixes = newVocabulary("api apis admin internal rest rpc raft debug")
	// routeWords are so common in routes that they are taken for names in any place.
	routeWords = newVocabulary(`abort account ack acquire add append apply approve auth authorize backup balance batch begin
		bulk cancel capture cart cas charge check checkout claim close cluster comment commit compact complete config confirm
		consume count create credit debit delete deposit dequeue doc enqueue entries event execute export fetch flush get grant
		health healthz heartbeat history import increment index info install invoice item job join keepalive kv leader lease
		leave list live lock log login logout member message metric node notify order pay payment ping poll prepare probing
		propose publish pull push put query range read ready refresh refund register release remove renew replicate request
		reserve reset restore retry revoke rollback search send session set ship snapshot start state stat status stop stream
		submit subscribe sync task transaction transfer txn unlock update upload user verify version vote watch withdraw write`)
)

// requestName names an HTTP request by its method and path, with one * for each run of segments that may be values.
// Nothing tells the "alice" of /users/alice from a route, so an uncommon word stays only where routes have their nouns:
// at the start, after a prefix such as /api/v1, and after the number or UUID of an object.
func requestName(method, target []byte) string {
	name := append(make([]byte, 0, 2*maxNameBytes), method...)
	if end := bytes.IndexAny(target, "?#;"); end >= 0 {
		target = target[:end]
	}
	if !bytes.HasPrefix(target, []byte("/")) {
		_, address, absolute := bytes.Cut(target, []byte("://"))
		if !absolute {
			return string(name) // CONNECT host:port, or OPTIONS *
		}
		_, target, _ = bytes.Cut(address, []byte("/"))
	}
	name = append(name, ' ')
	inPrefix := true
	afterID := false
	for segment := range bytes.SplitSeq(target, []byte("/")) {
		if len(segment) == 0 || len(name) >= maxNameBytes {
			continue
		}
		inPlace := inPrefix || afterID
		inPrefix = inPrefix && (isVersion(segment) || routePrefixes.find(segment) != "")
		afterID = isID(segment) && isLetter(name[len(name)-1])
		if inPrefix || isRoute(segment, inPlace) {
			name = append(append(name, '/'), segment...)
		} else if name[len(name)-1] != '*' {
			name = append(name, "/*"...)
		}
	}
	if name[len(name)-1] == ' ' {
		name = append(name, '/')
	}
	return string(name)
}

func isVersion(segment []byte) bool {
	return len(segment) == 2 && segment[0] == 'v' && isDigit(segment[1])
}

func isID(segment []byte) bool {
	isUUID := len(segment) == 36 && segment[8] == '-' && segment[23] == '-'
	return isUUID || consistsOf(segment, isDigit)
}

// isRoute reports whether a segment consists of up to three common words, as in append-entries or requestVote. In the
// place of a noun, one of them may be any word.
func isRoute(segment []byte, inPlace bool) bool {
	for range 3 {
		if segment[0] == '-' || segment[0] == '_' {
			segment = segment[1:]
		}
		if len(segment) == 0 || !isLetter(segment[0]) {
			return false
		}
		word := segment[:1+span(segment[1:], isLower)]
		if routeWords.find(word) == "" && routeWords.find(bytes.TrimSuffix(word, []byte("s"))) == "" {
			if !inPlace || len(word) < 2 || len(word) > 15 {
				return false
			}
			inPlace = false
		}
		segment = segment[len(word):]
		if len(segment) == 0 {
			return true
		}
	}
	return false
}
