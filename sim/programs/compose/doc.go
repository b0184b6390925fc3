// Package compose has the command sim init, which writes a cluster file from the files of Docker Compose. Only cmd/sim
// imports it, so that users' tests need not compile its loader. docs/simulate/compose.md describes it for users.
//
//	command.go    the flags, and reading and writing the files
//	project.go    which services become which groups, in which order
//	service.go    the keys of a group
//	image.go      images that the project builds
//	start.go      health checks, ports and jobs
//	notes.go      what is said about all that is not carried over
//	mounts.go     volumes, configs and secrets
//	variables.go  references to variables in place of their values
//	text.go       the text of the cluster file
package compose
