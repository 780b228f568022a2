//! The file operations for which a fault can wait, as the survey has counted them.

use super::ServerRun;
use super::survey_results::Occasion;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::scenarios::model::{Action, FileFault};
use seaworthy_engine::scenarios::scalar::Target;

impl ServerRun<'_> {
    pub(crate) fn works_on_files(&self) -> bool {
        self.scenario.disk.files && !self.occasions(FileFault::Crash).is_empty()
    }

    /// How many operations a fault can wait for; `None` if they were not counted.
    pub(super) fn counted(&self, fault: FileFault, occasion: Occasion) -> Option<u32> {
        let work = self.survey.calibration.files.as_ref()?.iter().find(|work| work.occasion == occasion);
        Some(work.map_or(0, |work| if counts_syncs(fault) { work.syncs } else { work.operations }))
    }

    /// The occasions on which a fault can happen, each with its weight.
    pub(crate) fn occasions(&self, fault: FileFault) -> Vec<(Occasion, u32)> {
        let commands = self.system.declaration.operator_commands().len();
        let mut all = vec![(Occasion::Writes, 3), (Occasion::Start, 2)];
        all.extend(self.system.supports(FaultKind::Stop).then_some((Occasion::Stop, 1)));
        if self.system.supports(FaultKind::Operate) {
            all.extend(
                (0..commands).map(|position| (Occasion::Command(position), 6_u32.div_ceil(commands as u32))),
            );
        }
        all.retain(|(occasion, _)| self.counted(fault, *occasion) != Some(0));
        all
    }

    /// The number of any of the operations of an occasion.
    pub(super) fn any_file_operation(&mut self, fault: FileFault, occasion: Occasion) -> u32 {
        let most = match self.counted(fault, occasion) {
            // The survey sees no reads, and a small file takes only one.
            _ if fault == FileFault::FailRead => self.draw.any_of(&[1, 1, 3, 12]),
            Some(count) => count.max(1).into(),
            None => self.draw.any_of(if counts_syncs(fault) { &[3, 6, 12] } else { &[8, 16, 40] }),
        };
        self.draw.between(1, most) as u32
    }

    /// Lets a fault wait for any of the operations of an occasion.
    pub(crate) fn await_file_operation(&mut self, node: Target, fault: FileFault, occasion: Occasion) {
        let nth = self.any_file_operation(fault, occasion);
        self.act(Action::FileFault { node, fault, nth, counts_all: false, after_growth: false });
    }
}

fn counts_syncs(fault: FileFault) -> bool {
    matches!(fault, FileFault::FailSync | FileFault::HangSync)
}
