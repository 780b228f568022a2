//! Implements the system calls that open, duplicate and close descriptors.

use super::arguments::start_of;
use crate::io::description::{Description, View, nameless_inode};
use crate::io::descriptors::{
    any_description, close_in, free_number, install, install_at, install_pair, table, with_kept_description,
};
use crate::io::endpoints::devices::OpenDevice;
use crate::io::endpoints::pipe_end::{PipeEnd, pipe_inode};
use crate::io::errors::{is_error, only_flags, require};
use crate::io::files::changes::{create, new_inode, resize};
use crate::io::files::inode::{Body, Device, Inode, Location};
use crate::io::files::layers::store_bytes;
use crate::io::files::mappings::report_mapped_writes;
use crate::io::files::paths::{Lookup, resolve};
use crate::io::files::sdk_files::takes_messages;
use crate::io::files::shared_volumes::report_endpoint;
use crate::io::files::volume::VolumeKind;
use crate::io::files::watches::notify;
use crate::io::pipe::Pipe;
use crate::io::sockets::socket::Socket;
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Result, Wait, unsupported};
use std::rc::Rc;

/// `O_LARGEFILE`, which Linux sets on every file opened by name. The x86-64 C library defines it as 0.
const LARGE_FILE: i32 = 0o100_000;
/// The flags of `open` that the description keeps.
const KEPT_FLAGS: i32 = libc::O_ACCMODE
    | libc::O_APPEND
    | libc::O_NONBLOCK
    | libc::O_SYNC
    | libc::O_DIRECT
    | libc::O_NOFOLLOW
    | libc::O_NOATIME
    | libc::O_TMPFILE;

pub(crate) fn openat(kernel: &mut Kernel, at: i32, path: Address, flags: i32, mode: u32) -> Outcome {
    let open_file = |kernel: &mut Kernel| {
        let path = kernel.memory.read_path(path)?;
        // Without a free descriptor, fail before a file is created or truncated.
        free_number(kernel, 0)?;
        let result = open_path(kernel, at, &path, flags, mode);
        if is_error(&result, Errno::NOENT) {
            note_missing(kernel, &path);
        }
        result
    };
    with_kept_description(kernel, open_file, |kernel, description| {
        // A blocking open of a named pipe waits until the other end is opened.
        if let Some(end) = description.endpoint_as::<PipeEnd>()
            && description.inode.place.borrow().directory.is_some()
            && flags & libc::O_NONBLOCK == 0
            && !end.has_met_partner()
        {
            return Err(Wait::on(end.pipe.queue.channel).into());
        }
        install(kernel, Rc::clone(description), flags)
    })
}

/// Records that a program did without a file in `/proc`, `/sys` or `/dev` that Linux may have. The run continues,
/// because programs know that these files differ between machines.
fn note_missing(kernel: &mut Kernel, path: &[u8]) {
    if path.starts_with(b"/proc/") || path.starts_with(b"/sys/") {
        let path = String::from_utf8_lossy(path);
        let without_pid = |name| if str::parse::<u32>(name).is_ok() { "self" } else { name };
        // Keep three names, after the empty one before the first slash.
        let first_names = Vec::from_iter(path.split('/').take(4).map(without_pid));
        kernel.does_without(&first_names.join("/"));
    } else if path == b"/dev/ptmx" {
        kernel.does_without("pseudo-terminals");
    }
}

