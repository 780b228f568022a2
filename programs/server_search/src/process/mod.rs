//! Test a system written in any language. The system runs as a child process in virtual time, and answers each line of
//! JSON with one line. `docs/process-protocol.md` specifies the protocol.
//!
//! Seaworthy doesn't trust anything that the process prints. Any misbehaviour ends the run with a violation, and the
//! next run gets a new process. A process counts as hung if it uses too much CPU time for one output, or stays idle for
//! too long in real time. For a server, a hang ends the run as undecided.

mod pair;
mod determinism;
mod time_spent;
mod code_observer;
mod images;
pub mod system_file;
pub mod conformance;
pub mod compose;
pub mod pack;
#[cfg(unix)]
pub mod export;
pub mod features;

use crate::strategy::strategy_for;
use crate::tested::{self, ProgramFiles, RealTime};
use child::Child;
use code_observer::HostObserver;
pub use connection::Exchange;
use connection::{Connection, Placement};
pub use determinism::DeterminismFailure;
use hello::Hello;
use kind::Kind;
use pool::Pool;
use seaworthy_engine::base::cluster::version::Version;
use seaworthy_engine::base::execution::{interleaving, internal_error};
use seaworthy_engine::base::property::{Property, Violation};
use seaworthy_engine::base::randomness::Randomness;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::report::{FoundViolation, RunReport, Verdict};
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::engine::world::{ProcessUse, Settings};
use seaworthy_engine::interface::replica::InjectedBug;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_process::time_meter::TimeMeter;
use seaworthy_process::{
    any_system, batch, child, design, hello, input, kind, line, output, pool, promises, shared_fields,
    workloads,
};
use seaworthy_process::{connection, debugger};
use seaworthy_search::scenarios::{Diagnostics, SystemDescription};
use seaworthy_search::simulator::Simulator;
use seaworthy_server_run::recording::ServerRecording;
use seaworthy_wire::inputs::Lookup;
use std::any::Any;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use system_file::SystemFile;
#[doc(hidden)]
pub use system_file::{HOST_ARGUMENT, use_this_program_as_host};
use time_spent::TimeSpent;

/// The default time limit for a process to produce each output.
pub const TIMEOUT: Duration = Duration::from_secs(5);

/// A transcript is cut off after this many bytes.
const TRANSCRIPT_BYTES_MAX: usize = 256 << 20;

/// Like `TRANSCRIPT_BYTES_MAX`, for the short runs that check a program.
const SAMPLE_BYTES_MAX: usize = 32 << 20;

/// An external program that speaks the process protocol. Clones share its processes, which exit when the last clone is
/// dropped.
#[derive(Clone)]
pub struct ProcessSystem {
    pool: Arc<Pool>,
    hello: Arc<Hello>,
    /// In an upgrade, this field and the next describe both programs together.
    description: SystemDescription,
    kind: Kind,
    /// The real files of this program, and of the old one if there is one.
    files: Vec<Arc<ProgramFiles>>,
    /// The old program, in an upgrade.
    old: Option<Arc<Self>>,
    /// The system file, if the system was started from one.
    file: Option<SystemFile>,
    /// Probable mistakes in the system file.
    pub warnings: Option<Diagnostics>,
    time_spent: Arc<TimeSpent>,
    /// Measures code coverage. It is `None` unless a system file allows that.
    code_observer: Option<Arc<HostObserver>>,
}

/// A program did not start, or gave no valid answer to `hello`.
#[derive(Debug, thiserror::Error)]
#[error("cannot use `{command}` as a system: {detail}")]
pub struct StartError {
    /// The shell command.
    pub command: String,
    /// What the process did, followed by the end of its stderr.
    pub detail: String,
}

/// Whether a sweep can measure which code of the system it reaches. That needs a system file which allows it.
pub fn can_observe_code(simulator: &Simulator) -> bool {
    code_observer(simulator).is_some()
}

/// The simulator of a [`ProcessSystem`] holds that system as its check of determinism.
fn code_observer(simulator: &Simulator) -> Option<&HostObserver> {
    let system: &dyn Any = simulator.determinism_check()?;
    system.downcast_ref::<ProcessSystem>()?.code_observer.as_deref()
}

impl ProcessSystem {
    /// Runs `command` with `sh`, and asks the process for its capabilities.
    ///
    /// # Errors
    /// Fails if the process doesn't give a valid answer.
    pub fn start(command: &str, timeout: Duration) -> Result<Self, StartError> {
        let start = tested::now();
        let mut system = Self::start_named(command, command, timeout)
            .map_err(|Violation { detail, .. }| StartError { command: command.to_owned(), detail })?;
        system.files = vec![Arc::new(ProgramFiles::of_command(command, start))];
        Ok(system)
    }

