module example.com/probes

go 1.27

require seaworthy/go v0.0.0

replace seaworthy/go => ../../../..
