//! Lets a generator observe a system before it writes a scenario. A survey is a trial run whose events tell the
//! generator where to aim its faults.

use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::interface::replica::MessageFacts;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::NodeSituation;
use seaworthy_engine::scenarios::survey_event::SurveyEvent;
use std::any::Any;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

/// The cached answer to one question, which is computed at most once.
type Finding = Arc<OnceLock<Box<dyn Any + Send + Sync>>>;

/// Makes the runs of a survey, and remembers what was concluded from them.
pub struct Surveyor {
    run: Box<dyn Fn(&Scenario) -> SurveyRun + Send + Sync>,
    findings: Mutex<BTreeMap<(&'static str, u64), Finding>>,
}

/// What one survey run observed.
pub struct SurveyRun {
    /// The observed events, in order of time.
    pub events: Vec<SurveyEvent>,
    /// The messages that the nodes of a protocol have sent. Empty for a server.
    pub(crate) messages: Vec<(Time, MessageFacts)>,
    /// The situation and the `next_move` of each wait that did not time out.
    pub reached_pairs: Vec<(NodeSituation, String)>,
    /// Whether the run reached its end, rather than being cut short by a server crash or a limit.
    pub is_whole: bool,
    /// When it hit a limit, if it did.
    pub cut_off_at: Option<Span>,
    pub steps: u64,
}

impl Surveyor {
    pub fn new(run: impl Fn(&Scenario) -> SurveyRun + Send + Sync + 'static) -> Self {
        Self { run: Box::new(run), findings: Mutex::default() }
    }

    /// Runs a scenario as a survey.
    pub fn run(&self, scenario: &Scenario) -> SurveyRun {
        (self.run)(scenario)
    }

    /// Answers a question, which is a name and a seed, by calling `find` only the first time. Other threads that ask
    /// the same question wait for that result.
    pub fn once<T: Any + Clone + Send + Sync>(
        &self,
        question: (&'static str, u64),
        find: impl FnOnce() -> T,
    ) -> T {
        let mut findings = self.findings.lock().unwrap_or_else(PoisonError::into_inner);
        let finding = Arc::clone(findings.entry(question).or_default());
        drop(findings);
        let found = finding.get_or_init(|| Box::new(find()));
        found.downcast_ref::<T>().expect("each question has one type of answer").clone()
    }
}