    /// Like `start`, but messages show `name` instead of the command.
    fn start_named(name: &str, command: &str, timeout: Duration) -> Result<Self, Violation> {
        let (child, hello) = Child::start(command, timeout, Hello::parse)?;
        let (description, kind) = Self::describe(&hello);
        let pool = Arc::new(Pool::new(name, command, timeout, Hello::parse, child));
        Ok(Self {
            pool,
            hello: Arc::new(hello),
            description,
            kind,
            files: Vec::new(),
            old: None,
            file: None,
            warnings: None,
            time_spent: Arc::default(),
            code_observer: None,
        })
    }

    /// Treats this program as the new version of `old`, in order to test upgrades. Scenarios then use only what both
    /// versions support. See `docs/search-deeper.md#test-an-upgrade` for a guide.
    ///
    /// # Errors
    /// Fails if the two versions can't form a cluster.
    pub fn upgrade_from(self, old: Self) -> Result<Self, StartError> {
        let both = pair::combined(&old.hello, &self.hello).map_err(|mistake| StartError {
            command: old.pool.name.clone(),
            detail: format!("it cannot run in the same cluster as `{}`: {mistake}", self.pool.name),
        })?;
        let (mut description, kind) = Self::describe(&both);
        description.declaration.design.upgrades = true;
        description.images = &self.description.images | &old.description.images;
        let files = [&self.files[..], &old.files].concat();
        Ok(Self { description, kind, files, old: Some(Arc::new(old)), ..self })
    }

    /// This program, and the old one if there is one. When either is checked on its own, it counts as the new version.
    pub fn programs(&self) -> impl Iterator<Item = &Self> {
        [self].into_iter().chain(self.old.as_deref())
    }

    /// Describes the system as scenarios see it. A few small lists are leaked, because for all other systems they are
    /// constants.
    fn describe(hello: &Hello) -> (SystemDescription, Kind) {
        let kind = Kind::of(hello);
        let leaked =
            |names: &[String]| &*Vec::from_iter(names.iter().map(|name| &*name.clone().leak())).leak();
        let bugs = leaked(&hello.bugs).iter().copied().map(InjectedBug::named).collect();
        let declaration = hello.declaration.clone().expect("`parse` has set it");
        let description = SystemDescription {
            strategy: strategy_for(&declaration),
            properties: hello.properties.iter().map(|own| (Property::custom(&own.name), own.holds)).collect(),
            marks: leaked(&hello.marks),
            fault_points: leaked(&hello.fault_points),
            ..SystemDescription::new(hello.name.clone(), declaration, bugs, kind.commands())
        };
        (description, kind)
    }

    /// Returns a simulator that runs scenarios against this program.
    pub fn simulator(&self) -> Simulator {
        let system = self.clone();
        let files = self.files.iter().map(|files| Arc::clone(files) as _).collect();
        let description = SystemDescription { files, ..self.description.clone() };
        let simulator = Simulator::new(description, move |scenario, random, settings| {
            let kept = system.run_on_kept_outputs(scenario, random, settings);
            if let Some(result) = kept.or_else(|| system.run_in_batches(scenario, random, settings)) {
                return result;
            }
            system.run_observed(scenario, random, settings)
        });
        let simulator = simulator.with_determinism_check(self.clone());
        let is_protocol = self.description.declaration.server.is_none();
        if is_protocol || self.file.is_some() { simulator.with_survey() } else { simulator }
    }

    pub fn cpu_seconds(&self) -> seaworthy_search::simulator::cpu_part::CpuSeconds {
        let declaration = &self.description.declaration;
        let is_costly = declaration.server.as_ref().is_some_and(|server| server.has_costly_operations);
        self.time_spent.cpu_seconds(declaration.has_clients && is_costly)
    }

    /// The lines of a run, without `hello` and `reset`. A transcript has no line of an old program.
    pub fn transcript(&self, scenario: &Scenario, seed: u64) -> Vec<Exchange> {
        let settings = Settings::of(&self.description.declaration);
        let (_, _, transcript) =
            self.run_with_transcript(Version::New, TRANSCRIPT_BYTES_MAX, scenario, seed, settings);
        transcript
    }

    /// Makes a run and returns the lines that were exchanged with one version of the program. An internal error ends
    /// such a run as a violation.
    fn run_with_transcript(
        &self,
        version: Version,
        bytes_max: usize,
        scenario: &Scenario,
        seed: u64,
        settings: Settings<'_>,
    ) -> (RunReport, Recording, Vec<Exchange>) {
        // Turn shared extents off, because a transcript outlasts its run and they do not.
        let mut declaration = settings.declaration.clone();
        if let Some(server) = &mut declaration.server {
            server.has_shared_extents = false;
        }
        let settings = Settings { declaration: &declaration, ..settings };
        let connection = self.connect(scenario, Placement::OneProcess).with_transcript(version, bytes_max);
        let connection = Rc::new(RefCell::new(connection));
        let (report, recording) = self.run_on(&connection, scenario, &mut Randomness::seeded(seed), settings);
        (report, recording, connection.borrow_mut().take_transcript())
    }

