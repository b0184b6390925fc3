// Package accessmodel judges how nodes treat the requests of ordinary users: users who need access rules. It
// compares each answer with Kafka's rules, read in the plainest way. Package sim/cluster tells it which rules the
// node had at that moment. It does the same for quotas.
//
//	user.go     what the rules allow
//	request.go  which permission each request needs
//	answer.go   the parts of a message, and what is wrong with an answer
//	quota.go    how long clients must pause
//
// # What it checks
//
//   - Each part of a request, such as a topic, is refused exactly if the user lacks a permission for it.
//   - A refusal says nothing that the user did not know already.
//   - Lists do not contain what the user may not see.
//   - The operations that an answer names as allowed are those that the rules allow.
//   - A client pauses until its average rate is back at its quota, and not at all if it has none.
//
// What a refused request has changed all the same is found by those who know the state: the administrator of package
// clients, and package groupmodel.
//
// # What it leaves out
//
//   - Topics that a request names only by their ids.
//   - Transactional ids. The tests of engine/kafka check their rules.
package accessmodel
