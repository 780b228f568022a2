//! The commands of the operator. They run side by side, and as long as they need.

use super::shell::{self, Job, Shell};
use crate::io::Stdio;
use crate::kernel::Kernel;
use crate::output::Ending;
use crate::process::Exit;
use crate::system_file::Commands;

pub(super) struct Operator {
    commands: Commands,
    shell: Shell,
    /// Each with its name and its node, in words.
    running: Vec<(String, Job)>,
}

impl Operator {
    pub(super) fn new(commands: Commands, shell: Shell) -> Self {
        Self { commands, shell, running: Vec::new() }
    }

    pub(super) fn operate(&mut self, kernel: &mut Kernel, name: &str, to: u64) {
        let script = self.commands.operator_commands.get(name).expect("`hello` has declared it");
        let job = self.shell.run(kernel, script, shell::of_node(to), [Stdio::Null, Stdio::Log, Stdio::Log]);
        self.running.push((format!("{name} at n{to}"), job));
    }

    pub(super) fn advance(&mut self, kernel: &mut Kernel) {
        self.running.retain_mut(|(what, job)| {
            match job.exit(kernel) {
                None => return true,
                Some(Exit::Code(0)) => {}
                Some(exit) if let Some(cause) = self.shell.missing_command(kernel, exit) => {
                    kernel.output.end(Ending::Error(format!("{what} cannot be performed: {cause}")));
                }
                Some(exit) => kernel.output.print(format!("{what} has failed: {exit}\n").as_bytes()),
            }
            false
        });
    }
}
