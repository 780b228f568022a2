//! The structured evidence for a violation. Reports, pages and failure ids are built from it, so nothing has to parse the
//! violation's text.

use super::{Property, PropertyRule, Subjects};
use crate::base::fault::FaultKind;
use crate::base::history::{ClientId, OperationId};
use crate::base::time::Time;
use seaworthy_core::types::NodeId;
use seaworthy_history::workloads::Rule;
use seaworthy_history::{CycleStep, FailedOrder};
use seaworthy_log_parsers::signature::Signature;
use serde::{Deserialize, Serialize};

/// The facts behind a violation. Fields that don't apply stay empty, and only the fields that distinguish causes are
/// serialized.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Evidence {
    /// The broken rule, if the property has rules.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rule: Option<&'static PropertyRule>,
    #[serde(skip)]
    pub subjects: Subjects,
    /// The file and the line of a panic.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub place: Option<String>,
    /// The first line of a panic or an exit without a place, with `#` for each number.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind_of_panic: Option<String>,
    /// The log pattern of the message of a panic or an assertion, or of how a process ended. It excludes the violation's own
    /// words.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
    /// The exit code of the process that ended.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exit_code: Option<i64>,
    /// What identifies a panic, a crash, an exit or a deadlock across rebuilds. `words` is its message, in the form that the
    /// ids of 0.1.5 use. `functions` lists the innermost functions on the stack, and `file` and `column` locate it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub signature: Option<Signature>,
    /// The log patterns of the printed lines that contribute to the id.
    #[serde(skip_serializing_if = "Templates::are_unknown")]
    pub templates: Templates,
    /// The role of the node whose process ended, if the system has roles.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role: Option<String>,
    /// For a missed expectation, the name of its scenario and its condition, as JSON.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub condition: Option<String>,
    /// What a missed expectation asked for, without what was found.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expected: Option<String>,
    /// The operations whose answers contradict each other. The first one has the wrong answer.
    #[serde(skip)]
    pub operations: Vec<OperationId>,
    /// The operations whose answers first showed that something was wrong. Empty if that only became clear with the violation.
    #[serde(skip)]
    pub first_signs: Vec<OperationId>,
    /// When the wrong answer arrived, if its operation had already ended with another one.
    #[serde(skip)]
    pub late_answer_at: Option<Time>,
    /// The last unanswered operation, if a server stopped making progress.
    #[serde(skip)]
    pub unanswered: Option<OperationId>,
    /// The work that a node of a server was still repeating when the run ended.
    #[serde(skip)]
    pub repeats: Option<Repeats>,
    /// The orders of the `operations` that come closest to explaining the answers.
    #[serde(skip)]
    pub orders: Vec<FailedOrder<OperationId>>,
    /// The steps of a cycle of transactions, by the numbers of their operations in the run.
    #[serde(skip)]
    pub cycle: Vec<CycleStep>,
    /// The rule of a workload that the answer breaks.
    #[serde(skip)]
    pub anomaly: Option<Rule>,
    /// The value that the answer lacks, or has too often.
    #[serde(skip)]
    pub value: Option<String>,
    /// The client whose request a node ignored or answered too early, and when the request arrived, if it arrived only once.
    #[serde(skip)]
    pub request: Option<(ClientId, Option<Time>)>,
    /// Whether the text of the violation quotes the input at which a process has failed.
    #[serde(skip)]
    pub quotes_input: bool,
    /// The last lines that a failed test command printed.
    #[serde(skip)]
    pub output: Vec<String>,
    /// Whether no operation could have produced the wrong answer.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub never_written: bool,
    /// The failed tests that the `templates` don't name, or else the request that a suite no longer makes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub failed_tests: Vec<String>,
    /// Whether a failed suite passes again, or a server recovers, in a run with a much longer wait.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub recovers_late: bool,
    /// The most severe disk fault before a server's wrong answer or a failed test command: `damage`, `lost_disk`,
    /// `failed_sync`, `failed_read`, `full_disk` or `power_loss`. It only tells failures apart, and need not be their cause.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disk_fault: Option<DiskFault>,
    /// For a read that no quorum confirmed: `too_few_replies` if the node had not even heard from a quorum since the read began, and
    /// `old_replies` if it had, but only in messages that were sent too early to confirm the read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unconfirmed_read: Option<UnconfirmedRead>,
    /// The key of two facts that disagree, with `#` for every number, quoted word and single letter: `the leader of term #`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind_of_fact: Option<String>,
    /// Whether the nodes' logs can add to this evidence. Hosts only send their logs in a recorded run.
    #[serde(skip)]
    pub depends_on_logs: bool,
    /// The errors that nodes were still logging when the run failed, sorted by their patterns.
    #[serde(skip_serializing_if = "IgnoredInEq::is_default")]
    pub lasting_errors: IgnoredInEq<Vec<LastingError>>,
    /// Whether the id also says that there is no lasting error. Without that, it would equal the id that 0.1.6 gave to this failure's
    /// finer relatives, and would cover them too. Releases up to 0.1.7 did not set it.
    #[serde(skip_serializing_if = "IgnoredInEq::is_default")]
    pub has_exact_id: IgnoredInEq<bool>,
    /// The `property` and `evidence` that 0.1.6 would have reported, if they differ in more than the lasting errors. This
    /// keeps the ids from that release matching.
    #[serde(skip_serializing_if = "IgnoredInEq::is_default")]
    pub former: IgnoredInEq<Option<Box<FormerFailure>>>,
}

