module github.com/lockstep-log/lockstep/test/realbugs/nsq

go 1.26.0

replace github.com/lockstep-log/lockstep/simtest/expect => ../../../simtest/expect

require (
	github.com/lockstep-log/lockstep/simtest/expect v0.0.0
	github.com/nsqio/go-nsq v1.1.0
)

require github.com/golang/snappy v0.0.1 // indirect
