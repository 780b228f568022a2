//! Implements the system calls that read, write, copy and seek, including `getdents64` for directories.

use crate::io::blocking::{Transfer, WaitLimit};
use crate::io::buffers::Buffers;
use crate::io::description::{Description, ListedName, View};
use crate::io::descriptors::{description, with_description};
use crate::io::endpoints::devices::OpenDevice;
use crate::io::errors::{only_flags, require};
use crate::io::files::changes::SIZE_MAX;
use crate::io::files::inode::Body;
use crate::io::files::paths::list;
use crate::io::files::syncs;
use crate::io::regular;
use crate::io::sockets::Side;
use crate::io::sockets::socket::Socket;
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Result};
use crate::process::failures::LastWrites;
use bytemuck::bytes_of;
use std::rc::Rc;

/// The parameters in which the ten variants of `read` and `write` differ.
struct Request {
    side: Side,
    /// `None` uses the description's offset, and advances it.
    position: Option<i64>,
    /// The flags of `preadv2`.
    flags: i32,
}

/// The offset with which `preadv2` and `pwritev2` use the description's own.
const CURRENT_OFFSET: i64 = -1;

const READ: Request = Request { side: Side::Receiving, position: None, flags: 0 };
const WRITE: Request = Request { side: Side::Sending, position: None, flags: 0 };

pub(crate) fn read(kernel: &mut Kernel, fd: i32, buffer: Address, count: usize) -> Outcome {
    READ.perform(kernel, fd, |_| Buffers::one(buffer, count))
}

pub(crate) fn write(kernel: &mut Kernel, fd: i32, buffer: Address, count: usize) -> Outcome {
    WRITE.perform(kernel, fd, |_| Buffers::one(buffer, count))
}

pub(crate) fn pread(kernel: &mut Kernel, fd: i32, buffer: Address, count: usize, offset: i64) -> Outcome {
    Request { position: Some(offset), ..READ }.perform(kernel, fd, |_| Buffers::one(buffer, count))
}

pub(crate) fn pwrite(kernel: &mut Kernel, fd: i32, buffer: Address, count: usize, offset: i64) -> Outcome {
    Request { position: Some(offset), ..WRITE }.perform(kernel, fd, |_| Buffers::one(buffer, count))
}

pub(crate) fn readv(kernel: &mut Kernel, fd: i32, parts: Address, count: usize) -> Outcome {
    READ.perform(kernel, fd, |kernel| Buffers::vector(kernel, parts, count))
}

pub(crate) fn writev(kernel: &mut Kernel, fd: i32, parts: Address, count: usize) -> Outcome {
    WRITE.perform(kernel, fd, |kernel| Buffers::vector(kernel, parts, count))
}

pub(crate) fn preadv(kernel: &mut Kernel, fd: i32, parts: Address, count: usize, offset: i64) -> Outcome {
    Request { position: Some(offset), ..READ }
        .perform(kernel, fd, |kernel| Buffers::vector(kernel, parts, count))
}

pub(crate) fn pwritev(kernel: &mut Kernel, fd: i32, parts: Address, count: usize, offset: i64) -> Outcome {
    Request { position: Some(offset), ..WRITE }
        .perform(kernel, fd, |kernel| Buffers::vector(kernel, parts, count))
}

pub(crate) fn preadv2(
    kernel: &mut Kernel,
    fd: i32,
    parts: Address,
    count: usize,
    offset: i64,
    _high: u64,
    flags: i32,
) -> Outcome {
    let request = Request { position: (offset != CURRENT_OFFSET).then_some(offset), flags, ..READ };
    request.perform(kernel, fd, |kernel| Buffers::vector(kernel, parts, count))
}

pub(crate) fn pwritev2(
    kernel: &mut Kernel,
    fd: i32,
    parts: Address,
    count: usize,
    offset: i64,
    _high: u64,
    flags: i32,
) -> Outcome {
    let request = Request { position: (offset != CURRENT_OFFSET).then_some(offset), flags, ..WRITE };
    request.perform(kernel, fd, |kernel| Buffers::vector(kernel, parts, count))
}

/// Whether reads and writes may specify a position. A character device accepts one and ignores it.
fn has_positions(description: &Description) -> bool {
    description.endpoint.is_none()
        || description.endpoint_as::<OpenDevice>().is_some() && description.inode.kind() != libc::S_IFIFO
}

/// Reads from or writes to an endpoint, such as a pipe or a socket.
fn transfer(
    kernel: &mut Kernel,
    description: &Description,
    side: Side,
    buffers: &mut Buffers,
    may_wait: bool,
) -> Outcome {
    let endpoint = description.endpoint.as_ref().ok_or(Errno::INVAL)?;
    let socket = description.endpoint_as::<Socket>();
    let timeout = socket.as_ref().and_then(|socket| socket.timeout(side));
    let wait_limit = if may_wait { WaitLimit::of(description, timeout) } else { WaitLimit::None };
    let writes = matches!(side, Side::Sending);
    let transfer = Transfer { description, wait_limit, wants_all: writes };
    if !writes && let Some(socket) = socket {
        socket.await_low_water(kernel, &transfer, buffers)?;
    }
    transfer.run(kernel, buffers, |kernel, buffers| {
        if writes { endpoint.write(kernel, buffers) } else { endpoint.read(kernel, buffers) }
    })
}