/// Which nodes took part in repeated work, since when, and how often.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Repeats {
    pub nodes: Vec<NodeId>,
    pub since: Time,
    pub count: u64,
}

/// A failure as release 0.1.6 would have reported it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FormerFailure {
    pub property: Property,
    pub evidence: Evidence,
}

/// An error that a node kept logging after the faults had ended, until the run failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastingError {
    /// The node's role, if the system has roles.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<String>,
    /// The text that goes into the id: the error's log pattern, which also masks how a connection failed.
    pub pattern: String,
    /// The log pattern of the error's last occurrence.
    pub template: String,
}

/// Evidence that can depend on the logs. Like [`Templates`], it is ignored when two reports are compared.
#[derive(Clone, Debug, Default, Eq, Serialize, Deserialize)]
pub struct IgnoredInEq<T>(pub T);

impl<T: Default + PartialEq> IgnoredInEq<T> {
    fn is_default(&self) -> bool {
        self.0 == T::default()
    }
}

impl<T> PartialEq for IgnoredInEq<T> {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

/// The log patterns of the lines that explain why a process ended, a test command failed, or a server stalled.
///
/// It is `None` for other failures, and for failures stored by 0.1.5 or earlier. It is empty if the program printed nothing.
#[derive(Clone, Debug, Default, Eq, Serialize, Deserialize)]
pub struct Templates(pub Option<Vec<String>>);

impl Templates {
    fn are_unknown(&self) -> bool {
        self.0.is_none()
    }
}

/// Reports are compared to find out whether a run repeats. Only a recorded run has its whole log, so that must not count.
impl PartialEq for Templates {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

/// The kinds of disk fault that can precede a failure, from most to least severe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DiskFault {
    Damage,
    LostDisk,
    FailedSync,
    FailedRead,
    FullDisk,
    PowerLoss,
}

/// What a node relied on when it answered a read that no quorum had confirmed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum UnconfirmedRead {
    TooFewReplies,
    OldReplies,
}

impl Evidence {
    /// The evidence of a failure that has none.
    pub const NONE: &Self = &Self {
        rule: None,
        subjects: Subjects::NONE,
        place: None,
        kind_of_panic: None,
        message: None,
        exit_code: None,
        signature: None,
        templates: Templates(None),
        role: None,
        condition: None,
        expected: None,
        operations: Vec::new(),
        first_signs: Vec::new(),
        late_answer_at: None,
        unanswered: None,
        repeats: None,
        orders: Vec::new(),
        cycle: Vec::new(),
        anomaly: None,
        value: None,
        request: None,
        quotes_input: false,
        output: Vec::new(),
        never_written: false,
        failed_tests: Vec::new(),
        recovers_late: false,
        disk_fault: None,
        unconfirmed_read: None,
        kind_of_fact: None,
        depends_on_logs: false,
        lasting_errors: IgnoredInEq(Vec::new()),
        has_exact_id: IgnoredInEq(false),
        former: IgnoredInEq(None),
    };

