module github.com/lockstep-log/lockstep/test/realbugs/nats

go 1.26.0

replace github.com/lockstep-log/lockstep/simtest/expect => ../../../simtest/expect

require (
	github.com/lockstep-log/lockstep/simtest/expect v0.0.0
	github.com/nats-io/nats.go v1.56.0
)

require (
	github.com/klauspost/compress v1.20.0 // indirect
	github.com/nats-io/nkeys v0.4.16 // indirect
	github.com/nats-io/nuid v1.0.1 // indirect
	golang.org/x/crypto v0.57.0 // indirect
	golang.org/x/sys v0.48.0 // indirect
)
