//! Why a property was not judged. An excuse is data, so that runs and sweeps can count it.

use crate::base::time::Time;
use serde::{Deserialize, Serialize};

/// A reason for which a checker could not have reported a violation. Its name in JSON is released.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Excuse {
    NotApplicable,
    ShortRun,
    NoOccasion,
    Settings,
    NoWorkload,
    FrequentFaults,
    LeaderChanges,
    MembershipChange,
    NoQuorum,
    LostDisk,
    HostDown,
    FaultPoint,
    SlowHost,
    CutLink,
    SlowLink,
    LostMessages,
    DiskFault,
    OpenRequest,
    NoClients,
    NoAnswer,
    NotShown,
    NoFollowers,
    Undecided,
    NeedsLiveness,
    BrokenRule,
    SwitchedOff,
    Supervised,
}

impl Excuse {
    /// A phrase for reports.
    pub(crate) fn words(self) -> &'static str {
        match self {
            Self::NotApplicable => "not for this kind of system",
            Self::ShortRun => "too short a run",
            Self::NoOccasion => "nothing to judge",
            Self::Settings => "ruled out by the scenario's settings",
            Self::NoWorkload => "the scenario has no workload",
            Self::FrequentFaults => "too little time between faults",
            Self::LeaderChanges => "no steady leader",
            Self::MembershipChange => "a change of the members",
            Self::NoQuorum => "no working quorum",
            Self::LostDisk => "a lost disk",
            Self::HostDown => "a node down or paused",
            Self::FaultPoint => "a fault point that keeps firing",
            Self::SlowHost => "a slow host or disk",
            Self::CutLink => "a cut link",
            Self::SlowLink => "late messages",
            Self::LostMessages => "lost messages",
            Self::DiskFault => "a server has ended after a fault of its disk",
            Self::OpenRequest => "an operator's request has not ended",
            Self::NoClients => "no clients have asked",
            Self::NoAnswer => "no client got an answer",
            Self::NotShown => "the system does not show what the check needs",
            Self::NoFollowers => "the leader shows no `followers`",
            Self::Undecided => "the run is undecided",
            Self::NeedsLiveness => "needs `liveness.answers`, which is off",
            Self::BrokenRule => "needs a rule that is broken and switched off",
            Self::SwitchedOff => "switched off",
            Self::Supervised => "a server has exited, and has a supervisor",
        }
    }

    /// That of a checker which had nothing to look at, unless it `was_fed`.
    pub(crate) fn unless_fed(was_fed: bool) -> Result<(), Self> {
        if was_fed { Ok(()) } else { Err(Self::NoOccasion) }
    }
}

/// The attempts of one checker to judge a run. An attempt succeeds if a system that stood still would have been reported.
#[derive(Clone, Debug, Default)]
pub(crate) struct Attempts {
    has_succeeded: bool,
    /// How often each excuse has made one fail.
    excuses: Vec<(Excuse, u64)>,
    /// The time of the last one.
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
        let Err(excuse) = attempt else { return self.has_succeeded = true };
        match self.excuses.iter_mut().find(|(known, _)| *known == excuse) {
            Some((_, count)) => *count += 1,
            None => self.excuses.push((excuse, 1)),
        }
    }

    /// Whether one has succeeded, or else the most frequent excuse. Every run is too short at first, so that counts last.
    pub(crate) fn result(&self) -> Result<(), Excuse> {
        let most = self.excuses.iter().max_by_key(|(excuse, count)| (*excuse != Excuse::ShortRun, *count));
        if self.has_succeeded { Ok(()) } else { Err(most.map_or(Excuse::NoOccasion, |(excuse, _)| *excuse)) }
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