    /// Whether the run could continue past the broken rule, so that the `harm` command can search for a resulting harm.
    pub fn can_be_followed(&self) -> bool {
        self.rule.is_some_and(PropertyRule::can_be_followed)
    }

    /// The name of the broken rule, or else of the violated property.
    pub fn rule_name(&self, property: Property) -> &'static str {
        self.rule.map_or(property.name(), |rule| rule.name)
    }

    /// The place of a panic, or else its kind.
    pub fn cause_of_panic(&self) -> &str {
        self.place.as_deref().or(self.kind_of_panic.as_deref()).unwrap_or_default()
    }

    /// Formats the role and the log patterns on one line. Returns `None` if there are no patterns.
    pub fn printed(&self) -> Option<String> {
        let templates = self.templates.0.as_ref().filter(|templates| !templates.is_empty())?.join(" | ");
        Some(self.role.as_ref().map_or_else(String::new, |role| format!("{role}: ")) + &templates)
    }

    /// The lasting errors that belong in the id, in one line, or `None` if there are none. The templates of a standstill usually
    /// contain them already.
    pub fn lasting_cause(&self) -> Option<String> {
        let templates = self.templates.0.as_deref().unwrap_or_default();
        let errors = self.lasting_errors.0.iter().filter(|error| !templates.contains(&error.template));
        let lines = Vec::from_iter(errors.map(|error| match &error.role {
            Some(role) => format!("{role}: {}", error.pattern),
            None => error.pattern.clone(),
        }));
        (!lines.is_empty()).then(|| lines.join(" | "))
    }

    /// The innermost functions of a panic or a crash, as far as they are known.
    pub fn functions(&self) -> &[String] {
        self.signature.as_ref().map_or(&[], |signature| &signature.functions)
    }

    /// Describes the context of a wrong answer, such as `after a failed sync`. This separates failures of the same rule, so
    /// that a frequent bug doesn't hide a rare one.
    pub fn circumstances(&self) -> Option<String> {
        let value = self.never_written.then_some("with a value that was never written");
        let late = self.recovers_late.then_some("until a late recovery");
        let disk_fault = self.disk_fault.map(DiskFault::words);
        let read = self.unconfirmed_read.map(|read| match read {
            UnconfirmedRead::TooFewReplies => "after too few replies",
            UnconfirmedRead::OldReplies => "after replies to earlier messages",
        });
        let words = Vec::from_iter([value, read, disk_fault, late].into_iter().flatten());
        (!words.is_empty()).then(|| words.join(", "))
    }
}

impl DiskFault {
    /// Returns the most severe disk fault for which `has_happened` is true.
    pub(crate) fn gravest(has_happened: &dyn Fn(&FaultKind) -> bool) -> Option<Self> {
        let kinds = [
            (FaultKind::CorruptDisk, Self::Damage),
            (FaultKind::Wipe, Self::LostDisk),
            (FaultKind::FailSync, Self::FailedSync),
            (FaultKind::FailRead, Self::FailedRead),
            (FaultKind::FillDisk, Self::FullDisk),
            (FaultKind::LostWrites, Self::PowerLoss),
            (FaultKind::LostName, Self::PowerLoss),
        ];
        kinds.into_iter().find(|(kind, _)| has_happened(kind)).map(|(_, fault)| fault)
    }

    fn words(self) -> &'static str {
        match self {
            Self::Damage => "after damage to a disk",
            Self::LostDisk => "after the loss of a disk",
            Self::FailedSync => "after a failed sync",
            Self::FailedRead => "after a failed read",
            Self::FullDisk => "after a full disk",
            Self::PowerLoss => "after a power loss",
        }
    }
}
