//! The checks that a system does not get, although it could if it showed or declared more.

use crate::base::declarations::capabilities::Feature;
use crate::base::declarations::declaration::Declaration;
use crate::base::property::{Need, Property, TABLE};
use crate::base::text::serialized_name::serialized_name;
use serde::{Deserialize, Serialize};

/// The properties that are off for one reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MissingChecks {
    pub properties: Vec<String>,
    /// What the system must show or declare, as an instruction without a full stop.
    pub remedy: String,
}

impl MissingChecks {
    /// The heading above a list of missing checks.
    pub const TITLE: &str = "checks that this system does not get";

    /// Formats the group, for example as `vote_once, leader_quorum: show the state of Raft`.
    pub fn text(&self) -> String {
        format!("{}: {}", self.properties.join(", "), self.remedy)
    }

    /// Formats the note that a test prints about a system's missing checks, or returns `None` if there are none.
    pub fn note(system: &str, all: &[Self]) -> Option<String> {
        let rows = String::from_iter(all.iter().map(|group| format!("\n  - {}", group.text())));
        (!all.is_empty()).then(|| format!("note: {system}: {}:{rows}", Self::TITLE))
    }
}

impl Declaration {
    /// Groups the missing checks by remedy, in the order of the property table. Skips properties that are switched off, or
    /// that apply to another kind of system.
    pub fn missing_checks(&self) -> Vec<MissingChecks> {
        let mut all = Vec::<MissingChecks>::new();
        for row in TABLE.iter().filter(|row| !row.is_essential && !self.unchecked.contains(row.property)) {
            let unmet = row.needs.iter().filter(|need| !self.has_all(&[**need]));
            // Skip the property if this kind of system can never meet one of its needs.
            let Some(remedies) = unmet.map(|need| self.remedy(*need)).collect::<Option<Vec<_>>>() else {
                continue;
            };
            if remedies.is_empty() {
                // The system gets this check.
                continue;
            }
            let name = row.name.to_owned();
            let remedy = remedies.join(", and ");
            match all.iter_mut().find(|group| group.remedy == remedy) {
                Some(group) => group.properties.push(name),
                None => all.push(MissingChecks { properties: vec![name], remedy }),
            }
        }
        all
    }

    /// Returns the checks that are enabled for a Raft but have nothing to check, because it lacks the feature they cover.
    pub fn idle_checks(&self) -> Vec<MissingChecks> {
        let rows = [
            (Property::MembershipSafety, Feature::MembershipChanges, "add and remove members"),
            (Property::SnapshotMatchesLog, Feature::Snapshots, "take snapshots"),
            (Property::LeaseExclusivity, Feature::Leases, "answer reads on a lease"),
        ];
        let mut idle = Vec::new();
        for (property, feature, work) in rows {
            let is_enabled = self.has_all(&[Need::RaftState]) && !self.unchecked.contains(property);
            if !is_enabled || self.capabilities.has(feature) {
                continue;
            }
            let remedy = if self.is_linked {
                format!("{work} (`Feature::{feature:?}`)")
            } else {
                format!("{work} (the feature `{}`)", serialized_name(&feature))
            };
            idle.push(MissingChecks { properties: vec![property.name().to_owned()], remedy });
        }
        idle
    }

    /// How the system can meet a need; `None` if its kind rules that out.
    fn remedy(&self, need: Need) -> Option<&'static str> {
        let orders_requests = self.has_clients && !self.converges;
        let (is_possible, in_rust, in_process) = match need {
            Need::Terms => (
                !self.converges,
                "show `role` and `term` in `view`, and declare `Design::one_leader_per_term`",
                "show `leads` and the term, and declare `one_leader_per_term`",
            ),
            Need::AppliedEntries => (
                orders_requests,
                "apply requests with a `Service`, and declare `Shows::AppliedEntries`",
                AS_RAFT_NODE,
            ),
            Need::RaftState => (
                orders_requests,
                "if it is a Raft, show its votes, log and messages (see `explain your-raft`)",
                AS_RAFT_NODE,
            ),
            Need::FollowerReads => (
                orders_requests,
                "answer reads at followers (`Feature::FollowerReads`)",
                "answer reads at followers (the feature `follower_reads`)",
            ),
            Need::CheckQuorum => (
                orders_requests,
                "let a leader without a quorum step down (`Feature::CheckQuorum`)",
                "let a leader without a quorum step down (the feature `check_quorum`)",
            ),
            Need::SteadyRate => {
                (self.has_clients, "declare `Design::recovers_answer_rate`", "declare `recovers_answer_rate`")
            }
            Need::ReadYourWrites | Need::MonotonicReads => (
                self.converges && self.has_clients,
                "promise it in `guarantees`",
                "promise it in `session_guarantees`",
            ),
            Need::Linearizability | Need::Clients | Need::Convergence | Need::Workload(_) => return None,
        };
        // No remedy applies to a server, which shows nothing but the bytes on its sockets and in its files.
        if !is_possible || self.server.is_some() {
            return None;
        }
        Some(if self.is_linked { in_rust } else { in_process })
    }
}

const AS_RAFT_NODE: &str = "if it is a Raft, derive it from `RaftNode` (see `explain sdk`)";

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::declarations::capabilities::{Capabilities, Shows};
    use crate::base::declarations::design::Design;
    use crate::base::declarations::server_design::ServerDesign;
    use crate::base::property::Property;

    fn in_rust(capabilities: Capabilities, design: Design) -> Declaration {
        Declaration { is_linked: true, ..Declaration::new(capabilities) }.with_design(design).unwrap()
    }

    fn names(declaration: &Declaration) -> Vec<String> {
        declaration.missing_checks().into_iter().flat_map(|group| group.properties).collect()
    }

    #[test]
    fn each_check_of_a_full_raft_is_either_made_or_named() {
        let full = in_rust(Capabilities::FULL_RAFT, Design::new().recovers_answer_rate());
        assert_eq!(full.missing_checks(), []);
        for shows in [Shows::Answers, Shows::AppliedEntries, Shows::RaftState] {
            for design in [Design::new(), Design::new().one_leader_per_term()] {
                let system = in_rust(Capabilities { shows, ..Capabilities::BASIC }, design);
                let missing = names(&system);
                for row in TABLE.iter().filter(|row| full.checks(row.property) && !row.is_essential) {
                    let is_named = missing.iter().any(|name| name == row.name);
                    assert_ne!(system.checks(row.property), is_named, "{} with {shows:?}", row.name);
                }
            }
        }
    }

    #[test]
    fn a_check_that_is_switched_off_or_for_another_kind_of_system_is_not_named() {
        let mut basic = in_rust(Capabilities::BASIC, Design::new());
        assert_eq!(names(&basic)[0], Property::ElectionSafety.name());
        basic.unchecked.by_user.push(Property::ElectionSafety);
        assert_eq!(names(&basic)[0], Property::VoteOnce.name());
        let convergent = Declaration { converges: true, ..basic.clone() }.completed().unwrap();
        assert_eq!(names(&convergent), ["read_your_writes", "monotonic_reads", "answer_rate"]);
        let server = in_rust(Capabilities::BASIC, Design::new().server(ServerDesign::new()));
        assert_eq!(server.missing_checks(), []);
    }
}
