//! Parses and validates `hello`, the first output of a process, in which it declares what it is and what it supports.

use super::design::{DesignJson, ServerJson};
use super::line::parse;
use super::own_properties::PropertyJson;
use super::promises::Promises;
use super::shared_fields::or_default;
use seaworthy_engine::base::cluster::quorums::MAX_NODES;
use seaworthy_engine::base::declarations::capabilities::{Activation, Capabilities, Feature, Shows};
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::declarations::design::{DeclaredDesign, Design};
use seaworthy_engine::base::declarations::invalid_field::InvalidField;
use seaworthy_engine::base::declarations::server_design::ServerDesign;
use seaworthy_engine::base::excuse::Excuse;
use seaworthy_engine::base::fault::{FAULT_KINDS, FaultKind};
use seaworthy_engine::base::property::{Property, PropertyRule};
use seaworthy_engine::base::text::short_text::is_name;
use seaworthy_engine::base::workloads::Workload;
use serde::de::{Error, IgnoredAny};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

/// The version of the protocol.
const VERSION: u64 = 1;

/// The length limit for each list of names, such as the marks or the fault points.
const NAMES_MAX: usize = 200;

/// The type of [`Hello::parse`], which `seaworthy-sim` passes in. Its deserializers are a lot of code that runs only
/// once per process. An inline function is compiled where it is named, so this keeps them out of this crate's optimized
/// build.
pub type ReadHello = fn(&str) -> Result<Hello, String>;

#[derive(Debug, Deserialize)]
#[serde(expecting = "an object with `protocol` and `name`")]
pub struct Hello {
    /// The protocol's version, which is 1. Required.
    protocol: u64,
    /// The system's name in reports. Required.
    pub name: String,
    /// As the process has printed it.
    #[serde(skip)]
    pub line: String,
    /// The optional parts of the protocol that the system supports. Random scenarios use only these.
    #[serde(default, deserialize_with = "or_default")]
    features: Vec<ProcessFeature>,
    /// The names of deliberate bugs. A scenario enables them with `injected`, and the node receives them in `start`.
    #[serde(default, deserialize_with = "or_default")]
    pub bugs: Vec<String>,
    /// The smallest supported cluster, from 1 to 15. The default is 2. A single voter requires `persisted` or
    /// `blocking_sync`, because otherwise a node only learns that its writes are durable when a peer replies.
    min_voters: Option<u64>,
    /// List `"ordered_links"` and `"no_duplicates"` if the system relies on TCP for them. Messages can still be lost.
    #[serde(default, deserialize_with = "or_default")]
    assumes: Vec<Assumption>,
    /// When a Raft node starts to use a configuration from its log: `"when_appended"` (the default), or `"when_applied"`, as
    /// in etcd.
    activation: Option<Activation>,
    /// The faults that the system isn't designed to survive, such as `"clock_jump"`.
    #[serde(default, deserialize_with = "faults")]
    unsupported_faults: Vec<FaultKind>,
    /// The properties or rules that the system doesn't promise, such as `"monotonicity.vote"`.
    #[serde(default, deserialize_with = "properties_and_rules")]
    unchecked: Unchecked,
    /// Set it to `false` to begin every run of a Raft with empty disks. You need this if a term and a log are usable only
    /// together with an `other` record, which Seaworthy cannot prepare.
    initial_logs: Option<bool>,
    /// What only the host of a system file says.
    #[serde(default)]
    system_file: Value,
    #[serde(skip)]
    pub design: DeclaredDesign,
    /// Whether the program accepts batches.
    #[serde(default, deserialize_with = "or_default")]
    pub batches: bool,
    /// Whether the program enters its own debugger at an input with `break`.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) has_debugger: bool,
    /// The names of up to 200 marks.
    #[serde(default, deserialize_with = "or_default")]
    pub marks: Vec<String>,
    /// The names of up to 200 fault points.
    #[serde(default, deserialize_with = "or_default")]
    pub fault_points: Vec<String>,
    /// Up to 200 properties of your own, as in `[{"name":"no healthy node is dead","holds":"always"}]`. `holds` can also be
    /// `"eventually"`, `"eventually_always"` or `"at_end"`, with the same meanings as in Rust.
    #[serde(default, deserialize_with = "or_default")]
    pub properties: Vec<PropertyJson>,
    /// Declares a system other than Raft: `"linearizability"`, `"convergence"`, or `"none"` to leave the answers unchecked.
    guarantee: Option<IgnoredAny>,
    /// `false` declares a system without clients, which is not a Raft and needs no `guarantee`. If it declares
    /// `"convergence"`, each node must report a `value` from its start, and needs no `versions`.
    clients: Option<bool>,
    /// Declares a server, which uses sockets and files.
    pub server: Option<ServerJson>,
    /// The parsed `guarantee` and `clients` fields, along with the fields that go with them.
    #[serde(skip)]
    pub promises: Option<Promises>,
    #[serde(skip)]
    pub declaration: Option<Declaration>,
}

