//! Parses the fields of `hello` that are specific to a process that is not a Raft: its guarantee, commands and roles.

use super::json_commands::{Command, default_templates, sample};
use crate::shared_fields::or_default;
use seaworthy_engine::base::cluster::deployment::Deployment;
use seaworthy_engine::base::cluster::node_role::{NodeRole, NodeRoles};
use seaworthy_engine::base::declarations::capabilities::Capabilities;
use seaworthy_engine::base::declarations::declaration::{Declaration, Requests};
use seaworthy_engine::base::declarations::invalid_field::InvalidField;
use serde::Deserialize;
use serde_json::Value;

/// What such a process promises, and which commands its clients send.
#[derive(Debug, Deserialize)]
pub struct Promises {
    guarantee: Option<Guarantee>,
    clients: Option<bool>,
    /// The commands that clients choose from. For linearizability, the default is `read` and `write`.
    #[serde(default, deserialize_with = "or_default")]
    commands: Vec<Value>,
    /// `"at_most_once"` (the default) or `"retried"`. With `"retried"`, a client keeps sending an update to any node until
    /// it gets an answer or gives up, and the system must apply the update only once. Clients always retry reads.
    requests: Option<RequestsJson>,
    /// For convergence: `"read_your_writes"`, `"monotonic_reads"`, or both.
    #[serde(default, deserialize_with = "or_default")]
    session_guarantees: Vec<SessionGuarantee>,
    /// For convergence: promises that no two acknowledged updates share the same `versions`. This catches a lost update
    /// whose version is later reused.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) unique_versions: bool,
    /// The roles of the nodes. Every role needs a `name`, and all but the last need a `count`. `disk`, `state` and `clients`
    /// default to `true`.
    #[serde(default, deserialize_with = "or_default")]
    roles: Vec<RoleJson>,
}

#[derive(Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Guarantee {
    Linearizability,
    Convergence,
    None,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
enum RequestsJson {
    AtMostOnce,
    Retried,
}

#[derive(Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
enum SessionGuarantee {
    ReadYourWrites,
    MonotonicReads,
}

#[derive(Debug, Deserialize)]
#[serde(expecting = "a role, as in {\"name\":\"proxy\",\"count\":1}")]
struct RoleJson {
    name: String,
    count: Option<u64>,
    disk: Option<bool>,
    state: Option<bool>,
    clients: Option<bool>,
    #[serde(default)]
    deployment: Deployment,
}

impl Promises {
    pub(super) fn converges(&self) -> bool {
        self.guarantee == Some(Guarantee::Convergence)
    }

    /// Whether the process may define its own commands, instead of using the register commands.
    pub(super) fn has_own_commands(&self) -> bool {
        matches!(self.guarantee, Some(Guarantee::Convergence | Guarantee::None))
    }

    pub fn has_clients(&self) -> bool {
        self.clients != Some(false)
    }

    pub(super) fn has_commands(&self) -> bool {
        !self.commands.is_empty()
    }

    pub(super) fn has_session_guarantees(&self) -> bool {
        !self.session_guarantees.is_empty()
    }

    /// The commands, with placeholders.
    pub fn templates(&self) -> Vec<Value> {
        if self.commands.is_empty() { default_templates() } else { self.commands.clone() }
    }

    /// One command of each kind, as in a scenario.
    pub fn samples(&self) -> Vec<Value> {
        self.templates().iter().map(sample).collect()
    }

    /// Checks the constraints that the fields' types cannot express, apart from the roles.
    pub(super) fn validate(&self) -> Result<(), InvalidField> {
        let fields_needing_clients = [
            (self.guarantee == Some(Guarantee::Linearizability), "the guarantee `linearizability`"),
            (!self.commands.is_empty(), "`commands`"),
            (self.has_session_guarantees(), "`session_guarantees`"),
            (self.unique_versions, "`unique_versions`"),
        ];
        if !self.has_clients()
            && let Some((_, field)) = fields_needing_clients.iter().find(|(is_set, _)| *is_set)
        {
            return Err(InvalidField::new(
                "clients",
                format!("a system without clients cannot have {field}"),
            ));
        }
        if self.converges() && self.has_clients() && self.commands.is_empty() {
            let message =
                r#"`convergence` needs `commands`, as in [{"type":"add","value":"$random"},{"type":"read"}]"#;
            return Err(InvalidField::new("guarantee", message));
        }
        if !self.converges() && (self.has_session_guarantees() || self.unique_versions) {
            let field = if self.unique_versions { "unique_versions" } else { "session_guarantees" };
            let message = "`session_guarantees` and `unique_versions` need the guarantee `convergence`";
            return Err(InvalidField::new(field, message));
        }
        let parse = if self.has_own_commands() { Command::parse } else { Command::parse_for_registers };
        let check = |command: &Value| parse(&command.to_string()).map(drop);
        let checked = self.samples().iter().try_for_each(check);
        checked.map_err(|mistake| InvalidField::new("commands", format!("in `commands`, {mistake}")))
    }

    /// Converts the promises to a declaration. The roles are leaked, because every other system declares them as
    /// constants.
    pub(super) fn declaration(&self, capabilities: Capabilities) -> Declaration {
        let role = |json: &RoleJson| {
            let name: &str = json.name.clone().leak();
            let mut role = json.count.map_or(NodeRole::rest(name), |count| NodeRole::fixed(name, count));
            role.has_disk = json.disk.unwrap_or(true);
            role.has_state = json.state.unwrap_or(true);
            role.has_clients = json.clients.unwrap_or(true);
            role.deployment = Box::leak(Box::new(json.deployment.clone()));
            role
        };
        Declaration {
            converges: self.converges(),
            lacks_guarantee: self.guarantee == Some(Guarantee::None),
            has_clients: self.has_clients(),
            read_your_writes: self.session_guarantees.contains(&SessionGuarantee::ReadYourWrites),
            monotonic_reads: self.session_guarantees.contains(&SessionGuarantee::MonotonicReads),
            requests: match self.requests {
                None | Some(RequestsJson::AtMostOnce) => Requests::AtMostOnce,
                Some(RequestsJson::Retried) => Requests::Retried,
            },
            roles: NodeRoles(Vec::from_iter(self.roles.iter().map(role)).leak()),
            ..Declaration::new(capabilities)
        }
    }
}
