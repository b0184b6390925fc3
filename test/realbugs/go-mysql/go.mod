module github.com/lockstep-log/lockstep/test/realbugs/go-mysql

go 1.26.0

replace github.com/lockstep-log/lockstep/simtest/expect => ../../../simtest/expect

require (
	github.com/go-sql-driver/mysql v1.3.0
	github.com/lockstep-log/lockstep/simtest/expect v0.0.0
)
