//! Why a property was not judged. An excuse is data, so that runs and sweeps can count it.

use crate::base::time::Time;
use serde::{Deserialize, Serialize};

/// Declares [`Excuse`] from its table. A row has a phrase for reports, what it means, and what a user can change.
macro_rules! excuses {
    ($($excuse:ident = $words:literal, $meaning:literal, $advice:expr;)+) => {
        /// A reason for which a checker could not have reported a violation. Shard results store its name.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        #[serde(rename_all = "snake_case")]
        pub enum Excuse {
            $($excuse,)+
        }

        impl Excuse {
            pub const ALL: &[Self] = &[$(Self::$excuse),+];

            /// A phrase for reports.
            pub fn words(self) -> &'static str {
                match self {
                    $(Self::$excuse => $words,)+
                }
            }

            /// What has happened in such a run, as a sentence.
            pub fn meaning(self) -> &'static str {
                match self {
                    $(Self::$excuse => $meaning,)+
                }
            }

            /// What to change so that the property is judged, as a sentence.
            pub fn advice(self) -> &'static str {
                match self {
                    $(Self::$excuse => $advice,)+
                }
            }
        }
    };
}

const CALM_TIME: &str =
    "Leave a quiet period of ten to twenty election timeouts, or sweep random scenarios too.";
const ADD_WORKLOAD: &str = "Add a `workload` to the scenario, or sweep random scenarios too.";

excuses! {
    NotApplicable = "not for this kind of system",
        "The check does not apply to this kind of system.", "Nothing needs to change.";
    ShortRun = "too short a run",
        "The run ended too soon to detect a system that has stopped making progress.",
        "Give the scenario a longer `duration`.";
    NoOccasion = "nothing to judge",
        "Nothing happened that the check applies to, such as a restart, a snapshot or reaching an assertion.",
        "Run more seeds, or write a scenario in which it happens.";
    Settings = "ruled out by the scenario's settings",
        "The scenario disables the check, for example with `liveness.check`, or by leaving out `recovery_check`.",
        "Change that setting, or sweep random scenarios too.";
    NoWorkload = "the scenario has no workload",
        "The only clients are the ones in the timeline. They give up, so they do not show that a cluster has stopped answering.",
        ADD_WORKLOAD;
    FrequentFaults = "too little time between faults",
        "No gap between two faults was long enough to require progress.",
        "Make the faults rarer, or give the scenario a longer `duration`.";
    LeaderChanges = "no steady leader",
        "No leader lasted long enough to require progress.",
        "Let the leader work undisturbed for ten to twenty election timeouts.";
    MembershipChange = "a membership change",
        "The membership changed too often to require progress.", CALM_TIME;
    NoQuorum = "no working quorum",
        "Too many nodes were down, cut off or without their disks to require progress.",
        "Let the faults spare a majority of the nodes.";
    LostDisk = "a lost disk",
        "A node that the check relies on lost its disk.", "Also run scenarios that don't wipe or damage disks.";
    HostDown = "a node down or paused",
        "A node that the check relies on was down or paused for at least a fifth of the run.", CALM_TIME;
    FaultPoint = "a fault point that keeps firing",
        "A fault point disturbed a node for at least a fifth of the run.", CALM_TIME;
    SlowHost = "a slow host or disk",
        "A host or its disk was slow for at least a fifth of the run.", CALM_TIME;
    CutLink = "a cut link",
        "A link that the check relies on was cut for at least a fifth of the run.", CALM_TIME;
    SlowLink = "late messages",
        "Messages were late for at least a fifth of the run.", CALM_TIME;
    LostMessages = "lost messages",
        "Messages were lost for at least a fifth of the run.", CALM_TIME;
    DiskFault = "a server exited after a disk fault",
        "A server may exit when its disk fails, so its exit was not a violation.",
        "Also run scenarios without disk faults.";
    OpenRequest = "an operator's request never finished",
        "A membership change never finished.", "Replay the run with --trace to see what the change waits for.";
    NoClients = "no client sent a request",
        "No client sent a request.", ADD_WORKLOAD;
    NoAnswer = "no client got an answer",
        "Clients sent requests, but all of them failed or went unanswered.",
        "Run a scenario without faults, and use --trace to see where its requests end.";
    NotShown = "the system does not show what the check needs",
        "The simulator cannot see what the check needs, such as the individual requests to a server.",
        "For `leader_stability`, a process must declare `persisted` or `blocking_sync`. Otherwise nothing needs to change.";
    NoFollowers = "the leader shows no `followers`",
        "The leader does not report the match and next index of its followers.",
        "Add `followers` to the state that the leader reports.";
    Undecided = "the run is undecided",
        "The run reached a limit first.", "Replay the run to see which limit it reached.";
    NeedsLiveness = "needs `liveness.answers`, which is off",
        "The check relies on the rule `liveness.answers`, which is switched off.", "Switch that rule on.";
    BrokenRule = "needs a rule that is broken and switched off",
        "The check relies on a rule that is switched off, and the run broke that rule.",
        "Switch the rule on, and fix its violation.";
    SwitchedOff = "switched off",
        "The system or the user switched the check off.",
        "Switch it on: see --without, --harms-only and what the system declares as unchecked.";
    Supervised = "a supervised server exited",
        "The server declares `supervised`, so its exit was not a violation.",
        "Replay a run with --trace to see why it exits.";
    NoReadBack = "not read back",
        "An acknowledged update was not read at the end, so its loss would have gone unnoticed.",
        "If the scenario sets `read_back` to false, remove that. Otherwise use --trace to see why the last reads end early.";
    UnknownTake = "a take without an answer",
        "A message is missing, and a take whose outcome is unknown may have swallowed it.",
        "If the client always gives the message back after an error, have it report the take as refused.";
    Standby = "a node that does not serve without faults",
        "A node did not answer at the end, but some nodes do not answer that request even without faults.",
        "If every node is meant to serve, run `process check` to see why one does not.";
    AwaitsOperator = "a node may await its operator",
        "A node did not answer at the end, but its disk had failed, filled up or been damaged.",
        "Also run scenarios without disk faults.";
    Damage = "a damaged disk that the cluster cannot spare",
        "The server declares `detects_damage`, so it may stop answering, and may lose updates that the damage destroyed.",
        "Also run scenarios without `corrupt_disk`.";
    WrongClock = "a wrong clock",
        "A lease ended too early or too late, but by no more than the error in the nodes' clocks.",
        "Also run scenarios without clock faults.";
    LastUpdatesLost = "a power loss destroyed the last updates",
        "Acknowledged updates are missing, but the server declares `power_loss_keeps_prefix`, and a prefix survived.",
        "Also run scenarios without power losses.";
    NothingLogged = "no node printed or logged anything",
        "There was no line to search for one of the `forbidden_lines`.",
        "If your program logs to a file, list that file in `log_files`. If it logs only errors, let it print a line when it starts.";
    TextInOtherFile = "a node wrote text only to files that `log_files` doesn't match",
        "There was no line to search for one of the `forbidden_lines`, but one of those files may be a log.",
        "If your program logs to a file, list that file in `log_files`. If it logs only errors, let it print a line when it starts.";
    RegularExpression = "its pattern is written as a regular expression",
        "One of the `forbidden_lines` looks like a regular expression, but is matched literally, so it would miss the lines that it is meant for.",
        "Use only `*`, which matches any text, and give each alternative its own name.";
    NoDeclaredWorkload = "the system file declares no workload for this operation",
        "An operation has the name of a workload's operation, but no checker judges its answers.",
        "Add the workload to `workloads`, or write `guarantee = \"none\"` if that is intended.";
    NotForServers = "Seaworthy cannot check this promise for a server",
        "A server declares `answers_every_request` or `recovers_answer_rate`, but its requests are only bytes on its sockets.",
        "Remove `answers_every_request` and `recovers_answer_rate`, and check the promise with an assertion or a test command.";
}

