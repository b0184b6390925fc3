module github.com/lockstep-log/lockstep/examples/bbolt

go 1.26.0

replace github.com/lockstep-log/lockstep/simtest/expect => ../../simtest/expect

require (
	github.com/lockstep-log/lockstep/simtest/expect v0.0.0
	go.etcd.io/bbolt v1.5.0
)

require golang.org/x/sys v0.45.0 // indirect
