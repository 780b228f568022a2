module example.com/interpreter

go 1.27

require seaworthy/go v0.0.0

replace seaworthy/go => ../../../sdk/go
