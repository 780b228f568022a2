//! Checks file permissions, and changes a file's mode and owner.

use super::inode::{Inode, MountAccess};
use super::layers::store;
use super::reports::{report_attributes, stored_mode};
use super::volume::VolumeKind;
use super::watches::notify;
use crate::io::errors::require;
use crate::kernel::Kernel;
use crate::outcome::{Errno, Result};
use crate::users::capability::{CHOWN, DAC_OVERRIDE, FSETID};
use crate::users::{Credentials, Owner};
use libc::{S_ISGID, S_ISUID, S_IXGRP};
use seaworthy_wire::host::Call;

/// The id with which `chown` leaves the user or the group as it is.
const UNCHANGED: u32 = u32::MAX;

impl Inode {
    /// Fails unless the caller has the `access`, which is a combination of `R_OK`, `W_OK` and `X_OK`.
    pub(in crate::io) fn check_access(&self, caller: &Credentials, access: i32) -> Result<()> {
        let mode = self.mode.get();
        let [user, group] = self.owner.get();
        if access & libc::W_OK != 0 && matches!(self.kind(), libc::S_IFREG | libc::S_IFDIR | libc::S_IFLNK) {
            match self.volume.kind {
                VolumeKind::Proc | VolumeKind::Sys | VolumeKind::Cgroup => {
                    require(!self.is_directory() && mode & 0o200 != 0, Errno::ACCESS)?
                }
                _ => self.check_mount()?,
            }
        }
        let permitted = if caller.may(DAC_OVERRIDE) {
            // Even root can execute a file only if someone can.
            let may_execute = self.is_directory() || mode & 0o111 != 0;
            (libc::R_OK | libc::W_OK | if may_execute { libc::X_OK } else { 0 }) as u32
        } else if caller.user.filesystem == user {
            mode >> 6
        } else if caller.is_in_group(group) {
            mode >> 3
        } else {
            mode
        };
        require(access as u32 & !permitted == 0, Errno::ACCESS)
    }

    /// Fails if the file is on a read-only volume or mount.
    pub(in crate::io) fn check_mount(&self) -> Result<()> {
        require(self.volume.is_writable(), Errno::ROFS)?;
        let (_, access) = self.mount();
        require(access == MountAccess::Writable, Errno::ROFS)
    }

    /// Enforces the sticky bit when an entry of this directory is removed or renamed.
    pub(super) fn check_unlink(&self, caller: &Credentials, entry: &Self) -> Result<()> {
        let is_owner = [self, entry].iter().any(|inode| caller.acts_as(inode.owner.get()));
        require(self.mode.get() & libc::S_ISVTX == 0 || is_owner, Errno::PERM)
    }

    /// The user and group that a process gains by executing this file, if it is set-user-ID or set-group-ID.
    pub(in crate::io) fn granted_ids(&self) -> [Option<u32>; 2] {
        let [user, group] = self.owner.get();
        let has = |bits| self.mode.get() & bits == bits;
        [has(S_ISUID).then_some(user), has(S_ISGID | S_IXGRP).then_some(group)]
    }

    /// A directory with the set-group-ID bit gives its group to a new entry.
    pub(super) fn pass_group_to(&self, entry: &Self) {
        if self.mode.get() & S_ISGID != 0 {
            entry.owner.update(|[user, _]| [user, self.owner.get()[1]]);
            entry.mode.update(|mode| if entry.is_directory() { mode | S_ISGID } else { mode });
        }
    }
}

pub(in crate::io) fn set_permissions(kernel: &mut Kernel, inode: &Inode, permissions: u32) -> Result<()> {
    inode.check_mount()?;
    let caller = kernel.credentials();
    let owner = inode.owner.get();
    require(caller.acts_as(owner), Errno::PERM)?;
    let dropped = if caller.is_in_group(owner[1]) || caller.may(FSETID) { 0 } else { S_ISGID };
    change(kernel, inode, Some(permissions & !dropped), owner)
}

/// Changes a file's user and group. An id of -1 leaves that part unchanged.
pub(in crate::io) fn set_owner(kernel: &mut Kernel, inode: &Inode, wanted: Owner) -> Result<()> {
    inode.check_mount()?;
    let caller = kernel.credentials();
    let [old_user, old_group] = inode.owner.get();
    let [wanted_user, wanted_group] = wanted;
    let user = if wanted_user == UNCHANGED { old_user } else { wanted_user };
    let group = if wanted_group == UNCHANGED { old_group } else { wanted_group };
    // Without `CAP_CHOWN`, only the owner may change anything, and only to one of its own groups.
    let keeps_own_file = old_user == caller.user.filesystem && user == old_user;
    let is_allowed_group = group == old_group || caller.is_in_group(group);
    require(
        wanted == [UNCHANGED; 2] || (keeps_own_file && is_allowed_group) || caller.may(CHOWN),
        Errno::PERM,
    )?;
    // A file that isn't a directory loses the bits with which it grants ids.
    let mode = inode.mode.get();
    let granting_bits = if mode & S_IXGRP == 0 { S_ISUID } else { S_ISUID | S_ISGID };
    let loses_bits = mode & granting_bits != 0 && !inode.is_directory();
    change(kernel, inode, loses_bits.then_some(mode & !granting_bits), [user, group])
}

fn change(kernel: &mut Kernel, inode: &Inode, permissions: Option<u32>, owner: Owner) -> Result<()> {
    store(kernel, inode)?;
    kernel.io.linker_names.note_change_of(inode);
    if inode.owner.replace(owner) != owner {
        report_attributes(kernel, inode);
    }
    if let Some(permissions) = permissions {
        inode.mode.set(inode.kind() | permissions & 0o7777);
        if let Some(file) = inode.stored.get() {
            inode.volume.report(kernel, Call::SetMode { file, mode: stored_mode(inode).1 });
        }
    }
    inode.touch_status(kernel);
    notify(kernel, inode, libc::IN_ATTRIB);
    Ok(())
}
