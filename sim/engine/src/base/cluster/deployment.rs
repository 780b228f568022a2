//! What a system file says about the nodes of one role: their supervisor, their faults, and their place in the order of starts.

use crate::base::fault::{FaultKind, Scope};
use seaworthy_shared_types::{Milestone, RestartPolicy};
use serde::{Deserialize, Serialize};
use std::net::Ipv4Addr;

/// In the `unsupported_faults` of a role, the name for all faults of its links.
pub const NETWORK: &str = "network";

/// The field `deployment` of a role in `hello`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Deployment {
    /// Whether a supervisor restarts the role's nodes. `None` leaves that to the declaration of the whole server.
    pub supervised: Option<bool>,
    /// The role's `restart` key, which is always consistent with `supervised`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restart: Option<RestartPolicy>,
    pub unsupported_faults: Vec<String>,
    /// The roles that this role waits for before it starts, each with the milestone that it must reach.
    pub after: Vec<(String, Milestone)>,
    /// Whether a command checks when the role's nodes are ready.
    pub checks_readiness: bool,
    /// The time limit of that command in microseconds, if the role states one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ready_timeout: Option<u64>,
    /// How many microseconds the role's nodes may take to stop, if the role sets a limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stop_grace_period: Option<u64>,
    /// Whether the role's nodes only count as started once their `post_start` commands have run.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_post_start: bool,
    pub is_job: bool,
    pub address: Option<Ipv4Addr>,
    /// The names of the role's volumes that other nodes mount too.
    pub shared_volumes: Vec<String>,
}

impl Deployment {
    /// The default deployment, as a constant.
    pub(crate) const PLAIN: &Self = &Self {
        supervised: None,
        restart: None,
        unsupported_faults: Vec::new(),
        after: Vec::new(),
        checks_readiness: false,
        ready_timeout: None,
        stop_grace_period: None,
        has_post_start: false,
        is_job: false,
        address: None,
        shared_volumes: Vec::new(),
    };

    /// Whether the role's nodes are exempt from this fault, because the fault or one of its parts is listed as
    /// unsupported.
    pub fn rules_out(&self, fault: FaultKind) -> bool {
        let is_named = |wanted: &str| self.unsupported_faults.iter().any(|name| name == wanted);
        is_named(fault.name())
            || match fault.facts().scope {
                Scope::Run => false,
                Scope::Links => is_named(NETWORK),
                Scope::Node(parts) => parts.iter().any(|part| self.rules_out(*part)),
            }
    }
}