impl Excuse {
    /// Returns the excuse for a checker that had nothing to check, unless `was_exercised` is true.
    pub fn unless_exercised(was_exercised: bool) -> Result<(), Self> {
        if was_exercised { Ok(()) } else { Err(Self::NoOccasion) }
    }
}

/// One checker's attempts to judge a run. An attempt succeeds if the checker would have reported a stalled system.
#[derive(Clone, Debug, Default)]
pub(crate) struct Attempts {
    has_succeeded: bool,
    /// How often each excuse made an attempt fail.
    excuses: Vec<(Excuse, u64)>,
    /// The time of the last attempt.
    pub(crate) last_at: Time,
}

impl Attempts {
    /// Whether further attempts can change the result.
    #[inline(always)]
    pub(crate) fn are_needed(&self) -> bool {
        !self.has_succeeded
    }

    pub(crate) fn count(&mut self, at: Time, attempt: Result<(), Excuse>) {
        self.last_at = at;
        let Err(excuse) = attempt else {
            self.has_succeeded = true;
            return;
        };
        match self.excuses.iter_mut().find(|(known, _)| *known == excuse) {
            Some((_, count)) => *count += 1,
            None => self.excuses.push((excuse, 1)),
        }
    }

    /// Returns `Ok` if any attempt succeeded, or else the most frequent excuse. `ShortRun` ranks last, because every run
    /// is too short at first.
    pub(crate) fn result(&self) -> Result<(), Excuse> {
        if self.has_succeeded {
            return Ok(());
        }
        let most_frequent =
            self.excuses.iter().max_by_key(|(excuse, count)| (*excuse != Excuse::ShortRun, *count));
        Err(most_frequent.map_or(Excuse::NoOccasion, |(excuse, _)| *excuse))
    }
}

#[cfg(test)]
mod tests {
    use super::Excuse::*;
    use super::*;

    #[test]
    fn one_success_is_enough_and_otherwise_the_most_frequent_excuse_counts() {
        let result = |all: &[Result<(), Excuse>]| {
            let mut attempts = Attempts::default();
            all.iter().for_each(|attempt| attempts.count(Time::ZERO, *attempt));
            attempts.result()
        };
        assert_eq!(result(&[]), Err(NoOccasion));
        assert_eq!(result(&[Err(ShortRun)]), Err(ShortRun));
        assert_eq!(result(&[Err(ShortRun), Err(ShortRun), Err(CutLink)]), Err(CutLink));
        assert_eq!(result(&[Err(SlowHost), Err(SlowHost), Err(CutLink)]), Err(SlowHost));
        assert_eq!(result(&[Err(CutLink), Ok(()), Err(CutLink)]), Ok(()));
    }
}
