// Package linearizable checks that the operations which programs have recorded on keys and logs are linearizable.
//
//	history.go           the recorded operations
//	search.go            porcupine's search for their order
//	register.go, log.go  the models, and the words for what contradicts them
package linearizable