    /// Repeats a failed run from its kept outputs, without a process. Returns `None` unless that was requested and
    /// reproduces the run.
    fn run_on_kept_outputs(
        &self,
        scenario: &Scenario,
        random: &Randomness,
        settings: Settings<'_>,
    ) -> Option<(RunReport, Recording)> {
        let ProcessUse::KeptOutputs { seed, fingerprint } = settings.process_use else { return None };
        let lines = self.pool.kept_outputs.take((seed, fingerprint))?;
        let connection = self.connect(scenario, Placement::OneProcess).with_kept_outputs(lines);
        let (report, recording) = self.run(connection, scenario, &mut random.clone(), settings);
        (report.fingerprint == fingerprint).then_some((report, recording))
    }

    /// Makes a run whose inputs are sent together with those of other runs. Returns `None` if that is not possible, or
    /// if the process failed, because only a run on its own shows whether it was the cause.
    fn run_in_batches(
        &self,
        scenario: &Scenario,
        random: &Randomness,
        settings: Settings<'_>,
    ) -> Option<(RunReport, Recording)> {
        // A recorded run can't be batched, because its trace needs each line of stderr at the right step.
        if self.programs().any(|program| !program.hello.batches)
            || self.hello.server.is_some()
            || settings.options.record
            || !interleaving::request()
        {
            return None;
        }
        let connection = self.connect(scenario, Placement::OneProcess).in_batches();
        let (report, recording) = self.run(connection, scenario, &mut random.clone(), settings);
        let has_failed =
            report.violation.as_ref().is_some_and(|found| found.property == Property::ProcessProtocol);
        (!has_failed).then_some((report, recording))
    }

    /// A run with the breakpoints for coverage, if a sweep has asked for them. A program that reads its own code can fail because of
    /// them, so a sweep's failing run counts only if it is the same without them.
    fn run_observed(
        &self,
        scenario: &Scenario,
        random: &mut Randomness,
        settings: Settings<'_>,
    ) -> (RunReport, Recording) {
        let copies = self.code_observer.as_ref().and_then(|observer| observer.folder());
        if copies.is_none() || !settings.collects_features {
            return self.run_with_copies(copies, scenario, random, settings);
        }
        let unused_random = random.clone();
        let marked = self.run_with_copies(copies, scenario, random, settings);
        let (marked_report, _) = &marked;
        if !marked_report.fails() {
            return marked;
        }
        let plain = self.run_with_copies(None, scenario, &mut unused_random.clone(), settings);
        let (plain_report, _) = &plain;
        if plain_report.fingerprint == marked_report.fingerprint || plain_report.cutoff.is_some() {
            return marked;
        }
        // If two runs without breakpoints differ too, the program is not deterministic, and the sweep must get to see that.
        let connection = self.connect(scenario, Placement::OneProcess);
        let (again, _) = self.run(connection, scenario, &mut unused_random.clone(), settings);
        if again.fingerprint != plain_report.fingerprint {
            return marked;
        }
        // The breakpoints have changed the run, so the rest of the sweep goes without them.
        if let Some(observer) = &self.code_observer {
            observer.use_copies_in(None);
        }
        plain
    }

    /// Makes a run, from checkpoints if possible. `copies` is the folder with the programs' marked copies.
    fn run_with_copies(
        &self,
        copies: Option<PathBuf>,
        scenario: &Scenario,
        random: &mut Randomness,
        settings: Settings<'_>,
    ) -> (RunReport, Recording) {
        // A failure is recorded in a new process, as `replay` would run it. If it depends on state from earlier runs,
        // the two runs then differ.
        let needs_new_process = settings.options.record
            && settings.options.details
            && matches!(settings.process_use, ProcessUse::NewToRecord);
        if !needs_new_process
            && let Some(result) = self.run_with_checkpoints(copies.clone(), scenario, random, settings)
        {
            return result;
        }
        let placement = if needs_new_process { Placement::NewProcess } else { Placement::OneProcess };
        let mut connection = self.connect(scenario, placement);
        if settings.collects_features {
            connection.marked_copies = copies;
        }
        self.run(connection, scenario, random, settings)
    }

