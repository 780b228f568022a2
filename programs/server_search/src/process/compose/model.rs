//! The types that model the JSON output of `docker compose config`, in which each key has its long form.

use super::source::Source;
use seaworthy_engine::base::cluster::node_role::{NAME_MAX, is_name, is_plain};
use seaworthy_shared_types::RestartPolicy;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;
use std::num::NonZeroU32;
use xxhash_rust::xxh3::xxh3_64;

pub(super) struct Project {
    pub(super) name: String,
    pub(super) services: BTreeMap<String, Service>,
    /// The whole JSON, for its `volumes`, `secrets` and `configs`.
    pub(super) resources: Value,
    /// The values of the environment variables that secrets and configs refer to, for those that are set.
    pub(super) variables: BTreeMap<String, String>,
    /// What the compose files say before variables are filled in. It is `None` if the input was already Compose's
    /// output.
    pub(super) source: Option<Source>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(super) struct Service {
    pub(super) image: Option<String>,
    pub(super) build: Option<Value>,
    pub(super) entrypoint: Option<Vec<String>>,
    pub(super) command: Option<Vec<String>>,
    /// A value is `None` if Compose was meant to pass the variable on from its own environment, but did not find it.
    pub(super) environment: BTreeMap<String, Option<String>>,
    pub(super) user: Option<String>,
    pub(super) working_dir: Option<String>,
    pub(super) stop_signal: Option<String>,
    pub(super) stop_grace_period: Option<String>,
    /// A number of bytes, or a text with or without a unit.
    pub(super) mem_limit: Value,
    pub(super) init: Option<bool>,
    pub(super) hostname: Option<String>,
    pub(super) container_name: Option<String>,
    pub(super) networks: BTreeMap<String, Option<Attachment>>,
    /// Each link is `SERVICE` or `SERVICE:ALIAS`.
    pub(super) links: Vec<String>,
    pub(super) depends_on: BTreeMap<String, Dependency>,
    pub(super) healthcheck: Healthcheck,
    pub(super) post_start: Vec<Hook>,
    pub(super) restart: Option<String>,
    pub(super) scale: Option<u32>,
    pub(super) deploy: Deploy,
    pub(super) volumes: Vec<Volume>,
    /// Each entry is a path, optionally followed by a colon and options.
    pub(super) tmpfs: Vec<String>,
    pub(super) secrets: Vec<FileUse>,
    pub(super) configs: Vec<FileUse>,
    pub(super) labels: BTreeMap<String, String>,
    pub(super) annotations: BTreeMap<String, String>,
    /// The values that Compose has filled into the service's names and paths.
    #[serde(skip)]
    pub(super) filled_in: Vec<String>,
    /// The conversion sets this before it moves the secrets, because it needs the original command.
    #[serde(skip)]
    pub(super) postgresql: Postgresql,
    #[serde(flatten)]
    pub(super) other: BTreeMap<String, Value>,
}

/// Whether a service is a PostgreSQL server.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Postgresql {
    #[default]
    No,
    /// The service could be either a server or a client.
    Perhaps,
    /// A server on the default port, so that the usual health check works. The official image has none of its own.
    PlainServer,
    OtherServer,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(super) struct Attachment {
    pub(super) aliases: Vec<String>,
    pub(super) ipv4_address: Option<String>,
    #[serde(flatten)]
    pub(super) other: BTreeMap<String, Value>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(super) struct Hook {
    pub(super) command: Vec<String>,
    pub(super) user: Option<String>,
    pub(super) working_dir: Option<String>,
    pub(super) environment: BTreeMap<String, Option<String>>,
    pub(super) privileged: bool,
}

#[derive(Clone, Deserialize)]
pub(super) struct Dependency {
    pub(super) condition: Condition,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
pub(super) enum Condition {
    #[serde(rename = "service_started")]
    Started,
    #[serde(rename = "service_healthy")]
    Healthy,
    #[serde(rename = "service_completed_successfully")]
    Completed,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(super) struct Healthcheck {
    pub(super) test: Vec<String>,
    pub(super) disable: bool,
    pub(super) timeout: Option<String>,
    #[serde(flatten)]
    pub(super) other: BTreeMap<String, Value>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(super) struct Deploy {
    replicas: Option<u32>,
    pub(super) restart_policy: Option<DeployRestart>,
    pub(super) resources: Resources,
    #[serde(flatten)]
    pub(super) other: BTreeMap<String, Value>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(super) struct Resources {
    pub(super) limits: Limits,
    #[serde(flatten)]
    pub(super) other: BTreeMap<String, Value>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(super) struct Limits {
    /// Like [`Service::mem_limit`].
    pub(super) memory: Value,
    #[serde(flatten)]
    pub(super) other: BTreeMap<String, Value>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(super) struct DeployRestart {
    condition: Option<String>,
    pub(super) max_attempts: u32,
    #[serde(flatten)]
    pub(super) other: BTreeMap<String, Value>,
}

#[derive(Clone, Deserialize)]
pub(super) struct Volume {
    #[serde(rename = "type")]
    pub(super) kind: String,
    pub(super) source: Option<String>,
    pub(super) target: String,
    #[serde(default)]
    pub(super) read_only: bool,
    #[serde(default, rename = "volume")]
    pub(super) options: Value,
}

/// A secret or a config that a service gets.
#[derive(Clone, Deserialize)]
pub(super) struct FileUse {
    pub(super) source: String,
    pub(super) target: Option<String>,
    pub(super) uid: Option<String>,
    pub(super) gid: Option<String>,
    /// Octal digits, or a number from older versions of Compose.
    #[serde(default)]
    pub(super) mode: Value,
}

impl Project {
    pub(super) fn running(&self) -> impl Iterator<Item = (&String, &Service)> {
        self.services.iter().filter(|(_, service)| 0 < service.count())
    }

    /// The service's name, adjusted if it isn't a valid name for a role.
    pub(super) fn role_name(&self, service: &str) -> String {
        if is_name(service) {
            return service.to_owned();
        }
        let plain = |name: &str| String::from_iter(name.chars().map(|c| if is_plain(c) { c } else { '-' }));
        let wanted = plain(service);
        if is_name(&wanted) && self.services.keys().filter(|other| plain(other) == wanted).count() == 1 {
            return wanted;
        }
        let hash = format!("-{:06x}", xxh3_64(service.as_bytes()) >> 40);
        format!("{}{hash}", &wanted[..wanted.len().min(NAME_MAX - hash.len())])
    }

    /// The name of a service's image in the archive.
    pub(super) fn saved_image(&self, service: &str) -> String {
        // `docker save` keeps no name with a digest, and saves all tags of a name that has none.
        match self.services[service].image.as_ref().filter(|image| !image.contains('@')) {
            Some(image) if image.rsplit('/').next().is_some_and(|last| last.contains(':')) => image.clone(),
            Some(image) => format!("{image}:latest"),
            None => format!("{}-{service}:latest", self.name).to_lowercase(),
        }
    }
}

impl Service {
    /// Returns a copy of the service with a single container that never restarts.
    pub(super) fn running_once(&self) -> Self {
        Self { restart: None, scale: None, deploy: Deploy::default(), ..self.clone() }
    }

    pub(super) fn count(&self) -> u32 {
        self.scale.or(self.deploy.replicas).unwrap_or(1)
    }

    /// The service's restart policy. The error contains the name of an unknown policy.
    pub(super) fn restart_policy(&self) -> Result<RestartPolicy, &str> {
        let (name, attempts) = match &self.deploy.restart_policy {
            // `any` is the default of the Compose Specification.
            Some(policy) => (policy.condition.as_deref().unwrap_or("any"), policy.max_attempts),
            None => (self.restart.as_deref().unwrap_or_default(), 0),
        };
        match name {
            "" | "none" => Ok(RestartPolicy::No),
            "any" => Ok(RestartPolicy::Always),
            "on-failure" => Ok(RestartPolicy::OnFailure { limit: NonZeroU32::new(attempts) }),
            _ => name.parse().map_err(|_| name),
        }
    }
}
