module github.com/lockstep-log/lockstep/simtest/workloads/transactions

go 1.26.0

replace github.com/lockstep-log/lockstep/simtest/expect => ../../expect

require github.com/lockstep-log/lockstep/simtest/expect v0.0.0
