module github.com/lockstep-log/lockstep/simtest/workloads/postgres

go 1.26.0

replace (
	github.com/lockstep-log/lockstep/simtest/expect => ../../expect
	github.com/lockstep-log/lockstep/simtest/workloads/transactions => ../transactions
)

require (
	github.com/jackc/pgx/v5 v5.13.0
	github.com/lockstep-log/lockstep/simtest/expect v0.0.0
	github.com/lockstep-log/lockstep/simtest/workloads/transactions v0.0.0
)

require (
	github.com/jackc/pgpassfile v1.0.0 // indirect
	github.com/jackc/pgservicefile v0.0.0-20240606120523-5a60cdf6a761 // indirect
	golang.org/x/text v0.41.0 // indirect
)
