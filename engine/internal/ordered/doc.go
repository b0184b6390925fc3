// Package ordered keeps names in order while they come and go, so that periodic work on the event loop need
// not sort or visit all of them. A [Queue] orders them by a time, and a [Set] alphabetically.
//
// # Promises
//
//   - The results depend only on the content, not on the order of the calls that have made it. So a replica
//     that has loaded its state saves the same bytes as the others. [replicas-equal]
package ordered
