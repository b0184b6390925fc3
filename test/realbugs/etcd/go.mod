module github.com/lockstep-log/lockstep/test/realbugs/etcd

go 1.26.0

replace github.com/lockstep-log/lockstep/simtest/expect => ../../../simtest/expect

require (
	github.com/lockstep-log/lockstep/simtest/expect v0.0.0
	go.etcd.io/etcd/api/v3 v3.5.21
	google.golang.org/grpc v1.59.0
)

require (
	github.com/gogo/protobuf v1.3.2 // indirect
	github.com/golang/protobuf v1.5.4 // indirect
	golang.org/x/net v0.38.0 // indirect
	golang.org/x/sys v0.31.0 // indirect
	golang.org/x/text v0.23.0 // indirect
	google.golang.org/genproto v0.0.0-20230822172742-b8732ec3820d // indirect
	google.golang.org/genproto/googleapis/api v0.0.0-20230822172742-b8732ec3820d // indirect
	google.golang.org/genproto/googleapis/rpc v0.0.0-20230822172742-b8732ec3820d // indirect
	google.golang.org/protobuf v1.33.0 // indirect
)
