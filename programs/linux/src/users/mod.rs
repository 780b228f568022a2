//! Simulates users, groups and capabilities, as described in credentials(7) and capabilities(7). None of them affects
//! the real machine.

pub(crate) mod accounts;
pub(crate) mod id_calls;
pub(crate) mod capability_calls;

use crate::kernel::Kernel;
use crate::machine::USER;
use crate::outcome::{Errno, Outcome, Result};
use crate::process::Pid;
use std::rc::Rc;

const ROOT: u32 = 0;

/// A user and a group.
pub(crate) type Owner = [u32; 2];

/// The capabilities that have an effect, each as its bit in a set.
pub(crate) mod capability {
    pub(crate) const CHOWN: u64 = 1;
    pub(crate) const DAC_OVERRIDE: u64 = 1 << 1;
    pub(crate) const FOWNER: u64 = 1 << 3;
    pub(crate) const FSETID: u64 = 1 << 4;
    pub(crate) const KILL: u64 = 1 << 5;
    pub(crate) const SETGID: u64 = 1 << 6;
    pub(crate) const SETUID: u64 = 1 << 7;
    pub(crate) const SETPCAP: u64 = 1 << 8;
    pub(crate) const SYS_CHROOT: u64 = 1 << 18;
    /// The capabilities that follow the file system user id.
    pub(super) const OF_FILES: u64 = 0x1_0800_021f;
    /// The capabilities that Docker grants a container.
    pub(super) const CONTAINER_DEFAULTS: u64 = 0xa804_25fb;
}

// The secure bits. Each is locked by the next higher bit.
const NO_ROOT: u64 = 1;
const NO_SETUID_FIXUP: u64 = 1 << 2;
const KEEP_CAPABILITIES: u64 = 1 << 4;
const NO_AMBIENT_RAISE: u64 = 1 << 6;

pub(crate) struct Users {
    /// The driver's credentials, which every command starts with.
    pub(crate) first: Rc<Credentials>,
    /// Replaces `first` while the driver starts a command that has its own user.
    pub(crate) command_override: Option<Rc<Credentials>>,
    /// The home directory of the user of `first`, if the root has its own accounts.
    pub(crate) home: Option<String>,
    /// Whether the kernel acts for the current thread, and not for the driver.
    pub(crate) is_in_call: bool,
}

/// A thread's ids and capability sets.
#[derive(Clone, Debug, Default)]
pub(crate) struct Credentials {
    pub(crate) user: Ids,
    pub(crate) group: Ids,
    /// The supplementary groups, sorted.
    pub(crate) groups: Vec<u32>,
    pub(crate) effective: u64,
    pub(crate) permitted: u64,
    pub(crate) inheritable: u64,
    pub(crate) ambient: u64,
    pub(crate) bounding: u64,
    secure_bits: u64,
    gains_no_privileges: bool,
}

/// The set of user ids, or of group ids, that a thread has.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Ids {
    pub(crate) real: u32,
    pub(crate) effective: u32,
    pub(crate) saved: u32,
    pub(crate) filesystem: u32,
}

impl Default for Users {
    fn default() -> Self {
        let first = Credentials { bounding: 0, ..Credentials::new([USER; 2], Vec::new()) };
        Self { first: Rc::new(first), command_override: None, home: None, is_in_call: false }
    }
}

impl Ids {
    fn all(id: u32) -> Self {
        Self { real: id, effective: id, saved: id, filesystem: id }
    }

    pub(crate) fn has(&self, id: u32) -> bool {
        [self.real, self.effective, self.saved].contains(&id)
    }
}

impl Credentials {
    pub(crate) fn new([user, group]: Owner, groups: Vec<u32>) -> Self {
        let user = Ids::all(user);
        let group = Ids::all(group);
        let bounding = capability::CONTAINER_DEFAULTS;
        Self { user, group, groups, bounding, ..Self::default() }.after_exec([None; 2])
    }

