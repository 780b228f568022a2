//! Aims faults at the file operations that the survey has counted.

use super::ScenarioBuilder;
use super::survey_results::IoTrigger;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::scenarios::model::{Action, FileFault};
use seaworthy_engine::scenarios::scalar::Target;

// A fault waits for the nth operation. These are the choices for the upper bound of n when the survey has no count.
/// The survey sees no reads, and a small file takes only one.
const READ_COUNT_CHOICES: [u64; 4] = [1, 1, 3, 12];
const SYNC_COUNT_CHOICES: [u64; 3] = [3, 6, 12];
const OPERATION_COUNT_CHOICES: [u64; 3] = [8, 16, 40];

// The relative frequencies of the triggers for a fault.
const WRITES_WEIGHT: u32 = 3;
const START_WEIGHT: u32 = 2;
const STOP_WEIGHT: u32 = 1;
/// The operator's commands share this weight.
const COMMANDS_WEIGHT: u32 = 6;

impl ScenarioBuilder<'_> {
    pub(crate) fn works_on_files(&self) -> bool {
        self.scenario.disk.files && !self.io_triggers(FileFault::Crash).is_empty()
    }

    /// How many operations a fault can wait for; `None` if they were not counted.
    pub(super) fn counted_operations(&self, fault: FileFault, trigger: IoTrigger) -> Option<u32> {
        let work = self.survey.calibration.files.as_ref()?.iter().find(|work| work.trigger == trigger);
        Some(work.map_or(0, |work| if counts_syncs(fault) { work.syncs } else { work.operations }))
    }

    /// The triggers on which a fault can happen, each with its weight.
    pub(crate) fn io_triggers(&self, fault: FileFault) -> Vec<(IoTrigger, u32)> {
        let commands = self.system.declaration.operator_commands().len();
        let mut all = vec![(IoTrigger::Writes, WRITES_WEIGHT), (IoTrigger::Start, START_WEIGHT)];
        if self.system.supports(FaultKind::Stop) {
            all.push((IoTrigger::Stop, STOP_WEIGHT));
        }
        if self.system.supports(FaultKind::Operate) {
            for position in 0..commands {
                all.push((IoTrigger::Command(position), COMMANDS_WEIGHT.div_ceil(commands as u32)));
            }
        }
        all.retain(|(trigger, _)| self.counted_operations(fault, *trigger) != Some(0));
        all
    }

    /// Draws which of a trigger's file operations the fault waits for, counting from 1.
    pub(super) fn any_file_operation(&mut self, fault: FileFault, trigger: IoTrigger) -> u32 {
        let most = match self.counted_operations(fault, trigger) {
            _ if fault == FileFault::FailRead => self.draw.any_of(&READ_COUNT_CHOICES),
            Some(count) => count.max(1).into(),
            None if counts_syncs(fault) => self.draw.any_of(&SYNC_COUNT_CHOICES),
            None => self.draw.any_of(&OPERATION_COUNT_CHOICES),
        };
        self.draw.between(1, most) as u32
    }

    /// Arms a fault that waits for a random file operation of a trigger.
    pub(crate) fn arm_file_fault(&mut self, node: Target, fault: FileFault, trigger: IoTrigger) {
        let nth = self.any_file_operation(fault, trigger);
        self.act(Action::FileFault { node, fault, nth, counts_all: false, after_growth: false });
    }
}

fn counts_syncs(fault: FileFault) -> bool {
    matches!(fault, FileFault::FailSync | FileFault::HangSync)
}