/// The names in the field `unchecked`, sorted into whole properties and single rules.
#[derive(Debug, Default)]
struct Unchecked {
    properties: Vec<Property>,
    rules: Vec<String>,
}

/// An optional part of the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ProcessFeature {
    /// The system supports members that don't vote.
    Learners,
    /// The node obeys the `pre_vote` setting.
    PreVote,
    /// The node obeys the `check_quorum` setting.
    CheckQuorum,
    /// The node receives the `persisted` input.
    Persisted,
    /// The node receives the `read` input. Without this feature, Seaworthy proposes each read as an entry.
    Reads,
    /// Followers also receive `read`, while they know their leader. Requires `reads`.
    FollowerReads,
    /// The node receives the `snapshot` input.
    Snapshots,
    /// The leader receives the `transfer` input.
    Transfers,
    /// The leader receives the `step_down` input.
    StepDown,
    /// The leader receives the `change_membership` input.
    MembershipChanges,
    /// A system other than Raft makes progress while a minority of its nodes stays down. Such a system can declare only this
    /// feature and `persisted`.
    MinorityDown,
}

#[derive(Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Assumption {
    OrderedLinks,
    NoDuplicates,
}

impl Hello {
    /// See [`ServerJson::launches`].
    pub(super) fn launches(&self) -> bool {
        self.server.as_ref().is_some_and(|server| server.launches == Some(true))
    }

    /// Reads a line, and checks it. See [`ReadHello`] before you call it in this crate.
    #[inline]
    pub fn parse(line: &str) -> Result<Self, String> {
        Self::read(line).map_err(|invalid| invalid.message)
    }

    /// Like `parse`, but the error identifies the invalid field.
    #[inline]
    pub fn read(line: &str) -> Result<Self, InvalidField> {
        let unreadable = InvalidField::named("");
        let mut hello = Self { line: line.to_owned(), ..parse(line).map_err(&unreadable)? };
        let has_workloads = hello.server.as_ref().is_some_and(|server| !server.workloads.is_empty());
        let is_raft = hello.guarantee.is_none() && hello.clients != Some(false) && !has_workloads;
        if !is_raft {
            hello.promises = Some(parse(line).map_err(&unreadable)?);
        }
        let rules = hello.unchecked.rules.iter().map(String::as_str);
        let design = parse::<DesignJson>(line).map_err(&unreadable)?;
        hello.design = rules.fold(design.into(), Design::without_rule).into();
        if let Some(server) = &hello.server {
            if is_raft {
                let message = "a `server` needs `workloads` or a `guarantee`, or else `\"clients\":false`";
                return Err(InvalidField::new("server", message));
            }
            // Only an application has a container DNS that can fail.
            let inapplicable =
                (hello.system_file["is_application"] != true).then_some(&FaultKind::ContainerDns);
            let ruled_out = hello.unsupported_faults.iter().chain(inapplicable).map(|kind| kind.name());
            hello.design.server = Some(ruled_out.fold(server.design(), ServerDesign::without_fault).into());
        }
        // A feature that is always on needn't be listed in `features` as well.
        for (feature, process_feature) in
            [(Feature::PreVote, ProcessFeature::PreVote), (Feature::CheckQuorum, ProcessFeature::CheckQuorum)]
        {
            if hello.design.always_on.contains(&feature) {
                hello.features.push(process_feature);
            }
        }
        hello.validate()?;
        if let Some(promises) = &hello.promises {
            hello.validate_promises(promises)?;
        }
        hello.declaration = Some(hello.declare()?);
        Ok(hello)
    }

