//go:build go1.27

// Package settings has what `seaworthy go lab` and the program of a solution tell each other, as JSON.
package settings

import "time"

// Measured is what the program finds out about the solution. The timeouts are 0 if it elects no leader.
type Measured struct {
	Heartbeat, ElectionMin, ElectionMax time.Duration `json:",omitzero"`
	// RoundTripMax is not 0 if the solution gives up on calls so early that it needs a faster network than usual.
	RoundTripMax           time.Duration `json:",omitzero"`
	Persists, HasSnapshots bool          `json:",omitzero"`
}

// Findings are what the program prints without an argument.
type Findings struct {
	Measured
	// LostFields are unexported, and in a type that the solution sends or saves.
	LostFields []string
}

// Settings say how to test the solution. The help of the command explains its options.
type Settings struct {
	Measured
	Part string // "A" to "D".
	// The testers before 2022 accept an entry that is applied again, and do not read a snapshot from the persister.
	IsOldTester bool `json:",omitzero"`
	// The later testers start to read applyCh when Make has returned.
	AppliesAfterMake bool `json:",omitzero"`
	// Since 2023, the tester does not call CondInstallSnapshot.
	NoCondInstall bool `json:",omitzero"`

	OddClusters, NoLateCalls, NoInterleavings, Prints bool `json:",omitzero"`
	SnapshotEvery                                     int  `json:",omitzero"`
}