impl Request {
    fn perform(
        &self,
        kernel: &mut Kernel,
        fd: i32,
        buffers: impl FnOnce(&mut Kernel) -> Result<Buffers>,
    ) -> Outcome {
        const KNOWN: i32 =
            libc::RWF_HIPRI | libc::RWF_DSYNC | libc::RWF_SYNC | libc::RWF_NOWAIT | libc::RWF_APPEND;
        let position = self.position.map(u64::try_from).transpose().map_err(|_| Errno::INVAL)?;
        with_description(kernel, fd, |kernel, description| {
            require(position.is_none() || has_positions(description), Errno::SPIPE)?;
            let writes = matches!(self.side, Side::Sending);
            require(if writes { description.is_writable() } else { description.is_readable() }, Errno::BADF)?;
            require(self.flags & !KNOWN == 0, Errno::OPNOTSUPP)?;
            let buffers = &mut buffers(kernel)?;
            let count = if description.endpoint.is_some() {
                let may_wait = self.flags & libc::RWF_NOWAIT == 0;
                transfer(kernel, description, self.side, buffers, may_wait)
            } else if writes {
                regular::write(kernel, description, buffers, position, self.open_flags(), |_, _| Ok(()))
            } else {
                regular::read(kernel, description, buffers, position)
            }?;
            let is_output = writes && [libc::STDOUT_FILENO, libc::STDERR_FILENO].contains(&fd);
            if is_output && kernel.reports_failures() {
                remember_output(kernel, fd, buffers, count as usize);
            }
            Ok(count)
        })
    }

    /// The `open` flags that correspond to the request's `RWF_` flags.
    fn open_flags(&self) -> i32 {
        let pairs = [
            (libc::RWF_DSYNC, libc::O_DSYNC),
            (libc::RWF_SYNC, libc::O_SYNC),
            (libc::RWF_APPEND, libc::O_APPEND),
        ];
        pairs.into_iter().filter(|(own, _)| self.flags & own != 0).fold(0, |sum, (_, flag)| sum | flag)
    }
}

/// Remembers the end of the `count` bytes that were just written, so that a failure report can quote it.
fn remember_output(kernel: &mut Kernel, fd: i32, buffers: &Buffers, count: usize) {
    let Ok(bytes) = buffers.end_of_first(kernel, count, LastWrites::SIZE_MAX) else { return };
    if fd == libc::STDERR_FILENO {
        kernel.hooks.on_stderr(kernel, &bytes);
    }
    let now = kernel.clock.now();
    kernel.process_mut().last_writes.add(now, bytes);
}

/// Where a copy reads or writes: at the offset of a description, or at one in the program's memory.
struct Cursor {
    description: Rc<Description>,
    /// Where the program keeps the offset, or null to use the description's.
    address: Address,
    offset: u64,
}

impl Cursor {
    fn new(kernel: &mut Kernel, description: Rc<Description>, address: Address) -> Result<Self> {
        let offset = kernel.memory.read_optional::<i64>(address)?.unwrap_or(description.offset.get() as i64);
        Ok(Self { description, address, offset: u64::try_from(offset).map_err(|_| Errno::INVAL)? })
    }

    fn advance(&self, kernel: &mut Kernel, count: u64) -> Result<()> {
        if self.address == 0 {
            self.description.offset.set(self.offset + count);
        }
        kernel.memory.write_optional(self.address, &(self.offset + count))
    }

    /// Buffers that read up to `most` bytes, starting at the cursor.
    fn buffers(&self, kernel: &mut Kernel, most: usize) -> Result<Buffers> {
        let description = Rc::clone(&self.description);
        let start = self.offset;
        let length = match description.inode.body {
            Body::File(_) | Body::Input(_) => {
                description.inode.size().saturating_sub(start).min(most as u64) as usize
            }
            Body::Text(_) => regular::read_at(kernel, &description, start, most)?.len(),
            _ => return Err(Errno::INVAL.into()),
        };
        Ok(Buffers::of_file(
            length,
            Box::new(move |kernel, done, count| regular::read_at(kernel, &description, start + done, count)),
        ))
    }
}

pub(crate) fn sendfile(kernel: &mut Kernel, to: i32, from: i32, offset: Address, count: usize) -> Outcome {
    with_description(kernel, to, |kernel, target| {
        let source = description(kernel, from)?;
        require(source.is_readable() && target.is_writable(), Errno::BADF)?;
        require(offset == 0 || has_positions(&source), Errno::SPIPE)?;
        require(!target.has_flag(libc::O_APPEND), Errno::INVAL)?;
        let source = Cursor::new(kernel, source, offset)?;
        let buffers = &mut source.buffers(kernel, count)?;
        if target.endpoint.is_none() {
            return regular::write(kernel, target, buffers, None, 0, |kernel, count| {
                source.advance(kernel, count)
            });
        } else if buffers.left() == 0 {
            return Ok(0);
        }
        let may_wait = true;
        let count = transfer(kernel, target, Side::Sending, buffers, may_wait)?;
        source.advance(kernel, count)?;
        Ok(count)
    })
}

