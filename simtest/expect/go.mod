// This module has no requirements, and asks for an old release of Go, so that it changes nothing in a go.mod that
// requires it.
module github.com/lockstep-log/lockstep/simtest/expect

go 1.20
