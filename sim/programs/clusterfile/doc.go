// Package clusterfile reads the YAML file that describes a cluster of whole programs, and builds these programs in
// the cache of package buildcache. docs/simulate/cluster-file.md describes the file for users.
//
//	open.go       what the tools call: from a path to a registry, also in worker processes
//	gotest.go     the test that shrink --go-test writes
//	known.go      the file of known failures beside a cluster file
//	file.go       the whole file
//	keys.go       the keys that say what happens to the machines
//	group.go      groups of machines, and their programs
//	image.go      the key image, and how its programs are started
//	workload.go   the key workload, which names a ready client
//	machines.go   the machines that the groups have in one run
//	settings.go   the settings that seeds draw
//	files.go      the files that a machine has at first
//	variables.go  ${name} and the like, and the words of a command line
//	environment.go  ${env NAME} and env_file; secrets.go keeps their values out of saved failures
//	yaml.go       values of the right shape, and errors with a line
//	warnings.go   what is valid, but probably a slip
//	accept.go     the remarks with which runs may pass
//	digests.go    what identifies the programs; installed.go finds those of the real machine
//	budget.go     limits for memory and time
//	build.go      builds a program; module.go fetches one that has a version
package clusterfile