    /// Makes a run that skips the steps which it has in common with earlier ones. Returns `None` if the hosts cannot be
    /// copied, or if one did not repeat its steps, because only a run from the beginning shows why.
    fn run_with_checkpoints(
        &self,
        copies: Option<PathBuf>,
        scenario: &Scenario,
        random: &Randomness,
        settings: Settings<'_>,
    ) -> Option<(RunReport, Recording)> {
        if !self.description.declaration.server.as_ref()?.has_checkpoints || debugger::is_enabled() {
            return None;
        }
        let shared_start = scenario.shared_start.map(|start| start.seed);
        let mut connection = self.connect(scenario, Placement::OneProcess).with_checkpoints(shared_start);
        // A survey uses the marked copies too, because the runs of a sweep resume from its checkpoints.
        connection.marked_copies = copies;
        let connection = Rc::new(RefCell::new(connection));
        let result = self.run_on(&connection, scenario, &mut random.clone(), settings);
        let connection = connection.borrow();
        if let Some(text) = &connection.internal_error {
            internal_error::fail(text);
        }
        (!connection.has_diverged()).then_some(result)
    }

    fn connect(&self, scenario: &Scenario, placement: Placement) -> Connection {
        let mut connection = Connection::new(&self.pool, &self.hello, scenario.cluster.servers(), placement);
        connection.reuses_hosts = scenario.host_shortcuts;
        match &self.old {
            Some(old) if scenario.has_old_version() => connection.with_old_program(&old.pool, &old.hello),
            _ => connection,
        }
    }

    fn run(
        &self,
        mut connection: Connection,
        scenario: &Scenario,
        random: &mut Randomness,
        settings: Settings<'_>,
    ) -> (RunReport, Recording) {
        // A server's outputs are not kept, because they lack its log unless the run is recorded.
        let keeps_outputs =
            matches!(settings.process_use, ProcessUse::KeepOutputs { .. }) && self.hello.server.is_none();
        connection.log = keeps_outputs.then(Default::default);
        let connection = Rc::new(RefCell::new(connection));
        let result = self.run_on(&connection, scenario, random, settings);
        if let Some(text) = &connection.borrow().internal_error {
            internal_error::fail(text);
        }
        result
    }

    /// Notes which real files a run looked up. A pack needs no such notes, because it answers all lookups itself.
    fn note_lookups(&self, lookups: &BTreeSet<(Version, Lookup)>, start: RealTime) {
        if self.file.as_ref().is_some_and(|file| file.packed.is_some()) || lookups.is_empty() {
            return;
        }
        for (files, version) in self.files.iter().zip([Version::New, Version::Old]) {
            let own = Vec::from_iter(
                lookups.iter().filter(|(other, _)| *other == version).map(|(_, lookup)| lookup),
            );
            files.note_run(&own, start, |path| self.description.has_in_image(path));
        }
    }

    /// Runs a scenario on the process behind `connection`, and adds what that connection has seen to the results.
    fn run_on(
        &self,
        connection: &Rc<RefCell<Connection>>,
        scenario: &Scenario,
        random: &mut Randomness,
        settings: Settings<'_>,
    ) -> (RunReport, Recording) {
        connection.borrow_mut().meter = self.file.is_some().then(TimeMeter::begin);
        let start = tested::now();
        let (mut report, mut recording) = self.kind.run(connection, scenario, random, settings);
        let mut connection = connection.borrow_mut();
        if let Some(meter) = &connection.meter {
            // Only the search of a sweep keeps outputs.
            self.time_spent.add(meter.times, !matches!(settings.process_use, ProcessUse::KeepOutputs { .. }));
        }
        for path in connection.inputs.iter().map(std::path::Path::new) {
            if !self.description.has_in_image(path) {
                seaworthy_search::files::note_input(path);
            }
        }
        self.note_lookups(&connection.lookups, start);
        recording.inputs = std::mem::take(&mut connection.inputs);
        ServerRecording::of_mut(&mut recording).lookups = std::mem::take(&mut connection.lookups);
        recording.stalls = std::mem::take(&mut connection.stalls);
        // After a surplus line, each output was mistaken for the answer to a later input, so no other verdict can be
        // trusted.
        if let Err(violation) = connection.finish() {
            let found = FoundViolation::new(violation, Time::ZERO + report.virtual_time, report.steps);
            let verdict =
                if scenario.expects_violation_of(found.property) { Verdict::Ok } else { Verdict::Violation };
            report = RunReport { verdict, violation: Some(found), missed: None, cutoff: None, ..report };
        } else if let (ProcessUse::KeepOutputs { seed }, Some(log)) =
            (settings.process_use, connection.log.take())
            && matches!(report.verdict, Verdict::Violation | Verdict::Expectation)
        {
            self.pool.kept_outputs.add((seed, report.fingerprint), log);
        }
        if report.violated() == Some(Property::ProcessProtocol) {
            report.reached.overrun = connection.overrun.take();
        }
        // A step of a server may involve any amount of work, so a long step is not proof of a hang.
        if self.hello.server.is_some() {
            report = report.undecided_after_overrun();
        }
        (report, recording)
    }
}