    /// The owner of the files that these credentials create.
    pub(crate) fn owner(&self) -> Owner {
        [self.user.filesystem, self.group.filesystem]
    }

    pub(crate) fn may(&self, capability: u64) -> bool {
        self.effective & capability != 0
    }

    pub(crate) fn is_in_group(&self, group: u32) -> bool {
        self.group.filesystem == group || self.groups.contains(&group)
    }

    /// Whether these credentials have the rights of a file's owner.
    pub(crate) fn acts_as(&self, [user, _]: Owner) -> bool {
        self.user.filesystem == user || self.may(capability::FOWNER)
    }

    pub(crate) fn may_signal(&self, Self { user: other, .. }: &Self) -> bool {
        self.may(capability::KILL)
            || [self.user.real, self.user.effective].iter().any(|id| [other.real, other.saved].contains(id))
    }

    /// The credentials that `access` uses to check a path.
    pub(crate) fn of_real_user(&self) -> Self {
        let mut real = self.clone();
        real.user.filesystem = self.user.real;
        real.group.filesystem = self.group.real;
        if self.secure_bits & NO_SETUID_FIXUP == 0 {
            real.effective = if self.user.real == ROOT { self.permitted } else { 0 };
        }
        real
    }

    /// The real user, effective user, real group and effective group, in that order.
    pub(crate) fn shown_ids(&self) -> [u32; 4] {
        [self.user.real, self.user.effective, self.group.real, self.group.effective]
    }

    /// Whether the effective ids differ from the real ones, as in a set-user-ID program.
    pub(crate) fn is_set_id(&self) -> bool {
        self.user.real != self.user.effective || self.group.real != self.group.effective
    }

    /// The credentials after `execve`. `given` has the user and group that a set-user-ID or set-group-ID program
    /// grants.
    pub(crate) fn after_exec(&self, given: [Option<u32>; 2]) -> Self {
        let mut new = self.clone();
        for (ids, given) in [&mut new.user, &mut new.group].into_iter().zip(given) {
            let effective = match given {
                Some(id) if !self.gains_no_privileges => id,
                _ => ids.effective,
            };
            *ids = Ids { real: ids.real, ..Ids::all(effective) };
        }
        if new.is_set_id() {
            new.ambient = 0;
        }
        let is_root = self.secure_bits & NO_ROOT == 0 && new.user.has(ROOT);
        new.permitted = if is_root { new.inheritable | new.bounding } else { new.ambient };
        if self.gains_no_privileges {
            new.permitted &= self.permitted;
        }
        new.effective = if new.user.effective == ROOT { new.permitted } else { new.ambient };
        new.secure_bits &= !KEEP_CAPABILITIES;
        new
    }
}

impl Kernel {
    /// The credentials that the kernel is currently acting for.
    pub(crate) fn credentials(&self) -> &Credentials {
        if self.users.is_in_call
            && let Some(caller) = self.threads.get(&self.tid())
        {
            return &caller.credentials;
        }
        self.users.command_override.as_ref().unwrap_or(&self.users.first)
    }

    /// A process's credentials, or the caller's if that process is gone.
    pub(crate) fn credentials_of(&self, pid: Pid) -> &Credentials {
        self.processes.get(&pid).map_or(self.credentials(), |process| &process.credentials)
    }

    pub(crate) fn set_credentials(&mut self, credentials: Credentials) {
        let credentials = Rc::new(credentials);
        if self.tid() == self.pid() {
            self.process_mut().credentials = Rc::clone(&credentials);
        }
        self.thread_mut().credentials = credentials;
    }

    /// Applies `change` to the current thread's credentials, which stay unchanged if it fails.
    fn change_credentials(&mut self, change: impl FnOnce(&mut Credentials) -> Outcome) -> Outcome {
        let mut credentials = self.credentials().clone();
        let result = change(&mut credentials)?;
        self.set_credentials(credentials);
        Ok(result)
    }
}

fn permit(is_permitted: bool) -> Result<()> {
    if is_permitted { Ok(()) } else { Err(Errno::PERM.into()) }
}
