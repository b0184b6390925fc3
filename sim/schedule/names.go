package schedule

// The values of Fault.Answer.
const (
	AnswerServfail = "servfail"
	AnswerNXDomain = "nxdomain"
	AnswerNone     = "none"
)

// AnswerText says what a lookup gets during a DNSOutage.
func (f *Fault) AnswerText() string {
	switch f.Answer {
	case AnswerNone:
		return "no answer"
	case AnswerNXDomain:
		return "NXDOMAIN"
	}
	return "SERVFAIL"
}

// ChangesNames reports whether faults of a kind change what the lookup of a name returns.
func ChangesNames(kind string) bool { return kind == DNSOutage || kind == NewAddress }
