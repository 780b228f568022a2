//! The environment of the nodes: network, disks and clocks.

use crate::base::time::Span;
use crate::scenarios::scalar::Ppm;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The network between nodes, and between clients and nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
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
    /// The most messages in flight on one link in one direction. Further messages are lost. Without it there is no
    /// limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub capacity: Option<u32>,
    /// The latency of a message between a client and a node.
    pub client_latency: Distribution,
    /// The probability that a message between a client and a node is lost.
    pub client_loss: Ppm,
    /// Exceptions: single links, each in one direction.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub links: Vec<Link>,
}

/// The link from one node to another. Fields that are left out are those of the network.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Link {
    /// The node that sends.
    #[schemars(range(min = 1))]
    pub from: u64,
    /// The node that receives.
    #[schemars(range(min = 1))]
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

/// A random duration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "snake_case")]
pub enum Distribution {
    /// Always the same.
    Constant(Span),
    /// Uniform between two bounds, both included.
    Uniform {
        /// The lower bound.
        min: Span,
        /// The upper bound.
        max: Span,
    },
    /// Log-normal: half of the values are below the median, and 1 % are above `p99`.
    LogNormal {
        /// The median.
        median: Span,
        /// The 99th percentile, at least the median.
        p99: Span,
    },
    /// Mostly uniform between `min` and `max`, rarely much longer.
    HeavyTail {
        /// The lower bound of the usual range.
        min: Span,
        /// The upper bound of the usual range.
        max: Span,
        /// The upper bound of the rare values, which lie between `max` and this.
        tail: Span,
        /// The probability of a rare value.
        probability: Ppm,
    },
}

/// How disks work, and how long a sync takes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Disks {
    /// How long a sync takes. Everything written before it starts is durable when it ends.
    pub sync: Distribution,
    /// Whether nodes write files in the format of real servers, so that a crash can lose or tear single sectors. If
    /// not, a disk stores whole records, which is faster.
    pub files: bool,
    /// The size of a sector in bytes. Two batches of records never share a sector.
    #[schemars(range(min = 1, max = 65_536))]
    pub sector_size: u32,
    /// The size in bytes at which a file of the log is full, and the next one is created.
    #[schemars(range(min = 1))]
    pub segment_size: u64,
    /// Whether a crash may leave a sector with neither its old nor its new content.
    pub torn_sectors: bool,
    /// Exceptions: the disks of single nodes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub nodes: Vec<Disk>,
}

/// The disk of one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Disk {
    /// The number of the node.
    #[schemars(range(min = 1))]
    pub node: u64,
    /// How long its syncs take.
    pub sync: Distribution,
}

/// How long nodes work on what they receive. Meanwhile further messages, requests and timeouts wait.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Cpus {
    /// How many times as long all work takes as on an ordinary server. 0: it takes no time.
    #[schemars(range(max = 100_000))]
    pub slowdown: u32,
    /// How many bytes each byte of a snapshot counts as: a small state then takes as long to write and to read as a
    /// large one.
    #[schemars(range(min = 1, max = 100_000_000))]
    pub state_scale: u32,
    /// Exceptions: the hosts of single nodes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub nodes: Vec<CpuOfNode>,
}

/// The speed of the host of one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CpuOfNode {
    /// The number of the node.
    #[schemars(range(min = 1))]
    pub node: u64,
    /// How many times as long its work takes.
    #[schemars(range(max = 100_000))]
    pub slowdown: u32,
}

/// The clock of one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Clock {
    /// The number of the node.
    #[schemars(range(min = 1))]
    pub node: u64,
    /// How far the clock is ahead at the start.
    #[serde(default)]
    pub offset: Span,
    /// How much too fast the clock runs, in parts per million. Negative: too slow.
    #[serde(default)]
    #[schemars(range(min = -500_000, max = 1_000_000))]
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
    /// Whether no work takes time.
    pub(crate) fn is_default(&self) -> bool {
        *self == Self::default()
    }
}
