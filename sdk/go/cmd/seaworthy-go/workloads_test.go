//go:build go1.27 && linux && (amd64 || arm64)

package main

import "testing"

func testWorkloads(t *testing.T, s builtServer) {
	scenario := absolute(t, "../../../conformance/workloads.json")
	t.Run("a correct server passes all workloads while its members change", func(t *testing.T) {
		s.simulate(t, "workloads none", "run", scenario, "--trace").expect(0,
			`n1 starts among \[1 2 3], joins: false.*not yet.*add n4 beside \[1 2 3].*n4 starts among \[1 2 3 4], joins: true`,
			`promote n4 beside \[1 2 3].*remove n2 beside \[1 3 4]`)
	})
	for _, row := range [][2]string{
		{"skip", "log"}, {"node", `"the log is short".*it has 3 entries`}, {"client", `"a client is patient"`},
	} {
		t.Run("the mistake "+row[0]+" is found", func(t *testing.T) {
			s.simulate(t, "workloads "+row[0], "sweep", scenario, "--seeds", "8", "--max-failures", "1").expect(1, "VIOLATION "+row[1])
		})
	}
}
