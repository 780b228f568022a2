//! The callbacks through which the kernel reaches the layer above it, which decides what runs on the host.

use crate::kernel::Kernel;
use crate::simulator::protocol::Request;
use seaworthy_wire::host::HostEvent;

/// The last four hooks run within a system call. They may only note what has happened, or tell the simulator.
pub(crate) trait Hooks {
    /// No thread can run, or the step is over. Returns the time at which it must be called again.
    fn advance(&self, kernel: &mut Kernel) -> Option<u64>;

    /// An operation for the host of a client.
    fn on_request(&self, kernel: &mut Kernel, request: Request);

    /// An event that asks to stop the node, or to run one of the commands.
    fn on_order(&self, kernel: &mut Kernel, order: HostEvent);

    /// The user wants to run a shell script on this node.
    fn on_command(&self, kernel: &mut Kernel, script: &str);

    /// For the stdin of that script. No bytes close it.
    fn on_command_input(&self, kernel: &mut Kernel, bytes: &[u8]);

    /// A program has written to stdout or stderr. `stream` tells them apart.
    fn on_print(&self, kernel: &mut Kernel, stream: u64, bytes: &[u8]);

    /// A program has written to the descriptor 2, wherever that leads.
    fn on_stderr(&self, kernel: &mut Kernel, bytes: &[u8]);

    /// A program has written to the file with this id.
    fn on_file_write(&self, kernel: &mut Kernel, file: u64, path: &dyn Fn() -> Vec<u8>, bytes: &[u8]);

    /// A program has sent a message in the format of Antithesis. One that is not whole lacks its line break.
    fn on_sdk_message(&self, kernel: &mut Kernel, message: &[u8], is_whole: bool);

    /// A program has written a line to `/proc/seaworthy`, or has closed that file within a line.
    fn on_statement(&self, kernel: &mut Kernel, line: &[u8]);
}
