module seaworthy/go

// From 1.21 on, Go would raise the go line of each module that uses this one, and so change the meaning of its loops
// and its GODEBUG defaults. Each file asks for go1.27 with a build constraint instead.
go 1.20

toolchain go1.27.0

godebug default=go1.27
