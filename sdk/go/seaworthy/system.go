//go:build go1.27

package seaworthy

import (
	"encoding/json"
	"time"
)

// System is what a system declares in its answer to "hello". Only Name is required, and a Guarantee or NoClients for a
// system other than Raft. The pages "The process protocol" and "Declare your design" explain each field.
//
// Like all structs of this package, it may get more fields, so name them in a literal.
type System struct {
	Name              string     `json:"name"`
	Features          []string   `json:"features,omitempty"`
	Bugs              []string   `json:"bugs,omitempty"`
	MinVoters         int        `json:"min_voters,omitempty"`
	Assumes           []string   `json:"assumes,omitempty"` // "ordered_links", "no_duplicates".
	UnsupportedFaults []string   `json:"unsupported_faults,omitempty"`
	Unchecked         []string   `json:"unchecked,omitempty"`
	Marks             []string   `json:"marks,omitempty"`
	FaultPoints       []string   `json:"fault_points,omitempty"`
	Properties        []Property `json:"properties,omitempty"`
	BlockingSync      bool       `json:"blocking_sync,omitempty"`
	Timeouts          Timeouts   `json:"timeouts,omitzero"`
	ClusterSizes      []int      `json:"cluster_sizes,omitempty"`
	Downgrades        bool       `json:"downgrades,omitempty"`
	NoBatches         bool       `json:"-"` // A process serves only one run at a time, which is slower.

	// For a Raft.

	Activation         string   `json:"activation,omitempty"` // "when_appended" or "when_applied".
	Quorums            []Quorum `json:"quorums,omitempty"`
	AlwaysOn           []string `json:"always_on,omitempty"` // "pre_vote", "check_quorum".
	CampaignsAtBoot    bool     `json:"campaigns_at_boot,omitempty"`
	LateProposals      bool     `json:"late_proposals,omitempty"`
	NoEarlyReads       bool     `json:"no_early_reads,omitempty"`
	LeaderReplacesVote bool     `json:"leader_replaces_vote,omitempty"`
	EarlyVoteRequests  bool     `json:"early_vote_requests,omitempty"`
	NamesCurrentLeader bool     `json:"names_current_leader,omitempty"`
	RemovalIsFinal     bool     `json:"removal_is_final,omitempty"`
	LearnersCampaign   bool     `json:"learners_campaign,omitempty"`
	NoInitialLogs      bool     `json:"-"` // Every run begins with empty disks.

	// For other systems.
	OneLeaderPerTerm    bool `json:"one_leader_per_term,omitempty"`
	AnswersEveryRequest bool `json:"answers_every_request,omitempty"`
	RecoversAnswerRate  bool `json:"recovers_answer_rate,omitempty"`

	Guarantee         Guarantee `json:"guarantee,omitempty"`
	NoClients         bool      `json:"-"`
	Commands          []Command `json:"commands,omitempty"`
	Requests          string    `json:"requests,omitempty"`           // "at_most_once" or "retried".
	SessionGuarantees []string  `json:"session_guarantees,omitempty"` // "read_your_writes", "monotonic_reads".
	UniqueVersions    bool      `json:"unique_versions,omitempty"`
	Roles             []Role    `json:"roles,omitempty"`
}

// Guarantee is what a system other than Raft promises its clients.
type Guarantee string

// The guarantees that the simulator can check.
const (
	Linearizability Guarantee = "linearizability"
	Convergence     Guarantee = "convergence"
)

// Command is a pattern for the commands of clients, with a "type". They replace "$key", "$small" and "$random".
type Command map[string]any

// Property is a property of your own, for [BaseNode.Unmet].
type Property struct {
	Name  string `json:"name"`
	Holds string `json:"holds"` // "always", "eventually", "eventually_always" or "at_end".
}

// Timeouts are the fixed timeouts of a system that does not take them from its [Settings].
type Timeouts struct {
	HeartbeatInterval, ElectionTimeoutMin, ElectionTimeoutMax time.Duration
}

// Quorum says how many nodes elect and how many commit in a cluster with this number of voters.
type Quorum struct {
	Voters   int `json:"voters"`
	Election int `json:"election"`
	Commit   int `json:"commit"`
}

// Role is a group of nodes with the same job.
type Role struct {
	Name                       string
	Count                      int // 0 in the last role, which has all other nodes.
	NoDisk, NoState, NoClients bool
}

func (s System) isRaft() bool {
	return s.Guarantee == "" && !s.NoClients
}

// MarshalJSON returns the answer to "hello".
func (s System) MarshalJSON() ([]byte, error) {
	type declared System
	return json.Marshal(struct {
		Protocol int `json:"protocol"`
		declared
		Batches     bool `json:"batches"`
		InitialLogs bool `json:"initial_logs"`
		Clients     bool `json:"clients"`
	}{1, declared(s), !s.NoBatches, !s.NoInitialLogs, !s.NoClients})
}

// MarshalJSON returns the form in "hello".
func (t Timeouts) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]uint64{
		"heartbeat_interval":   toMicros(t.HeartbeatInterval),
		"election_timeout_min": toMicros(t.ElectionTimeoutMin),
		"election_timeout_max": toMicros(t.ElectionTimeoutMax),
	})
}

// MarshalJSON returns the form in "hello".
func (r Role) MarshalJSON() ([]byte, error) {
	fields := map[string]any{"name": r.Name, "disk": !r.NoDisk, "state": !r.NoState, "clients": !r.NoClients}
	if r.Count != 0 {
		fields["count"] = r.Count
	}
	return json.Marshal(fields)
}
