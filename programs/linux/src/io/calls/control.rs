//! Implements `fcntl` and `ioctl`, the system calls that query and configure an open descriptor.

use super::locking::lock_bytes;
use crate::io::description::{Description, Endpoint};
use crate::io::descriptors::{any_description, description, free_number, install_at, table};
use crate::io::endpoints::pipe_end::PipeEnd;
use crate::io::errors::require;
use crate::io::files::inode::{Body, Device};
use crate::io::sockets::interfaces;
use crate::io::sockets::socket::Socket;
use crate::io::wait_queue::WRITABLE;
use crate::io::withheld::await_next_part;
use crate::kernel::Kernel;
use crate::outcome::{Errno, Outcome, unsupported};

const CHANGEABLE_FLAGS: i32 =
    libc::O_APPEND | libc::O_NONBLOCK | libc::O_DIRECT | libc::O_NOATIME | libc::O_ASYNC;
pub(in crate::io) const PIPE_SIZE_MAX: usize = 1 << 20;

const PIPE_SIZE_MIN: usize = 4096;

const F_OWNER_PID: i32 = 1;
const F_SETSIG: i32 = 10;
const F_GETOWN_EX: i32 = 16;
const F_GET_RW_HINT: i32 = 1035;
const F_SET_FILE_RW_HINT: i32 = 1038;

pub(crate) fn fcntl(kernel: &mut Kernel, fd: i32, command: i32, argument: u64) -> Outcome {
    match command {
        libc::F_GETLK
        | libc::F_SETLK
        | libc::F_SETLKW
        | libc::F_OFD_GETLK
        | libc::F_OFD_SETLK
        | libc::F_OFD_SETLKW => lock_bytes(kernel, fd, command, argument),
        libc::F_DUPFD | libc::F_DUPFD_CLOEXEC => {
            let description = any_description(kernel, fd)?;
            require(u64::from(argument as u32) < kernel.descriptor_limit(), Errno::INVAL)?;
            let new_fd = free_number(kernel, argument as i32)?;
            let flags = if command == libc::F_DUPFD { 0 } else { libc::O_CLOEXEC };
            Ok(install_at(kernel, new_fd, description, flags))
        }
        libc::F_GETFD => Ok(table(kernel).get(fd).ok_or(Errno::BADF)?.closes_on_exec.into()),
        libc::F_SETFD => set_closes_on_exec(kernel, fd, argument as i32 & libc::FD_CLOEXEC != 0),
        libc::F_GETFL => Ok(any_description(kernel, fd)?.flags.get() as u64),
        _ => {
            let description = description(kernel, fd)?;
            control_description(kernel, &description, command, argument)
        }
    }
}

fn control_description(
    kernel: &mut Kernel,
    description: &Description,
    command: i32,
    argument: u64,
) -> Outcome {
    match command {
        libc::F_SETFL => set_flags(description, CHANGEABLE_FLAGS, argument as i32),
        libc::F_SETOWN if (argument as i32) < 0 => Err(unsupported("SIGIO for a group of processes")),
        libc::F_SETOWN => {
            kernel.find_process(argument as i32)?;
            description.signal_receiver.set(argument as i32);
            update_signal_receiver(description)
        }
        libc::F_GETOWN => Ok(description.signal_receiver.get() as u64),
        F_GETOWN_EX => {
            kernel.memory.write(argument, &[F_OWNER_PID, description.signal_receiver.get()]).map(|()| 0)
        }
        libc::F_GETPIPE_SZ | libc::F_SETPIPE_SZ => {
            let pipe = &description.endpoint_as::<PipeEnd>().ok_or(Errno::BADF)?.pipe;
            if command == libc::F_SETPIPE_SZ {
                let size = (argument as u32 as usize).max(PIPE_SIZE_MIN).next_power_of_two();
                require(size <= PIPE_SIZE_MAX, Errno::PERM)?;
                require(pipe.len() <= size, Errno::BUSY)?;
                // The pipes of the driver stay unlimited.
                pipe.capacity.update(|capacity| if capacity <= PIPE_SIZE_MAX { size } else { capacity });
                pipe.queue.wake(kernel, WRITABLE);
            }
            Ok(pipe.capacity.get().min(PIPE_SIZE_MAX) as u64)
        }
        libc::F_ADD_SEALS | libc::F_GET_SEALS => Err(kernel.lacks("seals of files", Errno::INVAL)),
        F_GET_RW_HINT..=F_SET_FILE_RW_HINT => {
            Err(kernel.lacks("hints about the lifetime of data", Errno::INVAL))
        }
        F_SETSIG..F_GETOWN_EX | libc::F_SETLEASE..=libc::F_NOTIFY => {
            Err(unsupported(format!("the command {command}")))
        }
        _ => Err(Errno::INVAL.into()),
    }
}

