module github.com/lockstep-log/lockstep/simtest/workloads/mysql

go 1.26.0

replace (
	github.com/lockstep-log/lockstep/simtest/expect => ../../expect
	github.com/lockstep-log/lockstep/simtest/workloads/transactions => ../transactions
)

require (
	github.com/go-sql-driver/mysql v1.11.0
	github.com/lockstep-log/lockstep/simtest/expect v0.0.0
	github.com/lockstep-log/lockstep/simtest/workloads/transactions v0.0.0
)

require filippo.io/edwards25519 v1.2.0 // indirect
