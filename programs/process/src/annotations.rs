//! Handles the annotations that a node in any process can report besides its effects: marks, facts, notes, its state,
//! and the fault points that it queried.

use super::hello::Hello;
use super::own_properties::Unmet;
use seaworthy_engine::base::text::short_text::is_name;
use seaworthy_engine::engine::trace::PlacedStall;
use seaworthy_engine::interface::replica::{Effects, Replica};
use seaworthy_shared_types::CodePlace;
use seaworthy_shared_types::{STALL, STALL_POINTS};
use seaworthy_wire::stalls::StallReport;
use serde::Deserialize;
use serde_json::Value;

/// The annotation fields of one output.
pub(super) struct Annotations<'a> {
    pub(super) marks: &'a [String],
    pub(super) notes: &'a [String],
    pub(super) asked: &'a [String],
    pub(super) unmet: &'a [Unmet],
    pub(super) state_text: &'a Option<String>,
}

/// A fact on which all nodes must agree.
#[derive(Debug, Deserialize)]
#[serde(expecting = "a fact, as in {\"key\":\"the leader of term 3\",\"value\":1}")]
pub(super) struct FactJson {
    key: String,
    /// Required, because facts whose values are under another name would all agree.
    #[serde(deserialize_with = "Value::deserialize")]
    value: Value,
}

/// Passes an output's facts to the simulator. Call this after its writes have been added.
pub(super) fn state_facts<R: Replica>(facts: Vec<FactJson>, effects: &mut Effects<R>) {
    for FactJson { key, mut value } in facts {
        value.sort_all_objects();
        effects.fact(key, format_args!("{value}"));
    }
}

/// Handles a stall report, and returns the stall if one has begun. Call this after the output's fault points have been
/// counted.
pub(super) fn take_stall<R: Replica>(report: StallReport, effects: &mut Effects<R>) -> Option<PlacedStall> {
    let points = &mut effects.fault_points;
    match report {
        StallReport::Used(place, used) => {
            for trigger in points.triggers.iter_mut().filter(|trigger| trigger.place.as_ref() == Some(&place))
            {
                trigger.place_use = trigger.place_use.max(Some(used));
            }
            None
        }
        StallReport::Begun { later_questions, place, is_short } => {
            let nth = points.questions(STALL).checked_sub(later_questions)?;
            Some(PlacedStall { node: points.node.get(), nth, place, is_short })
        }
    }
}

/// Tracks one node's annotations from step to step.
#[derive(Default)]
pub(super) struct Annotator {
    /// The last `state_text` since the node started.
    pub(super) state_text: Option<String>,
    /// The properties that were false in any output of its last step.
    pub(super) unmet: Vec<Unmet>,
    /// Whether the current step has had an output. Not every step of the simulator reaches the process.
    has_output: bool,
    /// The fault points that fire in the current input.
    fires: Vec<String>,
    /// The code location from the rule that fires `stall` in the current input.
    place: Option<CodePlace>,
    /// The fault points that the node has evaluated in the current input.
    asked: Vec<String>,
}

impl Annotator {
    /// Decides in advance which fault points fire in the next input, because a process cannot ask in the middle of a
    /// step.
    pub(super) fn prepare<R: Replica>(&mut self, hello: &Hello, effects: &Effects<R>) {
        self.has_output = false;
        self.asked.clear();
        self.fires.clear();
        self.fires
            .extend(hello.fault_points.iter().filter(|name| effects.fault_points.would_fire(name)).cloned());
        if self.fires.is_empty() {
            self.place = None;
            return;
        }
        let mut stall_triggers =
            STALL_POINTS.iter().flat_map(|point| effects.fault_points.next_to_fire(point));
        self.place = stall_triggers.find_map(|trigger| trigger.place.clone());
    }

    /// Adds the fault points that fire to the JSON object at the end of `input`.
    pub(super) fn add_fires(&self, input: &mut Vec<u8>) {
        if !self.fires.is_empty() {
            // Reopen the object by removing its closing brace.
            input.pop();
            if let Some(place) = &self.place {
                input.extend(format!(r#","place":{}"#, serde_json::json!(place)).bytes());
            }
            input.extend(format!(r#","fires":{}}}"#, Value::from(self.fires.clone())).bytes());
        }
    }

    /// Passes an output's annotations to the simulator. The error says what is wrong with them.
    pub(super) fn take<R: Replica>(
        &mut self,
        Annotations { marks, notes, asked, unmet, state_text }: Annotations<'_>,
        hello: &Hello,
        effects: &mut Effects<R>,
    ) -> Result<(), String> {
        for name in asked {
            if !hello.fault_points.contains(name) {
                return Err("each name in `asked` must be among the `fault_points` of `hello`".into());
            }
            // The input gave one answer for the whole step, so each fault point counts once.
            if !self.asked.contains(name) {
                self.asked.push(name.clone());
                effects.fault_point_by_text(name);
            }
        }
        if !marks.iter().all(|name| is_name(name)) {
            return Err("each of `marks` must be one line of 1 to 100 bytes".into());
        }
        if !unmet.iter().all(|unmet| hello.properties.iter().any(|own| own.name == unmet.name)) {
            return Err("each name in `unmet` must be among the `properties` of `hello`".into());
        }
        if !self.has_output {
            self.has_output = true;
            self.unmet.clear();
        }
        self.unmet.extend_from_slice(unmet);
        for name in marks {
            effects.mark_by_text(name);
        }
        for note in notes {
            effects.log_with(|| note.clone());
        }
        if state_text.is_some() {
            self.state_text.clone_from(state_text);
        }
        Ok(())
    }
}
