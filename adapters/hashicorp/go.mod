module seaworthy/hashicorp

go 1.24

require (
	github.com/hashicorp/go-hclog v0.11.0
	github.com/hashicorp/raft v1.5.0
	seaworthy/go v0.0.0
)

replace seaworthy/go => ../go
