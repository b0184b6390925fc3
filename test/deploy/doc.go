// Package deploy tests releases and deploy/: the Debian packages, the containers, the manifests for
// Kubernetes, and sweeps on many machines. The tests install packages on this machine, so they run only
// if LOCKSTEP_DEPLOY is set:
//
//	LOCKSTEP_DEPLOY=1 go test -v ./test/deploy
//
// A test whose tools are missing is skipped.
package deploy
