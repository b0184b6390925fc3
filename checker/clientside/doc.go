// Package clientside has the oracles that judge what the simulated clients of package sim/cluster/clients were told.
// The clients record what they have asked and learned in the types of this package, whose rules report to
// runs.Findings. A client itself reports only an answer that is missing, or that does not fit its request.
//
//	transactions.go          the oracles for transactions, and their excuses
//	transactions_history.go  what producers and a reader know about transactions, and the rules for it
//	transactions_ids.go      how long a coordinator keeps a transactional id
//	administration.go        the oracle for administrative requests; facts.go has what their answers must show
//	consumers.go             what the oracles for consumer groups in package checker do not judge
//	answers.go               the form and the size of answers
package clientside
