package protocols

import (
	"bytes"
	"cmp"
	"strings"
)

const (
	maxSQLBytes        = 16 << 10 // The rest of a longer message does not count for its name.
	maxIdentifierBytes = 36
)

var (
	sqlVerbs = newVocabulary(`abort alter analyze base_backup begin call change check checkpoint close cluster comment commit copy
		create create_replication_slot deallocate declare delete describe discard do drop drop_replication_slot end execute explain
		fetch flush grant identify_system insert kill listen load lock merge move notify optimize prepare purge refresh reindex
		release rename repair replace reset revoke rollback savepoint select set show start start_replication stop
		timeline_history truncate unlisten unlock update upsert use vacuum values with xa`)
	// sqlAfterWith has the verbs that can follow the queries of a WITH.
	sqlAfterWith = newVocabulary("select insert update delete merge")
	// sqlSecondWords belong to the name of a statement that has no table.
	sqlSecondWords = newVocabulary("transaction prepared to full start end prepare commit rollback recover replica slave logs tables")
	sqlObjects     = newVocabulary(`table index view schema database sequence function procedure trigger type extension user role
		publication subscription`)
	// sqlFillers may stand between a verb and its table.
	sqlFillers = newVocabulary("into from only table tables if not exists ignore low_priority high_priority delayed quick lateral")
)

// sqlName names a query by its verb and first table. Of several statements, it names the first that does more than set
// up a transaction, and a COMMIT at the end.
func sqlName(text []byte, mysql bool) string {
	s := sqlScanner{text: text, mysql: mysql}
	var name, last string
	for s.next(); s.token != tokenEnd; s.next() {
		if s.token == ';' || s.token == '(' {
			continue
		}
		last = s.statement()
		switch name {
		case "", "BEGIN", "START TRANSACTION", "SET", "SET TRANSACTION", "SAVEPOINT":
			name = last
		}
		if s.token != ';' && bytes.IndexByte(s.text, ';') < 0 {
			break
		}
		for s.inStatement() {
			s.next()
		}
	}
	if last == "COMMIT" && name != last {
		return name + "; COMMIT"
	}
	return cmp.Or(name, "empty query")
}

// statement names the statement that begins with the token.
func (s *sqlScanner) statement() string {
	depth := s.depth
	verb := s.keyword(sqlVerbs)
	for verb == "WITH" && s.inStatement() {
		s.next()
		if s.depth == depth {
			verb = cmp.Or(s.keyword(sqlAfterWith), verb)
		}
	}
	if verb == "" || verb == "WITH" {
		return "query"
	}
	s.next()
	switch verb {
	case "SELECT":
		return joinWords(verb, s.source(depth))
	case "INSERT", "UPDATE", "DELETE", "REPLACE", "UPSERT", "MERGE", "TRUNCATE", "COPY", "LOCK", "CALL":
		return joinWords(verb, s.table())
	case "CREATE", "ALTER", "DROP":
		for s.inStatement() && s.keyword(sqlObjects) == "" {
			s.next()
		}
		if s.is("TABLE") {
			return joinWords(verb+" TABLE", s.table())
		}
		return joinWords(verb, s.keyword(sqlObjects))
	case "BEGIN", "COMMIT", "ROLLBACK", "END":
		if s.is("TRANSACTION") {
			s.next()
		}
	}
	return joinWords(verb, s.keyword(sqlSecondWords))
}

// source returns the first table that a SELECT reads, or else the function that it begins with.
func (s *sqlScanner) source(depth int) string {
	function := s.table()
	if s.token != '(' {
		function = ""
	}
	for afterDistinct := false; s.inStatement(); s.next() {
		if s.depth == depth && s.is("FROM") && !afterDistinct {
			if table := s.table(); s.token != '(' || table != "" {
				return table
			}
			depth++ // The table is in a subquery.
		}
		afterDistinct = s.is("DISTINCT") // as in IS DISTINCT FROM
	}
	return function
}

// table reads an identifier, and returns it without its schema, which often stands for a tenant.
func (s *sqlScanner) table() string {
	for s.keyword(sqlFillers) != "" {
		s.next()
	}
	var last []byte
	for s.token == tokenWord || s.token == tokenQuoted {
		last = s.word
		s.next()
		if s.token != '.' {
			break
		}
		s.next()
	}
	return identifierName(last)
}

// identifierName ends an identifier with * where it looks generated, as in events_2024_05 or tmp_f3a9.
func identifierName(word []byte) string {
	plain := span(word, func(c byte) bool { return isLetter(c) || c == '_' })
	if plain == len(word) && plain <= maxIdentifierBytes {
		return strings.ToLower(string(word))
	}
	kept := word[:min(plain, maxIdentifierBytes)]
	underscore := bytes.LastIndexByte(kept, '_')
	if underscore >= 0 || !consistsOf(word[plain:], isDigit) {
		kept = kept[:underscore+1]
	}
	return strings.ToLower(string(kept)) + "*"
}

func joinWords(first, second string) string {
	if second == "" {
		return first
	}
	return first + " " + second
}
