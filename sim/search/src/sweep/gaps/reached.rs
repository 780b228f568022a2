//! Tracks what the runs of a sweep reached in the system's code, and which parts of their scenarios they never used.

use crate::generators::{Generator, LATE_MESSAGES, late_messages};
use crate::scenarios::{Diagnostics, SystemDescription, warnings_about};
use crate::sweep::results::checks::Checks;
use crate::sweep::{Source, Summary};
use seaworthy_engine::base::declarations::missing_checks::MissingChecks;
use seaworthy_engine::base::fault::FAULT_KINDS;
use seaworthy_engine::engine::report::{RunReport, RunStatistics};

impl Summary {
    /// Registers the marks and fault points that `system` declares, so that unreached ones appear with a count of 0.
    /// This also records which properties the system checks.
    pub fn declare(&mut self, system: &SystemDescription) {
        self.reached.add(&RunStatistics::declared(system.marks, system.fault_points));
        let has_late_messages = self.scenarios.iter().any(|figures| figures.scenario == LATE_MESSAGES.name);
        let late_message_pairs = has_late_messages.then(|| late_messages::pairs(system));
        let may_miss_message_kinds = has_late_messages && late_messages::may_miss_kinds(system);
        self.checks = Some(Checks { late_message_pairs, may_miss_message_kinds, ..Checks::of(system) });
    }

    /// The checks that the system does not get.
    pub fn missing_checks(&self) -> &[MissingChecks] {
        self.checks.as_ref().map_or(&[], |checks| &checks.missing)
    }

    /// Adds what one run of the batch at `position` reached.
    pub(crate) fn count_reached(&mut self, position: usize, argument: &str, report: &RunReport) {
        if report.reached.suspects.ranked.is_empty() {
            self.reached.add(&report.reached);
        } else {
            let mut reached = report.reached.clone();
            reached.suspects = report.reached.suspects.found_in(argument, report.seed);
            self.reached.add(&reached);
        }
        if let Some(checks) = &mut self.checks {
            checks.count(report);
        }
        // A run that ended early might have used the rest of its scenario, so only places that are gone count as unused.
        let is_cut_short = report.violation.is_some() || report.cutoff.is_some();
        let unused = &report.reached.unused;
        let unused = if is_cut_short { &unused.gone_places() } else { unused };
        self.scenarios[position].unused.get_or_insert_with(|| unused.clone()).intersect(unused);
        self.scenarios[position].note_unexercised();
    }

    pub(crate) fn has_random_scenarios(&self) -> bool {
        self.scenarios.iter().any(|figures| Generator::named(&figures.argument).is_some())
    }

    /// The faults that a server supports, but that none of its random scenarios contained. Handwritten scenarios don't
    /// count, because their authors know their faults.
    pub(crate) fn never_generated(&self) -> impl Iterator<Item = &str> {
        let is_clean_search = self.has_random_scenarios() && self.tally.failed() == 0;
        let activity = if is_clean_search { self.reached.activity.as_ref() } else { None };
        activity.into_iter().flat_map(|activity| {
            // Random scenarios do not count the nodes that run the tests as part of the cluster.
            let servers = activity.services.values().filter(|name| !activity.test_hosts.contains_key(*name));
            let is_alone = servers.count() == 1;
            let names = activity.unplanned_faults.iter().map(String::as_str);
            names.filter(move |name| !(is_alone && needs_several_nodes(name)))
        })
    }

    /// The warnings about the rules and actions that had no effect in any run of the batch at `position`; `None` if
    /// there are none, or `source` is bundled or was not read from text.
    pub fn unused_warnings(&self, position: usize, source: &Source) -> Option<Diagnostics> {
        let Source::Fixed { scenario, diagnostics: Some(file), .. } = source else { return None };
        let unused = self.scenarios[position].unused.as_ref()?;
        // A user cannot change the bundled scenarios, which are written for many systems.
        if source.is_bundled() { None } else { warnings_about(unused, scenario, file) }
    }
}

fn needs_several_nodes(fault: &str) -> bool {
    FAULT_KINDS
        .iter()
        .any(|kind| kind.name() == fault && kind.facts().main_from_nodes.is_some_and(|nodes| 1 < nodes))
}
