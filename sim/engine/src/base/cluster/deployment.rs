//! What a system file says about the nodes of one role: their supervisor, their faults, and their place in the order of starts.

use crate::base::fault::{FaultKind, Scope};
use seaworthy_terms::{Milestone, RestartPolicy};
use serde::{Deserialize, Serialize};
use std::net::Ipv4Addr;

/// In the `unsupported_faults` of a role, the name for all faults of its links.
pub const NETWORK: &str = "network";

/// The field `deployment` of a role in `hello`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Deployment {
    /// `None` if the declaration of the whole server decides.
    pub supervised: Option<bool>,
    /// The key of its role. `supervised` agrees with it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restart: Option<RestartPolicy>,
    pub unsupported_faults: Vec<String>,
    /// By the name of a role.
    pub after: Vec<(String, Milestone)>,
    /// Whether a command tells when its nodes are ready.
    pub checks_readiness: bool,
    /// The time limit of that command in microseconds, if the role states one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ready_timeout: Option<u64>,
    /// The microseconds that its nodes may take to stop, if the role states that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stop_grace_period: Option<u64>,
    /// Whether the role's nodes only count as started once their `post_start` commands have run.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_post_start: bool,
    pub is_job: bool,
    pub address: Option<Ipv4Addr>,
    /// The names of its volumes that other nodes mount too.
    pub shared_volumes: Vec<String>,
}

impl Deployment {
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
