//! The open files that can't seek, other than sockets, and the system calls that create them.

pub(crate) mod devices;
pub(super) mod pipe_end;
pub(crate) mod eventfd;
pub(crate) mod timerfd;
pub(crate) mod signalfd;
pub(crate) mod inotify;
pub(crate) mod epoll;
