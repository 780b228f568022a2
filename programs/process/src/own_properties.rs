//! Checks the custom properties that a process declares. Each node judges its own state, and the simulator decides when
//! that counts.

use super::shared_fields::Number;
use seaworthy_engine::interface::custom_property::{Cluster, CustomProperty, When};
use seaworthy_engine::interface::replica::Replica;
use seaworthy_log_parsers::printable;
use serde::Deserialize;
use std::time::Duration;

/// How many characters of a node's text a report shows.
const TEXT_MAX: usize = 500;

/// One of the `properties` of `hello`.
#[derive(Debug, Deserialize)]
#[serde(expecting = "a property, as in {\"name\":\"all are alive\",\"holds\":\"eventually_always\"}")]
pub struct PropertyJson {
    pub name: String,
    pub holds: When,
}

/// A property that is false in the current state of a node.
#[derive(Clone, Debug, Deserialize)]
#[serde(expecting = "an unmet property, as in {\"name\":\"all are alive\",\"text\":\"n2 is dead\"}")]
pub(super) struct Unmet {
    pub(super) name: String,
    text: Option<String>,
    /// The property only counts as violated if there has been no fault for this many microseconds.
    if_healthy_for: Option<Number>,
}

impl PropertyJson {
    /// Builds a property that holds as long as no running node lists it as `unmet`.
    pub(super) fn checked_on<R: Replica>(&self, unmet: fn(&R) -> &[Unmet]) -> CustomProperty<R::Application> {
        let name = self.name.clone();
        CustomProperty::new(&self.name, self.holds, move |cluster: &Cluster<'_, R::Application>| {
            let is_healthy_for = |Number(micros)| {
                cluster.faults().healthy_since().is_some()
                    && Duration::from_micros(micros) <= cluster.healthy_for()
            };
            let counts =
                |unmet: &&Unmet| unmet.name == name && unmet.if_healthy_for.is_none_or(is_healthy_for);
            for node in cluster.nodes() {
                if let Some(Unmet { text, .. }) = unmet(node.replica()).iter().find(counts) {
                    let text = printable(text.as_deref().unwrap_or("the property does not hold"), TEXT_MAX);
                    return Err(format!("{} reports: {text}", node.id()));
                }
            }
            Ok(())
        })
    }
}
