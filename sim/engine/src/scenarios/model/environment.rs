//! The scenario settings for the nodes' environment: the network, disks, CPUs and clocks.

use crate::base::time::Span;
use crate::scenarios::distribution::Distribution;
use crate::scenarios::scalar::Ppm;
use serde::{Deserialize, Serialize};

/// The network between nodes, and between clients and nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Network {
    /// The latency of a message.
    pub latency: Distribution,
    /// The probability that a message is lost, from 0 (never) to 1 (always).
    pub loss: Ppm,
    /// The probability that a message arrives twice.
    pub duplicate: Ppm,
    /// Whether each link delivers messages in the order in which they were sent.
    pub fifo: bool,
    /// The maximum number of messages in flight on one link in one direction. Any further messages are lost. By default, there is
    /// no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub capacity: Option<u32>,
    /// The latency of a message between a client and a node.
    pub client_latency: Distribution,
    /// The probability that a message between a client and a node is lost.
    pub client_loss: Ppm,
    /// Overrides for individual links. Each override applies to one direction.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub links: Vec<Link>,
}

/// The settings of the link from one node to another. Any field that you omit is inherited from the network.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Link {
    /// The sending node.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub from: u64,
    /// The receiving node.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub to: u64,
    /// The latency of a message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub latency: Option<Distribution>,
    /// The probability that a message is lost.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub loss: Option<Ppm>,
    /// The probability that a message arrives twice.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub duplicate: Option<Ppm>,
}

/// How the disks behave, and how fast they are.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Disks {
    /// How long a sync takes. When a sync completes, everything that was written before it started is durable.
    pub sync: Distribution,
    /// Whether nodes write files in the same format as real servers, so that a crash can lose or tear individual sectors. If
    /// `false`, disks store whole records, which is faster.
    pub files: bool,
    /// The sector size in bytes. Batches of records never share a sector.
    #[cfg_attr(test, schemars(range(min = 1, max = 65_536)))]
    pub sector_size: u32,
    /// The size in bytes at which a log segment is full, and the node starts a new one.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub segment_size: u64,
    /// Whether a crash can leave a sector with neither its old nor its new contents.
    pub torn_sectors: bool,
    /// Overrides for individual nodes' disks.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub nodes: Vec<Disk>,
}

/// The disk settings of one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Disk {
    /// The node's number.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub node: u64,
    /// How long the node's syncs take.
    pub sync: Distribution,
}

/// How long nodes take to process their inputs. While a node is busy, new messages, requests and timeouts wait.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Cpus {
    /// How many times slower all work is than on an ordinary server. With 0, work takes no time.
    #[cfg_attr(test, schemars(range(max = 100_000)))]
    pub slowdown: u32,
    /// How many bytes each byte of a snapshot stands for. Use this to make a small state as slow to write and read as a large one.
    #[cfg_attr(test, schemars(range(min = 1, max = 100_000_000)))]
    pub state_scale: u32,
    /// Overrides for individual nodes' hosts.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub nodes: Vec<CpuOfNode>,
}

/// The speed of one node's host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct CpuOfNode {
    /// The node's number.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub node: u64,
    /// How many times slower the node's work is than on an ordinary server.
    #[cfg_attr(test, schemars(range(max = 100_000)))]
    pub slowdown: u32,
}

/// The clock settings of one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Clock {
    /// The node's number.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub node: u64,
    /// How far ahead the clock is at the start of the run.
    #[serde(default)]
    pub offset: Span,
    /// How fast the clock drifts, in parts per million. Positive values make it run fast, and negative values make it run slow.
    #[serde(default)]
    #[cfg_attr(test, schemars(range(min = -500_000, max = 1_000_000)))]
    pub drift_ppm: i64,
}

impl Default for Network {
    fn default() -> Self {
        let latency = Distribution::Uniform { min: Span::millis(1), max: Span::millis(10) };
        Self {
            latency: latency.clone(),
            loss: Ppm::ZERO,
            duplicate: Ppm::ZERO,
            fifo: false,
            capacity: None,
            client_latency: latency,
            client_loss: Ppm::ZERO,
            links: Vec::new(),
        }
    }
}

impl Default for Disks {
    fn default() -> Self {
        Self {
            sync: Distribution::Uniform { min: Span::micros(100), max: Span::millis(2) },
            files: true,
            sector_size: 512,
            segment_size: 64 << 20,
            torn_sectors: true,
            nodes: Vec::new(),
        }
    }
}

impl Default for Cpus {
    fn default() -> Self {
        Self { slowdown: 0, state_scale: 1, nodes: Vec::new() }
    }
}

impl Cpus {
    /// Whether these are the default settings, with which work takes no time.
    pub(crate) fn is_default(&self) -> bool {
        *self == Self::default()
    }
}