fn set_closes_on_exec(kernel: &mut Kernel, fd: i32, closes: bool) -> Outcome {
    table(kernel).get_mut(fd).ok_or(Errno::BADF)?.closes_on_exec = closes;
    Ok(0)
}

/// Sets the status flags in `mask` to their values in `flags`, and updates the receiver of `SIGIO`.
fn set_flags(description: &Description, mask: i32, flags: i32) -> Outcome {
    description.flags.update(|old| old & !mask | flags & mask);
    update_signal_receiver(description)
}

/// Tells a socket which process gets `SIGIO`. That requires both `F_SETOWN` and `O_ASYNC`.
fn update_signal_receiver(description: &Description) -> Outcome {
    let pid = description.signal_receiver.get();
    let receiver = (pid != 0 && description.has_flag(libc::O_ASYNC)).then_some(pid);
    match description.endpoint_as::<Socket>().as_ref().and_then(|socket| socket.queue()) {
        Some(queue) => queue.signaled.set(receiver),
        None if receiver.is_some() && description.endpoint.is_some() => {
            return Err(unsupported("SIGIO, except for a socket"));
        }
        None => {}
    }
    Ok(0)
}

pub(crate) fn ioctl(kernel: &mut Kernel, fd: i32, command: u32, argument: u64) -> Outcome {
    // The type of a command is signed in musl, and wider in glibc.
    const ENTROPY_COUNT: libc::Ioctl = 0x8004_5200_u32 as _;
    const IS_AT_URGENT_MARK: libc::Ioctl = 0x8905;
    const UNSENT_BYTES: libc::Ioctl = libc::SIOCOUTQNSD as _;
    const FIRST_SOCKET_COMMAND: libc::Ioctl = 0x8900;
    const LAST_SOCKET_COMMAND: libc::Ioctl = 0x89ff;
    const ENTROPY_BITS: i32 = 256;
    let description = description(kernel, fd)?;
    let socket = description.endpoint_as::<Socket>();
    let number = u64::from(command);
    let command = command as libc::Ioctl;
    let answer = match (command, &socket) {
        (libc::FIOCLEX | libc::FIONCLEX, _) => {
            return set_closes_on_exec(kernel, fd, command == libc::FIOCLEX);
        }
        (libc::FIONBIO | libc::FIOASYNC, _) => {
            let flag = if command == libc::FIONBIO { libc::O_NONBLOCK } else { libc::O_ASYNC };
            let is_on = kernel.memory.read::<i32>(argument)? != 0;
            return set_flags(&description, flag, if is_on { flag } else { 0 });
        }
        (libc::FIONREAD, _) => match &description.endpoint {
            Some(endpoint) if endpoint.has_withheld(kernel) => return Err(await_next_part()),
            Some(endpoint) => endpoint.unread_bytes()? as i32,
            None if description.inode.is_directory() => return Err(Errno::NOTTY.into()),
            None => description.inode.size().wrapping_sub(description.offset.get()) as i32,
        },
        (libc::TIOCOUTQ, Some(socket)) => socket.outgoing_bytes(kernel) as i32,
        (UNSENT_BYTES, Some(socket)) => socket.unsent_bytes() as i32,
        (IS_AT_URGENT_MARK, Some(_)) => 0,
        (FIRST_SOCKET_COMMAND..=LAST_SOCKET_COMMAND, Some(_)) => {
            return interfaces::control(kernel, number, argument)
                .unwrap_or_else(|| Err(unsupported(format!("the command {command:#x}"))));
        }
        (ENTROPY_COUNT, _) if matches!(description.inode.body, Body::Device(Device::Random)) => ENTROPY_BITS,
        // ext4 shares no blocks between files.
        (libc::FICLONE | libc::FICLONERANGE, _) => return Err(Errno::OPNOTSUPP.into()),
        // The second byte of a command is its family, and `f` stands for file systems.
        _ if (command >> 8) as u8 == b'f' && description.endpoint.is_none() => {
            return Err(kernel.lacks("the flags and extents of ext4", Errno::NOTTY));
        }
        // The remaining commands are for terminals and devices, which a host doesn't have.
        _ => return Err(Errno::NOTTY.into()),
    };
    kernel.memory.write(argument, &answer)?;
    Ok(0)
}
