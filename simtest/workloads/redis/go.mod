module github.com/lockstep-log/lockstep/simtest/workloads/redis

go 1.26.0

replace (
	github.com/lockstep-log/lockstep/simtest/expect => ../../expect
	github.com/lockstep-log/lockstep/simtest/workloads/transactions => ../transactions
)

require (
	github.com/lockstep-log/lockstep/simtest/workloads/transactions v0.0.0
	github.com/redis/go-redis/v9 v9.7.3 // later releases take several times as long to compile
)

require (
	github.com/cespare/xxhash/v2 v2.3.0 // indirect
	github.com/dgryski/go-rendezvous v0.0.0-20200823014737-9f7001d12a5f // indirect
	github.com/lockstep-log/lockstep/simtest/expect v0.0.0 // indirect
)
