package wire

// VerifyQuestion returns a ControlVerify, with which a leader asks a member to verify its copy. The caller sets the
// other fields.
func VerifyQuestion(withJournal bool) *Control {
	o := &Control{Kind: ControlVerify}
	if withJournal {
		o.Count = 1
	}
	return o
}

// VerifiesJournal reports whether a ControlVerify also asks for the verification of the node's journal.
func (o *Control) VerifiesJournal() bool { return o.Count == 1 }