    pub fn has(&self, feature: ProcessFeature) -> bool {
        self.features.contains(&feature)
    }

    pub fn workloads(&self) -> &[Workload] {
        self.server.as_ref().map_or(&[], |server| &server.workloads)
    }

    pub fn min_voters(&self) -> u64 {
        self.min_voters.unwrap_or(if self.design.cluster_sizes.contains(&1) { 1 } else { 2 })
    }

    pub fn supports_voters(&self, voters: u64) -> bool {
        self.declaration.as_ref().expect("`parse` has set it").supports_voters(voters)
    }

    pub(super) fn activation(&self) -> Activation {
        self.activation.unwrap_or(Activation::WhenAppended)
    }

    /// Checks the constraints that the fields' types cannot express.
    fn validate(&self) -> Result<(), InvalidField> {
        let server = self.design.server.as_ref();
        let properties = self.properties.iter();
        let lists = [
            ("marks", &self.marks[..]),
            ("fault_points", &self.fault_points),
            ("properties", &Vec::from_iter(properties.map(|own| own.name.clone()))),
            ("operator_commands", server.map_or(&[], |server| &server.operator_commands)),
            ("assertions", server.map_or(&[], |server| &server.assertions)),
        ];
        if self.protocol != VERSION {
            let message =
                format!("`protocol` is {}, but this simulator speaks version {VERSION}", self.protocol);
            return Err(InvalidField { field: "protocol", message });
        }
        if !self.bugs.iter().chain([&self.name]).all(|name| is_name(name)) {
            let field = if is_name(&self.name) { "bugs" } else { "name" };
            return Err(InvalidField::new(
                field,
                "`name` and each of `bugs` must be one line of 1 to 100 bytes",
            ));
        }
        for (field, names) in lists {
            if !is_list_of_names(names) {
                let message = format!(
                    "`{field}` can list up to {NAMES_MAX} different names, each one line of 1 to 100 bytes"
                );
                return Err(InvalidField { field, message });
            }
        }
        if !(1..=MAX_NODES).contains(&self.min_voters()) {
            let message = format!("`min_voters` must be from 1 to {MAX_NODES}");
            return Err(InvalidField { field: "min_voters", message });
        }
        if self.has(ProcessFeature::FollowerReads) && !self.has(ProcessFeature::Reads) {
            return Err(InvalidField::new("features", "the feature `follower_reads` needs `reads`"));
        }
        let checked = self.unchecked.properties.iter().copied().try_for_each(can_be_unchecked);
        checked.map_err(InvalidField::named("unchecked"))
    }

    fn validate_promises(&self, promises: &Promises) -> Result<(), InvalidField> {
        let allowed = [ProcessFeature::Persisted, ProcessFeature::MinorityDown];
        if self.features.iter().any(|feature| !allowed.contains(feature)) {
            let message =
                "a system other than Raft can have only the features `persisted` and `minority_down`";
            return Err(InvalidField::new("features", message));
        }
        if !self.workloads().is_empty() && promises.has_commands() {
            return Err(InvalidField::new(
                "commands",
                "a server with `workloads` cannot also have `commands`",
            ));
        }
        promises.validate()
    }

