module seaworthy/etcd

go 1.24

require (
	go.etcd.io/etcd/raft/v3 v3.5.16
	seaworthy/go v0.0.0
)

replace seaworthy/go => ../go
