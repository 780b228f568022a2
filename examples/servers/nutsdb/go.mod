module example.com/nutsdb

go 1.27

require (
	github.com/nutsdb/nutsdb v0.13.0
	seaworthy/go v0.0.0
)

require (
	github.com/bwmarrin/snowflake v0.3.0 // indirect
	github.com/emirpasic/gods v1.18.1 // indirect
	github.com/gofrs/flock v0.8.1 // indirect
	github.com/pkg/errors v0.9.1 // indirect
	github.com/xujiajun/mmap-go v1.0.1 // indirect
	github.com/xujiajun/utils v0.0.0-20220904132955-5f7c5b914235 // indirect
	golang.org/x/sys v0.10.0 // indirect
)

replace seaworthy/go => ../../../sdk/go
