//! Implements the system calls that get and set a thread's user ids, group ids and supplementary groups.

use super::capability::{OF_FILES, SETGID, SETUID};
use super::{Ids, KEEP_CAPABILITIES, NO_SETUID_FIXUP, ROOT, permit};
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Result};

/// The id -1, which leaves an id as it is.
const UNCHANGED: u32 = u32::MAX;
const GROUPS_MAX: u32 = 65_536;
const ALL_CAPABILITIES: u64 = u64::MAX;

pub(crate) fn getuid(kernel: &mut Kernel) -> Outcome {
    Ok(kernel.credentials().user.real.into())
}

pub(crate) fn geteuid(kernel: &mut Kernel) -> Outcome {
    Ok(kernel.credentials().user.effective.into())
}

pub(crate) fn getresuid(kernel: &mut Kernel, real: Address, effective: Address, saved: Address) -> Outcome {
    write_ids(kernel, kernel.credentials().user, [real, effective, saved])
}

pub(crate) fn setuid(kernel: &mut Kernel, id: u32) -> Outcome {
    change_user(kernel, |ids, is_privileged| ids.after_setid(id, is_privileged))
}

pub(crate) fn setreuid(kernel: &mut Kernel, real: u32, effective: u32) -> Outcome {
    change_user(kernel, |ids, is_privileged| ids.after_setreid(real, effective, is_privileged))
}

pub(crate) fn setresuid(kernel: &mut Kernel, real: u32, effective: u32, saved: u32) -> Outcome {
    change_user(kernel, |ids, is_privileged| ids.after_setresid([real, effective, saved], is_privileged))
}

pub(crate) fn setfsuid(kernel: &mut Kernel, id: u32) -> Outcome {
    let before = kernel.credentials().user.filesystem;
    change_user(kernel, |ids, is_privileged| Ok(ids.with_filesystem_id(id, is_privileged)))
        .map(|_| before.into())
}

pub(crate) fn getgid(kernel: &mut Kernel) -> Outcome {
    Ok(kernel.credentials().group.real.into())
}

pub(crate) fn getegid(kernel: &mut Kernel) -> Outcome {
    Ok(kernel.credentials().group.effective.into())
}

pub(crate) fn getresgid(kernel: &mut Kernel, real: Address, effective: Address, saved: Address) -> Outcome {
    write_ids(kernel, kernel.credentials().group, [real, effective, saved])
}

pub(crate) fn setgid(kernel: &mut Kernel, id: u32) -> Outcome {
    change_group(kernel, |ids, is_privileged| ids.after_setid(id, is_privileged))
}

pub(crate) fn setregid(kernel: &mut Kernel, real: u32, effective: u32) -> Outcome {
    change_group(kernel, |ids, is_privileged| ids.after_setreid(real, effective, is_privileged))
}

pub(crate) fn setresgid(kernel: &mut Kernel, real: u32, effective: u32, saved: u32) -> Outcome {
    change_group(kernel, |ids, is_privileged| ids.after_setresid([real, effective, saved], is_privileged))
}

pub(crate) fn setfsgid(kernel: &mut Kernel, id: u32) -> Outcome {
    let before = kernel.credentials().group.filesystem;
    change_group(kernel, |ids, is_privileged| Ok(ids.with_filesystem_id(id, is_privileged)))
        .map(|_| before.into())
}

pub(crate) fn getgroups(kernel: &mut Kernel, room: i32, address: Address) -> Outcome {
    let groups = kernel.credentials().groups.clone();
    let asks_only_for_count = room == 0;
    if !asks_only_for_count && room < groups.len() as i32 {
        return Err(Errno::INVAL.into());
    } else if !asks_only_for_count && !groups.is_empty() {
        kernel.memory.write_bytes(address, bytemuck::cast_slice(&groups))?;
    }
    Ok(groups.len() as u64)
}

