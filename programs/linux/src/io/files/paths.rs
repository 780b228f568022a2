//! Resolves a path to a file one name at a time, following symbolic links, and lists directories.

use super::inode::{Body, Inode, Name};
use super::linker_names::LinkerPath;
use super::own_folder::on_real_path;
use super::real_tmp::refuse_leftover;
use super::sdk_files;
use super::volume::VolumeKind;
use crate::io::errors::require;
use crate::kernel::Kernel;
use crate::outcome::{Errno, Result};
use std::collections::BTreeSet;
use std::rc::Rc;

pub(in crate::io) const NAME_MAX: usize = 255;
const LINKS_MAX: u32 = 40;

/// The argument with which [`find`] follows a symbolic link at the end of the path.
pub(in crate::io) const FOLLOWS_LINK: bool = true;

/// The result of a lookup: the path's last name and its directory. The file itself need not exist.
pub(in crate::io) struct Place {
    pub(in crate::io) directory: Rc<Inode>,
    /// The last name, which is `.` for the root.
    pub(in crate::io) name: Name,
    pub(in crate::io) inode: Option<Rc<Inode>>,
    pub(in crate::io) ends_in_slash: bool,
}

/// How a call treats the last name of its path.
#[derive(Clone, Copy)]
pub(in crate::io) struct Lookup {
    pub(in crate::io) follows_link: bool,
    pub(in crate::io) creates: bool,
}

impl Lookup {
    pub(in crate::io) const EXISTING_NAME: Self = Self { follows_link: false, creates: false };
    pub(in crate::io) const NEW_NAME: Self = Self { follows_link: false, creates: true };
    pub(in crate::io) const THROUGH_LINK: Self = Self { follows_link: true, creates: false };
}

impl Place {
    pub(in crate::io) fn existing(&self) -> Result<Rc<Inode>> {
        let inode = self.inode.clone().ok_or(Errno::NOENT)?;
        require(!self.ends_in_slash || inode.is_directory(), Errno::NOTDIR)?;
        Ok(inode)
    }

    pub(in crate::io) fn is_dot(&self) -> bool {
        matches!(self.name.as_slice(), b"." | b"..")
    }
}

/// The file at a path. A relative path begins at `start`.
pub(in crate::io) fn find(
    kernel: &mut Kernel,
    start: Rc<Inode>,
    path: &[u8],
    follows_link: bool,
) -> Result<Rc<Inode>> {
    let lookup = Lookup { follows_link: follows_link || path.ends_with(b"/"), creates: false };
    resolve(kernel, start, path, lookup)?.existing()
}

pub(in crate::io) fn resolve(
    kernel: &mut Kernel,
    start: Rc<Inode>,
    path: &[u8],
    lookup: Lookup,
) -> Result<Place> {
    kernel.io.has_used_changeable_path |= !path.starts_with(b"/");
    let mut links_followed = 0;
    let place = walk(kernel, start, path, lookup, &mut links_followed);
    if kernel.machine.has_writable_root && kernel.is_linking() {
        kernel.note_linker_paths(LinkerPath::new(path, lookup, &place));
    }
    let place = place?;
    if lookup.creates {
        refuse_leftover(kernel, place.inode.as_ref().unwrap_or(&place.directory))?;
    }
    Ok(place)
}

fn walk(
    kernel: &mut Kernel,
    start: Rc<Inode>,
    path: &[u8],
    lookup: Lookup,
    links: &mut u32,
) -> Result<Place> {
    require(!path.is_empty(), Errno::NOENT)?;
    let mut directory = if path.starts_with(b"/") { kernel.io.root() } else { start };
    let mut names = path.split(|byte| *byte == b'/').filter(|name| !name.is_empty());
    let last = names.next_back().unwrap_or(b".");
    for name in names {
        directory = step(kernel, directory, name, Lookup::THROUGH_LINK, links)?.existing()?;
    }
    let mut place = step(kernel, directory, last, lookup, links)?;
    place.ends_in_slash |= path.ends_with(b"/");
    Ok(place)
}

