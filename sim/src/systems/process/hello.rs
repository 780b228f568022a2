//! What a process declares in its first output.

use super::shared_fields::or_default;
use crate::base::capabilities::{Activation, Capabilities, Feature, Shows};
use crate::base::fault::{FAULT_KINDS, FaultKind};
use crate::base::property::Property;
use crate::engine::specification::TestedApplication;
use crate::interface::replica::InjectedBug;
use crate::scenario::SystemDescription;
use seaworthy_core::kv::Store;
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize};
use std::sync::Arc;

/// The version of the protocol.
const VERSION: u64 = 1;

/// Random scenarios with more voters are too rare to be drawn.
const MIN_VOTERS_MAX: u64 = 3;

#[derive(Debug, Deserialize)]
#[serde(expecting = "an object with `protocol` and `name`")]
pub(super) struct Hello {
    protocol: u64,
    name: String,
    #[serde(default, deserialize_with = "or_default")]
    features: Vec<ProcessFeature>,
    #[serde(default, deserialize_with = "or_default")]
    bugs: Vec<String>,
    min_voters: Option<u64>,
    #[serde(default, deserialize_with = "or_default")]
    assumes: Vec<Assumption>,
    activation: Option<Activation>,
    #[serde(default, deserialize_with = "faults")]
    unsupported_faults: Vec<FaultKind>,
    #[serde(default, deserialize_with = "or_default")]
    unchecked: Vec<Property>,
    /// Whether a process can serve several runs at once.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) batches: bool,
}

/// An optional part of the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum ProcessFeature {
    Learners,
    PreVote,
    CheckQuorum,
    Persisted,
    Reads,
    FollowerReads,
    Snapshots,
    Transfers,
    StepDown,
    MembershipChanges,
}

#[derive(Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Assumption {
    OrderedLinks,
    NoDuplicates,
}

impl Hello {
    pub(super) fn has(&self, feature: ProcessFeature) -> bool {
        self.features.contains(&feature)
    }

    pub(super) fn min_voters(&self) -> u64 {
        self.min_voters.unwrap_or(2)
    }

    pub(super) fn activation(&self) -> Activation {
        self.activation.unwrap_or(Activation::WhenAppended)
    }

    /// Checks what the types of the fields do not.
    pub(super) fn validate(&self) -> Result<(), String> {
        let is_name = |name: &String| (1..=100).contains(&name.len()) && !name.contains(char::is_control);
        if self.protocol != VERSION {
            Err(format!("`protocol` is {}, but this simulator speaks version {VERSION}", self.protocol))
        } else if !self.bugs.iter().chain([&self.name]).all(is_name) {
            Err("`name` and each of `bugs` must be one line of 1 to 100 bytes".into())
        } else if !(1..=MIN_VOTERS_MAX).contains(&self.min_voters()) {
            Err(format!("`min_voters` must be from 1 to {MIN_VOTERS_MAX}"))
        } else if self.has(ProcessFeature::FollowerReads) && !self.has(ProcessFeature::Reads) {
            Err("the feature `follower_reads` needs `reads`".into())
        } else if let Some(property) = self.unchecked.iter().find(|property| !property.can_be_switched_off())
        {
            Err(format!("`{property}` cannot be unchecked: other checkers rely on it"))
        } else {
            Ok(())
        }
    }

    /// The system as scenarios see it. Its few lists are leaked, because those of all other systems are constants.
    pub(super) fn description(&self) -> SystemDescription {
        let declared = self.features.iter().filter_map(|feature| match feature {
            ProcessFeature::Learners => Some(Feature::Learners),
            ProcessFeature::Snapshots => Some(Feature::Snapshots),
            ProcessFeature::Transfers => Some(Feature::LeadershipTransfer),
            ProcessFeature::StepDown => Some(Feature::StepDown),
            ProcessFeature::MembershipChanges => Some(Feature::MembershipChanges),
            ProcessFeature::PreVote => Some(Feature::PreVote),
            ProcessFeature::CheckQuorum => Some(Feature::CheckQuorum),
            ProcessFeature::FollowerReads => Some(Feature::FollowerReads),
            ProcessFeature::Persisted | ProcessFeature::Reads => None,
        });
        let mut unchecked = [&self.unchecked[..], &[Property::BoundedResources]].concat();
        unchecked.extend((!self.has(ProcessFeature::CheckQuorum)).then_some(Property::Availability));
        unchecked.extend((!self.has(ProcessFeature::Persisted)).then_some(Property::LeaderStability));
        let capabilities = Capabilities {
            shows: Shows::RaftState,
            assumes_ordered_links: self.assumes.contains(&Assumption::OrderedLinks),
            assumes_no_duplicates: self.assumes.contains(&Assumption::NoDuplicates),
            min_voters: self.min_voters(),
            activation: self.activation(),
            features: Vec::from_iter(declared.chain([Feature::MinorityDown, Feature::InitialLogs])).leak(),
            unsupported_faults: self.unsupported_faults.clone().leak(),
            unchecked: unchecked.leak(),
        };
        let bugs = self.bugs.iter().map(|name| InjectedBug::named(name.clone().leak())).collect();
        SystemDescription::new(self.name.clone(), capabilities, bugs, Arc::new(Store::specification()))
    }
}

fn faults<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<FaultKind>, D::Error> {
    let find = |name: &String| {
        FAULT_KINDS.iter().copied().find(|kind| kind.name() == name).ok_or_else(|| {
            let all = Vec::from_iter(FAULT_KINDS.iter().map(|kind| kind.name()));
            D::Error::custom(format!("unknown fault `{name}`, expected one of {}", all.join(", ")))
        })
    };
    or_default::<_, Vec<String>>(deserializer)?.iter().map(find).collect()
}