fn open_path(
    kernel: &mut Kernel,
    at: i32,
    path: &[u8],
    mut flags: i32,
    mode: u32,
) -> Result<Rc<Description>> {
    if flags & libc::O_PATH != 0 {
        flags &= libc::O_PATH | libc::O_DIRECTORY | libc::O_NOFOLLOW;
    }
    let has = |flag: i32| flags & flag == flag;
    require(!has(libc::O_CREAT | libc::O_DIRECTORY), Errno::INVAL)?;
    let stops_at_link = has(libc::O_NOFOLLOW) || has(libc::O_CREAT | libc::O_EXCL);
    let follows_link = !stops_at_link || path.ends_with(b"/");
    let start = start_of(kernel, at, path)?;
    let place = resolve(kernel, start, path, Lookup { follows_link, creates: has(libc::O_CREAT) })?;
    let mode = libc::S_IFREG | mode & 0o7777 & !table(kernel).umask;
    if has(libc::O_CREAT) || has(libc::O_TRUNC) {
        report_mapped_writes(kernel)?;
    }
    if has(libc::O_CREAT) {
        require(!place.ends_in_slash, Errno::ISDIR)?;
        if place.inode.is_none() || has(libc::O_EXCL) {
            let inode = create(kernel, &place, mode, Body::empty_file(&place.directory.volume))?;
            return open_inode(kernel, inode, flags);
        }
    }
    let inode = place.existing()?;
    require(!has(libc::O_DIRECTORY) || inode.is_directory(), Errno::NOTDIR)?;
    if has(libc::O_PATH) {
        return Ok(Description::new(kernel, inode, None, flags));
    } else if has(libc::O_TMPFILE) {
        return open_unnamed(kernel, &inode, flags, mode);
    }
    require(inode.kind() != libc::S_IFLNK, Errno::LOOP)?;
    let writes = flags & libc::O_ACCMODE != libc::O_RDONLY || has(libc::O_TRUNC);
    if writes || has(libc::O_CREAT) {
        require(!inode.is_directory(), Errno::ISDIR)?;
    }
    let reads = flags & libc::O_ACCMODE != libc::O_WRONLY;
    let read_access = if reads { libc::R_OK } else { 0 };
    let write_access = if writes { libc::W_OK } else { 0 };
    inode.check_access(kernel.credentials(), read_access | write_access)?;
    if writes {
        store_bytes(kernel, &inode)?;
    }
    if has(libc::O_TRUNC) && inode.content().is_ok() {
        resize(kernel, &inode, 0)?;
    }
    open_inode(kernel, inode, flags)
}

/// Implements `O_TMPFILE`. It isn't supported on the disk, because the simulator can't store a file without a name.
fn open_unnamed(
    kernel: &mut Kernel,
    directory: &Rc<Inode>,
    flags: i32,
    mode: u32,
) -> Result<Rc<Description>> {
    require(flags & libc::O_ACCMODE != libc::O_RDONLY, Errno::INVAL)?;
    directory.check_access(kernel.credentials(), libc::W_OK | libc::X_OK)?;
    if directory.volume.kind == VolumeKind::Disk {
        return Err(kernel.lacks("O_TMPFILE below /data", Errno::OPNOTSUPP));
    }
    let inode = new_inode(kernel, &directory.volume, mode, Body::empty_file(&directory.volume));
    let name = format!("#{}", inode.number).into_bytes();
    inode.place.replace(Location { directory: Some(Rc::clone(directory)), name });
    open_inode(kernel, inode, flags)
}

pub(in crate::io) fn open_inode(
    kernel: &mut Kernel,
    inode: Rc<Inode>,
    flags: i32,
) -> Result<Rc<Description>> {
    let flags = flags & KEPT_FLAGS | LARGE_FILE;
    let description = match &inode.body {
        Body::Pipe(pipe) => {
            report_endpoint(kernel, &inode);
            let must_find_reader =
                flags & (libc::O_ACCMODE | libc::O_NONBLOCK) == libc::O_WRONLY | libc::O_NONBLOCK;
            require(!must_find_reader || pipe.readers.open.get() > 0, Errno::NXIO)?;
            PipeEnd::open(kernel, &inode, pipe, flags)
        }
        Body::Device(device) => {
            let device = Rc::new(OpenDevice::new(kernel, *device, inode.id()));
            Description::new(kernel, inode, Some(device), flags)
        }
        Body::File(_) if takes_messages(&inode) => {
            let device = Rc::new(OpenDevice::new(kernel, Device::SdkMessages, inode.id()));
            Description::new(kernel, inode, Some(device), flags)
        }
        Body::Input(input) => {
            let view = View::Real(input.open(kernel)?);
            let description = Description::new(kernel, inode, None, flags);
            description.view.replace(view);
            description
        }
        Body::Other => return Err(Errno::NXIO.into()),
        _ => Description::new(kernel, inode, None, flags),
    };
    notify(kernel, &description.inode, libc::IN_OPEN);
    Ok(description)
}

