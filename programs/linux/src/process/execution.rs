//! Implements `execve`: finds the program and its interpreters, and discards the process's old program. The loader does
//! the rest.

use super::loader::{Executable, Program};
use super::{Pid, Preparation};
use crate::io;
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Result};
use crate::process::scheduler::Channel;

// Linux's limits on one string, and on all arguments and variables together with their pointers.
const STRING_BYTES_MAX: usize = 128 << 10;
const TOTAL_BYTES_MAX: usize = 2 << 20;
/// A script can be the interpreter of a script, up to this depth.
const INTERPRETERS_MAX: usize = 5;
/// How much of a script's `#!` line counts.
const FIRST_LINE_BYTES_MAX: usize = 256;

pub(crate) fn execve(
    kernel: &mut Kernel,
    path: Address,
    arguments: Address,
    environment: Address,
) -> Outcome {
    execveat(kernel, libc::AT_FDCWD, path, arguments, environment, 0)
}

pub(crate) fn execveat(
    kernel: &mut Kernel,
    at: i32,
    path: Address,
    arguments: Address,
    environment: Address,
    flags: i32,
) -> Outcome {
    let path = kernel.memory.read_path(path)?;
    if path.is_empty() && flags & libc::AT_EMPTY_PATH == 0 {
        return Err(Errno::NOENT.into());
    }
    let mut room = TOTAL_BYTES_MAX;
    let arguments = read_strings(kernel, arguments, &mut room)?;
    let environment = read_strings(kernel, environment, &mut room)?;
    let pid = kernel.pid();
    let tid = kernel.tid();
    let mut program = open(kernel, pid, at, path, arguments, environment)?;

    kernel.inspect_exec();
    for other in kernel.process().threads.clone().into_iter().filter(|other| *other != tid) {
        kernel.remove_thread(other);
    }
    // The thread takes the id of its process.
    let mut thread = kernel.remove_thread(tid);
    thread.signals.forget_stacks();
    thread.call = None;
    thread.linking = None;
    thread.cpu_time = 0;
    kernel.add_thread(pid, thread);
    kernel.scheduler.current = pid;
    kernel.set_credentials(program.credentials.clone());
    io::exec(kernel, pid);
    kernel.memory.leave_space();
    let limits = kernel.process().limits;
    let space = kernel.space_for(&mut program, &limits);
    kernel.thread_mut().preparation = Some(Preparation::Load(program));
    let process = kernel.process_mut();
    process.space = space;
    process.holds_parent = false;
    process.signals.forget_handlers();
    process.settings.reset_for_new_program();
    // Keep only the interval timers, whose ids are negative.
    process.timers.retain(|id, _| *id < 0);
    kernel.scheduler.wake(Channel::CHILDREN);
    Ok(0)
}

fn read_strings(kernel: &mut Kernel, list: Address, room: &mut usize) -> Result<Vec<Vec<u8>>> {
    let mut strings = Vec::new();
    while list != 0
        && let string @ 1.. = kernel.memory.read::<Address>(list.wrapping_add(8 * strings.len() as u64))?
    {
        // Check the pointer first, because any failure of the next read becomes `E2BIG`.
        kernel.memory.peek::<u8>(string)?;
        let string = kernel.memory.read_string(string, STRING_BYTES_MAX).map_err(|_| Errno::TOOBIG)?;
        *room = room.checked_sub(string.len() + 1 + size_of::<Address>()).ok_or(Errno::TOOBIG)?;
        strings.push(string);
    }
    Ok(strings)
}

/// Opens all the files needed to run `path`, following `#!` lines.
pub(super) fn open(
    kernel: &mut Kernel,
    pid: Pid,
    at: i32,
    path: Vec<u8>,
    mut arguments: Vec<Vec<u8>>,
    environment: Vec<Vec<u8>>,
) -> Result<Box<Program>> {
    let (mut file, mut granted_ids) = io::open_program(kernel, pid, at, &path)?;
    let mut script = if at == libc::AT_FDCWD { path.clone() } else { file.path.clone() };
    if arguments.is_empty() {
        arguments.push(Vec::new());
    }
    for _ in 0..=INTERPRETERS_MAX {
        let mut head = [0; FIRST_LINE_BYTES_MAX];
        let length = rustix::io::pread(&file.real, &mut head, 0)?;
        let Some(line) = head[..length].strip_prefix(b"#!") else {
            let executable = Executable::read(file)?;
            let interpreter = match &executable.interpreter {
                Some(path) => Some(Executable::read(io::open_program(kernel, pid, libc::AT_FDCWD, path)?.0)?),
                None => None,
            };
            return Ok(Box::new(Program {
                path,
                executable,
                interpreter,
                arguments,
                environment,
                credentials: kernel.credentials().after_exec(granted_ids),
                key: None,
            }));
        };
        let words = interpreter_words(line);
        if words.last().is_some_and(|word| word.ends_with(b"\r")) {
            kernel.failures.script_with_crlf = Some(String::from_utf8_lossy(&script).into_owned());
        }
        let interpreter = words.first().ok_or(Errno::NOEXEC)?.clone();
        (file, granted_ids) = io::open_program(kernel, pid, libc::AT_FDCWD, &interpreter)?;
        // The interpreter's words and the script's path replace the first argument.
        let script_path = std::mem::replace(&mut script, interpreter);
        arguments.splice(..1, words.into_iter().chain([script_path]));
    }
    Err(Errno::LOOP.into())
}

/// The interpreter of a script, and all the rest of its first line as one argument.
fn interpreter_words(line: &[u8]) -> Vec<Vec<u8>> {
    fn is_blank(byte: &u8) -> bool {
        matches!(byte, b' ' | b'\t')
    }
    fn trim(text: &[u8]) -> &[u8] {
        let end = text.iter().rposition(|byte| !is_blank(byte)).map_or(0, |last| last + 1);
        &text[text.iter().position(|byte| !is_blank(byte)).unwrap_or(0)..end]
    }
    let line = trim(line.split(|byte| matches!(byte, b'\n' | 0)).next().unwrap_or_default());
    line.splitn(2, is_blank).map(trim).filter(|word| !word.is_empty()).map(Vec::from).collect()
}
