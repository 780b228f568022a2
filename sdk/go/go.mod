module seaworthy/go

go 1.24
