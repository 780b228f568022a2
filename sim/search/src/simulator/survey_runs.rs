//! Makes survey runs, in which a generator observes a system before it writes a scenario. These runs are not checked.

use super::Simulator;
use crate::scenarios::journal::{self, NotedRun};
use crate::scenarios::surveyor::{SurveyRun, Surveyor};
use seaworthy_core::role::Role;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::execution::interleaving::alone;
use seaworthy_engine::base::randomness::Randomness;
use seaworthy_engine::engine::breakpoint::Handover;
use seaworthy_engine::engine::trace::Record;
use seaworthy_engine::engine::world::{Options, ProcessUse, Settings};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::survey_event::{SurveyEvent, SurveyEventKind};
use std::borrow::Cow;
use std::sync::Arc;

/// A survey keeps a record of every step, so a protocol that floods the network has to be stopped early.
const PROTOCOL_STEPS_MAX: u64 = 300_000;

impl Simulator {
    /// Gives the system's description a [`Surveyor`] that runs on this simulator.
    pub fn with_survey(mut self) -> Self {
        let plain = self.clone();
        self.system.surveyor = Some(Arc::new(Surveyor::new(move |scenario| plain.survey(scenario))));
        self
    }

    /// Runs a scenario with seed 0, and collects the events that generators can aim at.
    fn survey(&self, scenario: &Scenario) -> SurveyRun {
        let is_protocol = self.system.declaration.server.is_none();
        let usual = Options::default();
        let max_steps = if is_protocol { PROTOCOL_STEPS_MAX } else { usual.max_steps };
        let settings = Settings {
            keeps_records: true,
            // With this setting, the run's CPU time counts as part of the search, and not as a rerun.
            process_use: ProcessUse::KeepOutputs { seed: 0 },
            ..self.settings(Options { check: false, max_steps, ..usual })
        };
        // If the system ends our process, the user needs this scenario to repeat the crash.
        let _journal_entry = journal::begin(|| NotedRun::Whole(Box::new(Cow::Borrowed(scenario)), 0));
        // Set the user's breakpoint aside, so that the survey doesn't stop at it.
        let breakpoint = Handover::take();
        // Other tasks of this thread may be waiting for the survey, so it must not yield to them.
        let (report, mut recording) = alone(|| (self.run)(scenario, &mut Randomness::seeded(0), settings));
        breakpoint.put();
        let mut events = std::mem::take(&mut recording.survey_events);
        let mut messages = Vec::new();
        for (at, record) in &recording.records {
            let (node, kind) = match *record {
                Record::Sent { message, .. } if is_protocol => {
                    messages.push((*at, message));
                    continue;
                }
                Record::Delivered { message } => (message.from, SurveyEventKind::PacketTo(message.to)),
                Record::Became { node, role, .. } => (node, SurveyEventKind::Leads(role == Role::Leader)),
                _ => continue,
            };
            events.push(SurveyEvent { at: *at, node, kind });
        }
        for exchange in std::mem::take(&mut recording.exchanges) {
            let at = exchange.at;
            let node = exchange.caller;
            events.push(SurveyEvent { at, node, kind: SurveyEventKind::Exchange(Box::new(exchange)) });
        }
        events.sort_shared_by_key(|event| event.at);
        let mut reached_pairs = Vec::new();
        for (situation, moves) in &report.reached.waits.moves {
            let reached = moves.iter().filter(|(_, tries)| 0 < tries.succeeded);
            reached_pairs.extend(reached.map(|(label, _)| (*situation, label.clone())));
        }
        SurveyRun {
            events,
            messages,
            reached_pairs,
            is_whole: scenario.duration <= report.virtual_time,
            cut_off_at: report.cutoff.map(|_| report.virtual_time),
            steps: report.steps,
        }
    }
}
