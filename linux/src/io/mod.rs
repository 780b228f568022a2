//! Descriptors, files and sockets. So far a process can only print, and start from a file of the real machine.

use crate::kernel::Kernel;
use crate::memory::{Address, MappedFile};
use crate::outcome::{Errno, Outcome, Result};
use crate::process::Pid;
use crate::protocol::{Event, Start};
use rustix::fs::{Mode, OFlags};
use std::rc::Rc;

#[derive(Default)]
pub(crate) struct Io;

pub(crate) enum Stdio {
    Null,
    Log,
}

pub(crate) fn start(_: &mut Kernel, _: &Start) -> Result<()> {
    Ok(())
}

pub(crate) fn on_event(_: &mut Kernel, _: Event) {}

pub(crate) fn before_output(_: &mut Kernel) {}

pub(crate) fn spawn(_: &mut Kernel, _: Pid, _directory: &[u8], _: [Stdio; 3]) -> Result<()> {
    Ok(())
}

pub(crate) fn fork(_: &mut Kernel, _parent: Pid, _child: Pid) {}

pub(crate) fn exec(_: &mut Kernel, _: Pid) {}

pub(crate) fn exit(_: &mut Kernel, _: Pid) {}

pub(crate) fn open_program(_: &mut Kernel, _: Pid, _at: i32, path: &[u8]) -> Result<Rc<MappedFile>> {
    let real = rustix::fs::open(path, OFlags::RDONLY, Mode::empty())?;
    let inode = rustix::fs::fstat(&real)?.st_ino;
    Ok(Rc::new(MappedFile { real: Rc::new(real), path: path.into(), inode, watches_writes: false }))
}

pub(crate) fn file_to_map(_: &mut Kernel, _fd: i32, _writes_through: bool) -> Result<Option<Rc<MappedFile>>> {
    Err(Errno::BADF.into())
}

pub(crate) fn write(kernel: &mut Kernel, _fd: i32, buffer: Address, count: usize) -> Outcome {
    let bytes = kernel.memory.read_bytes(buffer, count)?;
    kernel.output.print(&bytes);
    Ok(count as u64)
}