pub(crate) fn memfd_create(kernel: &mut Kernel, name: Address, flags: u32) -> Outcome {
    const NAME_MAX: usize = 249;
    only_flags(flags as i32, (libc::MFD_CLOEXEC | libc::MFD_ALLOW_SEALING) as i32)?;
    let name = kernel.memory.read_path(name)?;
    require(name.len() <= NAME_MAX, Errno::INVAL)?;
    let body = Body::empty_file(&kernel.io.fixed().nameless);
    let inode = nameless_inode(kernel, libc::S_IFREG | 0o777, body, |_| {
        format!("/memfd:{}", String::from_utf8_lossy(&name))
    });
    inode.names.set(0);
    let description = open_inode(kernel, inode, libc::O_RDWR)?;
    install(kernel, description, if flags & libc::MFD_CLOEXEC != 0 { libc::O_CLOEXEC } else { 0 })
}

pub(crate) fn pipe2(kernel: &mut Kernel, numbers: Address, flags: i32) -> Outcome {
    only_flags(flags, libc::O_CLOEXEC | libc::O_NONBLOCK | libc::O_DIRECT)?;
    if flags & libc::O_DIRECT != 0 {
        return Err(unsupported("a pipe with O_DIRECT"));
    }
    let pipe = Pipe::new(kernel);
    let inode = pipe_inode(kernel, &pipe);
    let ends = [libc::O_RDONLY, libc::O_WRONLY]
        .map(|access| PipeEnd::open(kernel, &inode, &pipe, access | flags & libc::O_NONBLOCK));
    install_pair(kernel, ends, flags, numbers)
}

pub(crate) fn close(kernel: &mut Kernel, fd: i32) -> Outcome {
    let remove_descriptor = |kernel: &mut Kernel| {
        let description = any_description(kernel, fd)?;
        close_in(kernel, kernel.pid(), fd);
        Ok(description)
    };
    with_kept_description(kernel, remove_descriptor, |kernel, description| {
        // With `SO_LINGER`, closing the last descriptor of a socket may wait.
        let is_last_reference = Rc::strong_count(description) == 1;
        if is_last_reference && let Some(socket) = description.endpoint_as::<Socket>() {
            socket.await_linger(kernel)?;
        }
        Ok(0)
    })
}

pub(crate) fn close_range(kernel: &mut Kernel, first: u32, last: u32, flags: u32) -> Outcome {
    only_flags(flags as i32, (libc::CLOSE_RANGE_CLOEXEC | libc::CLOSE_RANGE_UNSHARE) as i32)?;
    require(first <= last, Errno::INVAL)?;
    if flags & libc::CLOSE_RANGE_UNSHARE != 0 && kernel.process().threads.len() > 1 {
        return Err(unsupported("a thread with descriptors of its own"));
    }
    let only_marks = flags & libc::CLOSE_RANGE_CLOEXEC != 0;
    for fd in table(kernel).numbers().into_iter().filter(|fd| (first..=last).contains(&(*fd as u32))) {
        match table(kernel).get_mut(fd) {
            Some(descriptor) if only_marks => descriptor.closes_on_exec = true,
            _ => drop(close_in(kernel, kernel.pid(), fd)),
        }
    }
    Ok(0)
}

pub(crate) fn dup(kernel: &mut Kernel, fd: i32) -> Outcome {
    let description = any_description(kernel, fd)?;
    install(kernel, description, 0)
}

pub(crate) fn dup2(kernel: &mut Kernel, fd: i32, new_fd: i32) -> Outcome {
    if fd == new_fd { any_description(kernel, fd).map(|_| fd as u64) } else { dup3(kernel, fd, new_fd, 0) }
}

pub(crate) fn dup3(kernel: &mut Kernel, fd: i32, new_fd: i32, flags: i32) -> Outcome {
    only_flags(flags, libc::O_CLOEXEC)?;
    require(fd != new_fd, Errno::INVAL)?;
    require((new_fd as u64) < kernel.descriptor_limit(), Errno::BADF)?;
    let description = any_description(kernel, fd)?;
    Ok(install_at(kernel, new_fd, description, flags))
}