    fn declare(&self) -> Result<Declaration, InvalidField> {
        let capabilities = self.capabilities();
        let promised = self.promises.as_ref().map(|promises| promises.declaration(capabilities));
        let declared = promised.unwrap_or_else(|| Declaration::new(capabilities));
        let completed = Declaration { unavailable: self.unavailable(), ..declared }.completed();
        let of_roles = |mistake| InvalidField::new("roles", format!("in `roles`, {mistake}"));
        completed.map_err(of_roles)?.with_design(self.design.clone())
    }

    /// The properties that cannot be checked, each with the reason. A process does not report its resource usage, and
    /// without `persisted`, its heartbeats wait for its disk.
    fn unavailable(&self) -> &'static [(Property, Excuse)] {
        const USAGE: (Property, Excuse) = (Property::BoundedResources, Excuse::NotApplicable);
        let heartbeats_wait = !self.has(ProcessFeature::Persisted) && !self.design.blocking_sync;
        if heartbeats_wait { &[USAGE, (Property::LeaderStability, Excuse::NotShown)] } else { &[USAGE] }
    }

    fn capabilities(&self) -> Capabilities {
        let declared = self.features.iter().filter_map(|feature| match feature {
            ProcessFeature::Learners => Some(Feature::Learners),
            ProcessFeature::Snapshots => Some(Feature::Snapshots),
            ProcessFeature::Transfers => Some(Feature::LeadershipTransfer),
            ProcessFeature::StepDown => Some(Feature::StepDown),
            ProcessFeature::MembershipChanges => Some(Feature::MembershipChanges),
            ProcessFeature::PreVote => Some(Feature::PreVote),
            ProcessFeature::CheckQuorum => Some(Feature::CheckQuorum),
            ProcessFeature::FollowerReads => Some(Feature::FollowerReads),
            ProcessFeature::MinorityDown => Some(Feature::MinorityDown),
            ProcessFeature::Persisted | ProcessFeature::Reads => None,
        });
        let mut unchecked = self.unchecked.properties.clone();
        unchecked.extend(self.unavailable().iter().map(|(property, _)| property));
        let (shows, implied): (_, &[_]) = match self.promises {
            Some(_) => (Shows::Answers, &[]),
            None if self.initial_logs == Some(false) => (Shows::RaftState, &[Feature::MinorityDown]),
            None => (Shows::RaftState, &[Feature::MinorityDown, Feature::InitialLogs]),
        };
        Capabilities {
            shows,
            assumes_ordered_links: self.assumes.contains(&Assumption::OrderedLinks),
            assumes_no_duplicates: self.assumes.contains(&Assumption::NoDuplicates),
            min_voters: self.min_voters(),
            activation: self.activation(),
            features: Vec::from_iter(declared.chain(implied.iter().copied())).leak(),
            unsupported_faults: self.unsupported_faults.clone().leak(),
            unchecked: unchecked.leak(),
        }
    }
}

/// Whether the names are valid, distinct, and not too many.
fn is_list_of_names(names: &[String]) -> bool {
    let is_new_name = |(position, name): (usize, &String)| is_name(name) && !names[..position].contains(name);
    names.len() <= NAMES_MAX && names.iter().enumerate().all(is_new_name)
}

/// Checks that `unchecked` may list this name of a property or a rule.
pub fn check_unchecked(name: &str) -> Result<(), String> {
    if name.contains('.') {
        return PropertyRule::to_switch_off(name).map(drop);
    }
    can_be_unchecked(Property::deserialize(Value::from(name)).map_err(|error| error.to_string())?)
}

fn can_be_unchecked(property: Property) -> Result<(), String> {
    if property.can_be_switched_off() {
        Ok(())
    } else {
        Err(format!("`{property}` cannot be unchecked: a run cannot go on after its violation"))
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

fn properties_and_rules<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Unchecked, D::Error> {
    let mut properties = Vec::new();
    let mut rules = Vec::new();
    for name in or_default::<_, Vec<Value>>(deserializer)? {
        match name {
            Value::String(rule) if rule.contains('.') => rules.push(rule),
            property => properties.push(Property::deserialize(property).map_err(D::Error::custom)?),
        }
    }
    Ok(Unchecked { properties, rules })
}
