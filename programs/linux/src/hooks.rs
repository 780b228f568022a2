//! The callbacks through which the kernel reaches the layer above it, which decides what runs on the host.

use crate::kernel::Kernel;
use crate::simulator::protocol::Request;
use seaworthy_wire::host::HostEvent;

/// The driver's callbacks. The last five run inside a system call, so they may only record what happened or tell the
/// simulator.
pub(crate) trait Hooks {
    /// Called when no thread can run, or the step is over. Returns the time at which it must be called again.
    fn advance(&self, kernel: &mut Kernel) -> Option<u64>;

    /// The simulator has sent an operation to a client's host.
    fn on_request(&self, kernel: &mut Kernel, request: Request);

    /// The simulator has asked to stop the node, or to run one of the system file's commands.
    fn on_order(&self, kernel: &mut Kernel, order: HostEvent);

    /// The user wants to run a shell script on this node.
    fn on_command(&self, kernel: &mut Kernel, script: &str);

    /// The user has sent input for that script. An empty slice closes its stdin.
    fn on_command_input(&self, kernel: &mut Kernel, bytes: &[u8]);

    /// A program has written to stdout or stderr. `stream` tells them apart.
    fn on_print(&self, kernel: &mut Kernel, stream: u64, bytes: &[u8]);

    /// A program has written to descriptor 2, wherever it is redirected.
    fn on_stderr(&self, kernel: &mut Kernel, bytes: &[u8]);

    /// A program has written to the file with this id.
    fn on_file_write(&self, kernel: &mut Kernel, file: u64, path: &dyn Fn() -> Vec<u8>, bytes: &[u8]);

    /// A program has sent an Antithesis SDK message. If `is_whole` is false, the final line break is missing.
    fn on_sdk_message(&self, kernel: &mut Kernel, message: &[u8], is_whole: bool);

    /// A program has written a line to `/proc/seaworthy`, or has closed that file in the middle of a line.
    fn on_statement(&self, kernel: &mut Kernel, line: &[u8]);
}