pub(crate) fn setgroups(kernel: &mut Kernel, count: u32, address: Address) -> Outcome {
    permit(kernel.credentials().may(SETGID))?;
    if GROUPS_MAX < count {
        return Err(Errno::INVAL.into());
    }
    let groups =
        (0..u64::from(count)).map(|index| kernel.memory.read::<u32>(address.wrapping_add(4 * index)));
    let mut groups = groups.collect::<Result<Vec<_>>>()?;
    groups.sort_unstable();
    kernel.change_credentials(|own| {
        own.groups = groups;
        Ok(0)
    })
}

fn write_ids(kernel: &mut Kernel, ids: Ids, addresses: [Address; 3]) -> Outcome {
    for (address, id) in addresses.into_iter().zip([ids.real, ids.effective, ids.saved]) {
        kernel.memory.write(address, &id)?;
    }
    Ok(0)
}

fn change_group(kernel: &mut Kernel, change: impl FnOnce(Ids, bool) -> Result<Ids>) -> Outcome {
    kernel.change_credentials(|own| {
        own.group = change(own.group, own.may(SETGID))?;
        Ok(0)
    })
}

/// Changes the user ids, and drops or restores capabilities when they change from or to root.
fn change_user(kernel: &mut Kernel, change: impl FnOnce(Ids, bool) -> Result<Ids>) -> Outcome {
    kernel.change_credentials(|own| {
        let old = own.user;
        let new = change(old, own.may(SETUID))?;
        own.user = new;
        if own.secure_bits & NO_SETUID_FIXUP != 0 {
            return Ok(0);
        }
        if old.has(ROOT) && !new.has(ROOT) {
            own.ambient = 0;
            if own.secure_bits & KEEP_CAPABILITIES == 0 {
                own.permitted = 0;
                own.effective = 0;
            }
        }
        let mut follow_id = |old_id: u32, new_id: u32, capabilities: u64| {
            if old_id == ROOT && new_id != ROOT {
                own.effective &= !capabilities;
            } else if old_id != ROOT && new_id == ROOT {
                own.effective |= own.permitted & capabilities;
            }
        };
        follow_id(old.effective, new.effective, ALL_CAPABILITIES);
        follow_id(old.filesystem, new.filesystem, OF_FILES);
        Ok(0)
    })
}

impl Ids {
    /// Applies `setuid` or `setgid`.
    fn after_setid(self, id: u32, is_privileged: bool) -> Result<Self> {
        if id == UNCHANGED {
            return Err(Errno::INVAL.into());
        }
        permit(is_privileged || [self.real, self.saved].contains(&id))?;
        Ok(if is_privileged { Self::all(id) } else { Self { effective: id, filesystem: id, ..self } })
    }

    /// Applies `setreuid` or `setregid`.
    fn after_setreid(self, real: u32, effective: u32, is_privileged: bool) -> Result<Self> {
        permit(is_privileged || [UNCHANGED, self.real, self.effective].contains(&real))?;
        let new = self.after_setresid([real, effective, UNCHANGED], is_privileged)?;
        let keeps_saved = real == UNCHANGED && [UNCHANGED, self.real].contains(&effective);
        Ok(if keeps_saved { new } else { Self { saved: new.effective, ..new } })
    }

    /// Applies `setresuid` or `setresgid`.
    fn after_setresid(self, ids: [u32; 3], is_privileged: bool) -> Result<Self> {
        permit(is_privileged || ids.iter().all(|id| *id == UNCHANGED || self.has(*id)))?;
        let [real, effective, saved] = ids;
        let new_or_old = |new, old| if new == UNCHANGED { old } else { new };
        let effective = new_or_old(effective, self.effective);
        Ok(Self {
            real: new_or_old(real, self.real),
            effective,
            saved: new_or_old(saved, self.saved),
            filesystem: effective,
        })
    }

    /// Changes the id used for files, if that is allowed. A refusal isn't reported.
    fn with_filesystem_id(self, id: u32, is_privileged: bool) -> Self {
        if id != UNCHANGED && (is_privileged || self.has(id)) {
            Self { filesystem: id, ..self }
        } else {
            self
        }
    }
}
