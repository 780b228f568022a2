//! Random durations, such as the latency of a message.

use super::scalar::Ppm;
use crate::base::time::Span;
use serde::{Deserialize, Serialize};

/// A random duration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, rename_all = "snake_case")]
pub enum Distribution {
    /// A fixed duration.
    Constant(Span),
    /// A uniform distribution between two inclusive bounds.
    Uniform {
        /// The lower bound.
        min: Span,
        /// The upper bound.
        max: Span,
    },
    /// A log-normal distribution, in which half of the values are below `median` and 1% are above `p99`.
    LogNormal {
        /// The median.
        median: Span,
        /// The 99th percentile, which must not be below the median.
        p99: Span,
    },
    /// Usually uniform between `min` and `max`, but occasionally much longer.
    HeavyTail {
        /// The lower bound of the usual range.
        min: Span,
        /// The upper bound of the usual range.
        max: Span,
        /// The upper bound of the rare values, which fall between `max` and `tail`.
        tail: Span,
        /// The probability of a rare value.
        probability: Ppm,
    },
}
