//! `replay --gdb`: connects gdb to the host of a halted process. The run blocks on that host in the meantime, so a separate
//! thread talks to the user.

use super::repetition::{Tool, give_last_host_order};
use super::targets::Target;
use crate::frontend::cli::terminal::interrupt;
use crate::frontend::cli::terminal::output::stderr_line;
use crate::frontend::cli::{Error, Exit};
use seaworthy_engine::base::text::safe_text::path_argument;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_server_run::inspection::Cluster;
use seaworthy_shared_types::HostId;
use seaworthy_wire::inspection::{GDB_SOCKET, Observed, Order, Purpose, READY_SOCKET, SYSROOT};
use std::cell::Cell;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::process::Command;
use std::thread::{self, JoinHandle};
use std::{fs, io};
use tempfile::TempDir;

pub(super) struct Gdb {
    halt: [(Target, Purpose); 1],
    folder: TempDir,
    /// The thread that runs gdb. It is `None` if the user starts gdb, because it may then wait for Enter after the run ends.
    session: Cell<Option<JoinHandle<io::Result<()>>>>,
    is_over: Cell<bool>,
    error: Cell<Option<String>>,
}

impl Gdb {
    /// Without a `command`, the user starts gdb.
    pub(super) fn new(command: Option<String>, target: Target) -> Result<Self, Error> {
        let no_socket =
            |error| Error::Input(format!("cannot create a socket for gdb in the temporary folder: {error}"));
        // Keep the folder private, because a process that reaches the socket can run code as this user.
        let private = fs::Permissions::from_mode(0o700);
        let folder = tempfile::Builder::new()
            .prefix("seaworthy-")
            .permissions(private)
            .tempdir()
            .map_err(no_socket)?;
        let ready = UnixListener::bind(folder.path().join(READY_SOCKET)).map_err(no_socket)?;
        let path = folder.path().to_owned();
        let text = target.text.clone();
        let starts_gdb = command.is_some();
        let session = thread::spawn(move || {
            ready.accept()?;
            if !path.join(GDB_SOCKET).exists() {
                return Ok(());
            }
            stderr_line!("{text}");
            let result = run_session(command.as_deref(), &path);
            // If gdb never connected, this unblocks the host.
            let _ = UnixStream::connect(path.join(GDB_SOCKET));
            result
        });
        Ok(Self {
            halt: [(target, Purpose::Debug(folder.path().to_owned()))],
            folder,
            session: Cell::new(starts_gdb.then_some(session)),
            is_over: Cell::new(false),
            error: Cell::new(None),
        })
    }
}

/// Runs gdb, or tells the user how to. Returns when gdb exits, or when the user presses Enter.
fn run_session(command: Option<&str>, folder: &Path) -> io::Result<()> {
    /// The exit codes of a shell that cannot run a command.
    const NOT_RUN: [i32; 2] = [126, 127];
    let script = folder.join("attach.gdb");
    let socket = folder.join(GDB_SOCKET);
    let sysroot = Some(folder.join(SYSROOT)).filter(|path| path.exists()).unwrap_or_default();
    fs::write(
        &script,
        format!(
            "set sysroot {}\nset remotetimeout 600\ntarget remote {}\n",
            sysroot.display(),
            socket.display()
        ),
    )?;
    let Some(command) = command.map(str::trim) else {
        stderr_line!("Attach a debugger in another terminal: gdb -x {}", path_argument(script));
        stderr_line!("Or press Enter to continue without one. Use --gdb to open it here.");
        return io::stdin().read_line(&mut String::new()).map(drop);
    };
    // gdb processes its options in order, so our script must attach to the process before the user's options run.
    let (program, options) = command.split_once(' ').unwrap_or((command, ""));
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!(r#"exec {program} -q -x "$1" {options}"#), "sh"]).arg(script);
    match interrupt::leave_to_child(|| shell.status())?.code() {
        Some(code) if NOT_RUN.contains(&code) => Err(io::Error::other(format!(
            "cannot run {program:?}: install it, or choose another gdb with --gdb=COMMAND"
        ))),
        _ => Ok(()),
    }
}

impl Tool for Gdb {
    fn halts(&self) -> &[(Target, Purpose)] {
        &self.halt
    }

    fn between_events(&self, cluster: &mut dyn Cluster, event: u64, is_end: bool) {
        let [(Target { node, ref node_name, start, .. }, _)] = self.halt;
        let has_lost_process = start < event && (is_end || !cluster.is_running(node));
        if has_lost_process && !self.is_over.get() {
            self.is_over.set(true);
            let what = if is_end { "The run ended".to_owned() } else { format!("{node_name} went down") };
            let text = format!("{what} at {} (step {}).", cluster.time().since_start(), cluster.last_step());
            give_last_host_order(cluster, node, &Order::EndDebugging(text));
        }
    }

    fn on_observed(&self, _: Time, _: HostId, observed: Observed) {
        if let Observed::Error(text) = observed {
            self.error.set(Some(text));
        }
    }

    fn finish(&self, _: &Recording) -> Result<Option<Exit>, Error> {
        // If the process never halted, this unblocks the session thread.
        let _ = UnixStream::connect(self.folder.path().join(READY_SOCKET));
        if let Some(session) = self.session.take() {
            session
                .join()
                .expect("the thread does not panic")
                .map_err(|error| Error::Input(error.to_string()))?;
        }
        if self.folder.path().join(GDB_SOCKET).exists() {
            return Ok(None);
        }
        let gone = "the run did not stop, because the process no longer exists at that moment: choose an earlier moment with --at";
        Err(Error::Input(self.error.take().unwrap_or_else(|| gone.into())))
    }
}