/// Looks up one name in a directory. `links` counts the symbolic links that were followed so far.
fn step(
    kernel: &mut Kernel,
    directory: Rc<Inode>,
    name: &[u8],
    lookup: Lookup,
    links: &mut u32,
) -> Result<Place> {
    let entries = &directory.directory()?.entries;
    let is_in_layer = directory.origin.is_some();
    let is_made_by_host = directory.volume.is_writable() && !is_in_layer;
    let depends_on_process = directory.volume.kind == VolumeKind::Proc && matches!(name, b"fd" | b"cwd");
    kernel.io.has_used_changeable_path |= is_made_by_host || depends_on_process;
    kernel.io.has_used_disk |= directory.volume.kind == VolumeKind::Disk && (!is_in_layer || lookup.creates);
    kernel.io.shared_volumes.is_used_by_call |= directory.volume.is_shared.get();
    directory.check_access(kernel.credentials(), libc::X_OK)?;
    require(name.len() <= NAME_MAX, Errno::NAMETOOLONG)?;
    let mut inode = match name {
        b"." => Some(Rc::clone(&directory)),
        b".." => Some(directory.parent()),
        // Don't ask the directory's source, so that a new file in /tmp doesn't collide with one of the real machine.
        _ if lookup.creates && is_made_by_host => entries.borrow().get(name).cloned(),
        _ => {
            let found = child(kernel, &directory, name);
            on_real_path(kernel, &directory, name, found.as_ref()).or(found)
        }
    };
    if is_in_layer && (kernel.is_linking() || kernel.io.linker_names.is_repeating) {
        kernel.io.linker_names.add(&directory, name);
        kernel.io.has_used_changeable_path |= inode.as_ref().is_some_and(|inode| inode.content().is_ok());
    }
    if lookup.follows_link {
        inode = sdk_files::cover(kernel, &directory, name, inode)?;
        match inode.as_ref().map(|inode| &inode.body) {
            Some(Body::Link(target)) => {
                *links += 1;
                require(*links <= LINKS_MAX, Errno::LOOP)?;
                return walk(kernel, directory, target, lookup, links);
            }
            Some(Body::Shortcut(target)) => inode = Some(Rc::clone(target)),
            _ => {}
        }
    }
    Ok(Place { directory, name: name.to_vec(), inode, ends_in_slash: false })
}

pub(in crate::io) fn child(kernel: &mut Kernel, directory: &Rc<Inode>, name: &[u8]) -> Option<Rc<Inode>> {
    let Body::Directory(body) = &directory.body else { return None };
    let known = body.entries.borrow().get(name).cloned();
    known.or_else(|| body.source.as_ref()?.find(kernel, directory, name))
}

/// The entries of a directory, with `.` and `..`.
pub(in crate::io) fn list(kernel: &mut Kernel, directory: &Rc<Inode>) -> Result<Vec<(Name, Rc<Inode>)>> {
    let body = directory.directory()?;
    let mut names: BTreeSet<Name> = body.entries.borrow().keys().cloned().collect();
    names.extend(body.source.iter().flat_map(|source| source.names(kernel)));
    let mut entries = vec![(b".".to_vec(), Rc::clone(directory)), (b"..".to_vec(), directory.parent())];
    let dots = entries.len();
    for name in names {
        if let Some(inode) = child(kernel, directory, &name) {
            entries.push((name, inode));
        }
    }
    // Shuffle a writable directory, because a program can't rely on the order of entries on ext4 either.
    if directory.volume.is_writable() {
        entries[dots..].sort_by_cached_key(|(name, _)| {
            xxhash_rust::xxh3::xxh3_64_with_seed(name, kernel.boot.listing_seed)
        });
    }
    Ok(entries)
}
