//! Finishes a server's run, and adds the server's own parts to the general report and recording.

use super::second_reads::can_go_on_after;
use crate::ServerRun;
use crate::checking::Moment;
use crate::recording::ServerRecording;
use crate::server::ServerEffects;
use seaworthy_engine::base::control_runs::suite_control::SuiteCourse;
use seaworthy_engine::base::execution::internal_error;
use seaworthy_engine::base::property::{Property, Violation};
use seaworthy_engine::engine::judging::LastRequests;
use seaworthy_engine::engine::report::{FoundViolation, RunReport, RunStatistics};
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::engine::world::{StepResult, Stop};
use seaworthy_engine::interface::replica::Replica;
use seaworthy_wire::process_end::FINISHED;
use std::mem::take;

impl<R: Replica> ServerRun<'_, '_, R> {
    pub(crate) fn finish(&mut self, stop: Stop) -> (RunReport, Recording) {
        if let Some(text) = &ServerEffects::of(&mut self.world.effects).internal_error {
            internal_error::fail(text);
        }
        self.follow_marks();
        let can_go_on = can_go_on_after(&stop);
        let stop = self.world.final_stop(stop, |world| ServerRun { world }.check_whole_run());
        let (stop, repeated_work) = self.with_livelock(stop);
        let (stop, logged_at) = self.with_logged_mistakes(stop);
        let doubted_loss = if can_go_on { self.doubt_loss(&stop) } else { None };
        self.world.describe_end();
        let (mut report, missing_declaration) = self.report(stop);
        if let Some((found, moment)) = report.violation.as_mut().zip(logged_at) {
            found.at = moment.at;
            found.step = moment.step;
        }
        if report.cutoff.is_some() {
            let detail =
                if report.reached.unsupported.is_none() { report.reached.cutoff_detail.take() } else { None };
            report.reached.cutoff_detail =
                detail.into_iter().chain(repeated_work).reduce(|one, next| format!("{one}; {next}"));
        }
        self.show_end();
        let recording = self.take_recording(missing_declaration);
        if let Some(violation) = doubted_loss.and_then(|loss| self.read_again(loss)) {
            report.violation = Some(self.found_now(violation));
        }
        (report, recording)
    }

    /// Looks for the suspects that only the end of a run can show.
    fn check_whole_run(&mut self) -> StepResult {
        self.suspect_deviations()?;
        let (mut judge, run) = self.judge();
        Ok(judge.suspect_repeated_work(&run)?)
    }

    fn report(&mut self, stop: Stop) -> (RunReport, Option<&'static str>) {
        let after_overrun = self.after_overrun(&stop);
        let last_requests = self.last_requests(&stop);
        let activity = self.server_activity(&last_requests.final_answers, &stop);
        let stop = match stop {
            Stop::Violation(violation) => self.with_circumstances(*violation).into(),
            other => other,
        };
        let (mut report, missing_declaration) = self.world.report(stop, last_requests);
        report.reached.after_overrun = after_overrun;
        report.reached.activity = Some(activity);
        report.reached.server_ending.suite_course = self.suite_course_for(report.violation.as_ref());
        self.add_marks(&mut report.reached);
        self.add_ends_of_programs(&mut report.reached);
        (report, missing_declaration)
    }

    fn last_requests(&mut self, stop: &Stop) -> LastRequests {
        let mut requests = self.world.last_requests();
        let members = &self.world.nodes.members;
        requests.of_operators |= self.last_success_of_operator().is_some();
        requests.has_open_change |=
            self.node_awaiting_command().is_some() || members.are_changing() || members.has_started_over;
        let made = self.service_checks();
        let (judge, run) = self.judge();
        requests.further = judge.further_checks(&run, stop, made);
        requests
    }

    fn add_marks(&mut self, reached: &mut RunStatistics) {
        if let Some(count) = reached.marks.get_mut(FINISHED) {
            *count = 1.min(*count);
        }
        reached.sdk = self.world.nodes.counts.sdk.take();
        for (name, count) in reached.sdk.iter().flat_map(|sdk| &sdk.marks).filter(|(_, count)| 0 < **count) {
            *reached.marks.entry(name.clone()).or_default() += count;
        }
    }

    fn add_ends_of_programs(&mut self, reached: &mut RunStatistics) {
        reached.excused_ends = self.judge().0.take_excused_ends();
        let servers = &mut self.world.nodes;
        let done =
            self.world.hosts.iter().zip(&servers.machines).filter(|(host, machine)| machine.is_done(host));
        let ending = &mut reached.server_ending;
        ending.ended_nodes = done.map(|(host, _)| host.id).collect();
        ending.doubted_ends = take(&mut servers.checks.doubted_ends);
        ending.doubts_skipped_starts = servers.machines.iter().any(|it| it.supervisor.skips.are_in_doubt());
        reached.unsupported = servers.unsupported.take();
        reached.dropped_lines = servers.dropped_lines.clone();
        // The run counts as a passed test only if all nodes have finished. One service that ends says nothing about the
        // others.
        let has_passed = ending.ended_nodes.len() == self.world.hosts.len()
            && servers.machines.iter().any(|it| it.has_passed);
        if let Some(nothing_checked) = &mut reached.nothing_checked {
            *nothing_checked &= servers.checks.assertions.is_empty() && !has_passed;
        }
    }

    fn take_recording(&mut self, missing_declaration: Option<&'static str>) -> Recording {
        let mut recording = self.world.take_recording(missing_declaration);
        let servers = self.servers();
        recording.file_operations = servers.counts.file_operations;
        recording.end_of_setup = servers.tests.end_of_setup;
        recording.exchanges = servers.exchanges.take_all();
        recording.survey_events = take(&mut servers.survey_events);
        ServerRecording::of_mut(&mut recording).features = servers.features.take().unwrap_or_default();
        recording
    }

    /// The reported form of a violation that is found at the end of the run.
    pub(crate) fn found_now(&mut self, violation: Violation) -> FoundViolation {
        FoundViolation::new(self.with_circumstances(violation), self.world.now, self.world.observers.steps)
    }

    /// Lets the judge decide on the mistakes that the servers have logged, unless the run was interrupted.
    fn with_logged_mistakes(&mut self, stop: Stop) -> (Stop, Option<Moment>) {
        if self.world.is_interrupted {
            return (stop, None);
        }
        let (mut judge, run) = self.judge();
        judge.judge_logged_mistakes(&run, stop)
    }

    /// What the suite did in this run, for the control runs. They can withdraw a failure of the suite, so they are
    /// cancelled if the run has shown more than that failure.
    fn suite_course_for(&mut self, found: Option<&FoundViolation>) -> Option<Box<SuiteCourse>> {
        let mut course = self.suite_course()?;
        let is_suspect = found.is_some_and(|found| found.property == Property::SUSPECT);
        let has_further_crash = self.judge().0.has_further_crash();
        if is_suspect || has_further_crash {
            course.control = None;
        }
        Some(course)
    }
}
