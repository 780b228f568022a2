//go:build go1.27 && (!linux || !(amd64 || arm64))

package server

import "runtime"

func serve(Server) {
	exit("an unchanged server needs Linux on amd64 or arm64, and this is " + runtime.GOOS + " on " + runtime.GOARCH +
		"; run Seaworthy in a container or a virtual machine")
}