pub(crate) fn copy_file_range(
    kernel: &mut Kernel,
    from: i32,
    from_offset: Address,
    to: i32,
    to_offset: Address,
    count: usize,
    flags: i32,
) -> Outcome {
    if let Some(outcome) = syncs::resume(kernel) {
        return outcome;
    }
    let source = description(kernel, from)?;
    let target = description(kernel, to)?;
    only_flags(flags, 0)?;
    require(!source.inode.is_directory() && !target.inode.is_directory(), Errno::ISDIR)?;
    require(source.endpoint.is_none() && target.endpoint.is_none(), Errno::INVAL)?;
    require(source.is_readable() && target.is_writable() && !target.has_flag(libc::O_APPEND), Errno::BADF)?;
    require(Rc::ptr_eq(&source.inode.volume, &target.inode.volume), Errno::XDEV)?;
    let is_one_file = Rc::ptr_eq(&source.inode, &target.inode);
    let source = Cursor::new(kernel, source, from_offset)?;
    let target = Cursor::new(kernel, target, to_offset)?;
    let buffers = &mut source.buffers(kernel, count)?;
    let overlaps = is_one_file && source.offset.abs_diff(target.offset) < buffers.left() as u64;
    require(!overlaps, Errno::INVAL)?;
    regular::write(kernel, &target.description, buffers, Some(target.offset), 0, |kernel, count| {
        source.advance(kernel, count)?;
        target.advance(kernel, count)
    })
}

pub(crate) fn lseek(kernel: &mut Kernel, fd: i32, offset: i64, whence: i32) -> Outcome {
    let description = description(kernel, fd)?;
    require((libc::SEEK_SET..=libc::SEEK_HOLE).contains(&whence), Errno::INVAL)?;
    if description.endpoint.is_some() {
        require(![libc::S_IFIFO, libc::S_IFSOCK].contains(&description.inode.kind()), Errno::SPIPE)?;
        return Ok(0);
    }
    let inode = &description.inode;
    let size = inode.size();
    let position = match whence {
        libc::SEEK_SET => 0_u64.checked_add_signed(offset),
        libc::SEEK_CUR => description.offset.get().checked_add_signed(offset),
        libc::SEEK_END => size.checked_add_signed(offset),
        // `SEEK_DATA` or `SEEK_HOLE`.
        _ => {
            let offset = offset as u64;
            let wants_hole = whence == libc::SEEK_HOLE;
            require(offset < size, Errno::NXIO)?;
            match inode.content() {
                Ok(content) => Some(content.borrow().seek(offset, wants_hole).ok_or(Errno::NXIO)?),
                Err(_) => Some(if wants_hole { size } else { offset }),
            }
        }
    };
    description.offset.set(position.filter(|position| *position <= SIZE_MAX).ok_or(Errno::INVAL)?);
    Ok(description.offset.get())
}

/// Lists a directory from a snapshot that is taken when its first entry is read.
pub(crate) fn getdents64(kernel: &mut Kernel, fd: i32, buffer: Address, room: u32) -> Outcome {
    /// The size of a `linux_dirent64` with an empty name and its terminating zero.
    const ENTRY_SIZE_MIN: usize = 20;
    const ENTRY_ALIGNMENT: usize = 8;
    /// Turns the file type of a mode into a `d_type`.
    const TYPE_SHIFT: u32 = 12;
    let description = description(kernel, fd)?;
    let inode = &description.inode;
    inode.directory()?;
    require(!inode.is_removed(), Errno::NOENT)?;
    let mut position = description.offset.get();
    if position == 0 || !matches!(*description.view.borrow(), View::Listing(_)) {
        let names = list(kernel, inode)?.into_iter().map(|(name, child)| ListedName {
            name,
            number: child.shown_number,
            kind: child.kind(),
        });
        description.view.replace(View::Listing(names.collect()));
    }
    let View::Listing(names) = &*description.view.borrow() else { unreachable!("it has just been set") };
    let mut bytes = Vec::new();
    for entry in names.iter().skip(position as usize) {
        let length = (ENTRY_SIZE_MIN + entry.name.len()).next_multiple_of(ENTRY_ALIGNMENT);
        let end = bytes.len() + length;
        if (room as usize) < end {
            require(!bytes.is_empty(), Errno::INVAL)?;
            break;
        }
        position += 1;
        // The fields of a `linux_dirent64`.
        bytes.extend(bytes_of(&[entry.number, position]));
        bytes.extend(bytes_of(&(length as u16)));
        bytes.push((entry.kind >> TYPE_SHIFT) as u8);
        bytes.extend(&entry.name);
        bytes.resize(end, 0);
    }
    kernel.memory.write_bytes(buffer, &bytes)?;
    description.offset.set(position);
    Ok(bytes.len() as u64)
}
