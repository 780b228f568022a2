//! The settings of the network that a timeline can change.

use super::description::{Description, describe};
use super::facts::{ActionFacts as Facts, OngoingFault};
use super::fields::Field;
use super::notation::{durations, percent};
use crate::base::fault::FaultKind;

pub(super) const LOSS: Description = describe! {
    Loss(share),
    facts: Facts::setting(FaultKind::Loss, OngoingFault::Loss),
    fields: [],
    text: format!("message loss {}", percent(*share)),
};

pub(super) const DUPLICATE: Description = describe! {
    Duplicate(share),
    facts: Facts::setting(FaultKind::Duplication, OngoingFault::Duplication),
    fields: [],
    text: format!("message duplication {}", percent(*share)),
};

pub(super) const LATENCY: Description = describe! {
    Latency(latency),
    facts: Facts::setting(FaultKind::Latency, OngoingFault::Latency),
    fields: ["" => Field::Distribution(latency)],
    text: format!("messages take {}", durations(latency)),
};
