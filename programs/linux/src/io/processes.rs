//! The file operations that the loader, `mmap` and the driver need: standard streams for new processes, and files to
//! execute or map.

use super::calls::opening::open_inode;
use super::description::{Description, nameless_inode};
use super::descriptors::{Table, description, table_of};
use super::endpoints::pipe_end::{PipeEnd, pipe_inode};
use super::errors::require;
use super::files::inode::{Body, Device, Inode};
use super::files::mappings::map;
use super::files::paths::{FOLLOWS_LINK, find};
use super::pipe::{ATOMIC_SIZE, Pipe};
use crate::kernel::Kernel;
use crate::memory::MappedFile;
use crate::outcome::{Errno, Result};
use crate::process::Pid;
use crate::process::scheduler::Channel;
use std::rc::Rc;

/// Where a standard stream of a new process leads.
pub(crate) enum Stdio {
    Null,
    Log,
    Pipe(DriverPipe),
}

/// A pipe between the driver and a process.
#[derive(Clone)]
pub(crate) struct DriverPipe {
    pipe: Rc<Pipe>,
    inode: Rc<Inode>,
}

impl DriverPipe {
    /// Creates a pipe with unlimited capacity.
    pub(crate) fn new(kernel: &mut Kernel) -> Self {
        let pipe = Pipe::new(kernel);
        pipe.capacity.set(usize::MAX);
        pipe.open_end(kernel, &pipe.readers);
        pipe.open_end(kernel, &pipe.writers);
        Self { inode: pipe_inode(kernel, &pipe), pipe }
    }

    /// Creates a pipe with the smallest capacity that Linux allows.
    pub(crate) fn small(kernel: &mut Kernel) -> Self {
        let small = Self::new(kernel);
        small.pipe.capacity.set(ATOMIC_SIZE);
        small
    }

    pub(crate) fn write(&self, kernel: &mut Kernel, bytes: &[u8]) {
        self.pipe.push(kernel, bytes);
    }

    /// Closes the driver's writing end.
    pub(crate) fn close(self, kernel: &mut Kernel) {
        self.pipe.close_end(kernel, &self.pipe.writers);
    }

    /// The channel on which a reader waits, unless it uses epoll.
    pub(crate) fn channel(&self) -> Channel {
        self.pipe.queue.channel
    }

    /// Whether the pipe is empty, and an epoll instance is watching it.
    pub(crate) fn is_awaited_by_epoll(&self) -> bool {
        self.pipe.len() == 0 && self.pipe.queue.has_triggers()
    }

    /// Takes everything that processes have written.
    pub(crate) fn take(&self, kernel: &mut Kernel) -> Vec<u8> {
        self.pipe.take_all(kernel)
    }
}

/// Gives a process that the driver starts its standard streams and working directory.
pub(crate) fn spawn(kernel: &mut Kernel, pid: Pid, directory: &[u8], stdio: [Stdio; 3]) -> Result<()> {
    let directory = find(kernel, kernel.io.root(), directory, FOLLOWS_LINK)?;
    directory.directory()?;
    let standard = stdio.iter().zip([libc::O_RDONLY, libc::O_WRONLY, libc::O_WRONLY]);
    let standard =
        standard.map(|(stream, access)| open_stream(kernel, stream, access)).collect::<Result<_>>()?;
    kernel.io.tables.insert(pid, Table::new(directory, standard));
    Ok(())
}

fn open_stream(kernel: &mut Kernel, stream: &Stdio, access: i32) -> Result<Rc<Description>> {
    let inode = match stream {
        Stdio::Null => find(kernel, kernel.io.root(), b"/dev/null", FOLLOWS_LINK)?,
        Stdio::Log => nameless_inode(kernel, libc::S_IFIFO | 0o600, Body::Device(Device::Log), |number| {
            format!("pipe:[{number}]")
        }),
        Stdio::Pipe(DriverPipe { pipe, inode, .. }) => return Ok(PipeEnd::open(kernel, inode, pipe, access)),
    };
    open_inode(kernel, inode, access)
}

/// Whether the driver can execute the file at this path.
pub(crate) fn is_program(kernel: &mut Kernel, path: &[u8]) -> bool {
    let found = find(kernel, kernel.io.root(), path, FOLLOWS_LINK);
    found.is_ok_and(|inode| {
        inode.kind() == libc::S_IFREG && inode.check_access(kernel.credentials(), libc::X_OK).is_ok()
    })
}

/// Opens the file that a process wants to execute, and returns any user and group that executing it grants. An empty
/// path means `at` itself.
pub(crate) fn open_program(
    kernel: &mut Kernel,
    pid: Pid,
    at: i32,
    path: &[u8],
) -> Result<(Rc<MappedFile>, [Option<u32>; 2])> {
    let table = table_of(kernel, pid);
    let start = if at == libc::AT_FDCWD || path.starts_with(b"/") {
        &table.directory
    } else {
        &table.get(at).ok_or(Errno::BADF)?.description.inode
    };
    let start = Rc::clone(start);
    let inode = if path.is_empty() && at != libc::AT_FDCWD {
        start
    } else {
        find(kernel, start, path, FOLLOWS_LINK)?
    };
    require(inode.kind() == libc::S_IFREG, Errno::ACCESS)?;
    inode.check_access(kernel.credentials(), libc::X_OK)?;
    let is_read_only = true;
    Ok((map(kernel, &inode, None, is_read_only)?, inode.granted_ids()))
}

/// The file behind a descriptor, for `mmap`. It is `None` for `/dev/zero`.
pub(crate) fn file_to_map(
    kernel: &mut Kernel,
    fd: i32,
    writes_through: bool,
) -> Result<Option<Rc<MappedFile>>> {
    let description = description(kernel, fd)?;
    require(description.is_readable() && (description.is_writable() || !writes_through), Errno::ACCESS)?;
    if matches!(description.inode.body, Body::Device(Device::Zero)) {
        Ok(None)
    } else {
        map(kernel, &description.inode, Some(description.id), !description.is_writable()).map(Some)
    }
}
