//! Sets up the layers, user and mounts of a host whose whole root is writable, like a container's.
//!
//! Programs don't see the top directory of such a host's disk. It contains `root` for changes to the root, `mount.N`
//! for changes to each mounted real file or folder, and `volume.NAME` for each private volume. A shared volume has a
//! top directory of its own.

use super::files::changes::{add_preexisting, new_inode};
use super::files::inode::{Body, Directory, Inode, MountAccess};
use super::files::layers::{self, LayerFile, ROOT_LAYER};
use super::files::paths::{FOLLOWS_LINK, Lookup, Place, child, find, list, resolve};
use super::files::permissions::{set_owner, set_permissions};
use super::files::shared_volumes;
use super::files::volume::Volume;
use super::pseudo_files::{ETC_DEVICE, FIRST_TMPFS_DEVICE, etc};
use crate::kernel::Kernel;
use crate::machine::USER;
use crate::outcome::{Errno, Result, Stop, unsupported};
use crate::simulator::output::Ending;
use crate::users::{Credentials, Owner, accounts};
use seaworthy_wire::commands::containers::{Container, InlineFile, Mount, volume_directory};
use seaworthy_wire::host::machine::MachineChange;
use seaworthy_wire::host::{Call, HostStart};
use seaworthy_wire::inputs::Entry;
use std::path::{Path, PathBuf};
use std::rc::Rc;

/// The generated files in `/etc` that replace the originals even if the host has its own root.
const NETWORK_FILES: [&[u8]; 4] = [b"hosts", b"hostname", b"resolv.conf", b"mtab"];

/// The user and the group `root`.
const SUPERUSER: Owner = [0; 2];

/// Finds the layers of the root and of each mount. Call it before the disk is loaded.
pub(super) fn find_layers(kernel: &mut Kernel, container: &Container, host: &HostStart) -> Result<()> {
    // This lookup is needed for an image too, so that a saved failure records the image's archive.
    let mut root = real_layer(kernel, kernel.machine.root.clone())?;
    if let Some(image) = &container.unpacked {
        kernel.io.layers.image.clone_from(&image.folder);
        root = LayerFile::OfImage(image.top.clone());
    }
    kernel.io.layers.tops.insert(ROOT_LAYER.into(), root);
    for (number, mount) in numbered_mounts(container) {
        if let Some(source) = &mount.source {
            let layer = real_layer(kernel, source.clone())?;
            kernel.io.layers.tops.insert(layer_name(number, mount), layer);
        }
    }
    if let Some(machine) = &host.machine {
        kernel.io.layers.add_stored(&machine.origins);
    }
    Ok(())
}

fn numbered_mounts(container: &Container) -> impl Iterator<Item = (u64, &Mount)> {
    (1..).zip(container.mounts.iter().flatten())
}

fn layer_name(number: u64, mount: &Mount) -> String {
    mount.volume.as_deref().map_or_else(|| format!("mount.{number}"), volume_directory)
}

/// The real file or folder at `path`, after following symbolic links.
fn real_layer(kernel: &mut Kernel, mut path: PathBuf) -> Result<LayerFile> {
    const LINKS_MAX: usize = 40;
    for _ in 0..LINKS_MAX {
        match kernel.io.real_files.entry(&path)? {
            Entry::Link(target) => path.set_file_name(target),
            Entry::Missing => break,
            entry => return Ok(LayerFile::Real(path, entry)),
        }
    }
    Err(unsupported(format!("the input {} is gone", kernel.io.real_files.absolute(&path).display())))
}

pub(super) fn root(kernel: &mut Kernel, disk: &Rc<Inode>) -> Result<Rc<Inode>> {
    let root = top_of_layer(kernel, disk, ROOT_LAYER)?;
    // Forget its parent, so that `..` doesn't lead to the top directory of the disk.
    root.place.take();
    note_mount(kernel, &root, MountAccess::Writable);
    Ok(root)
}

fn top_of_layer(kernel: &mut Kernel, disk: &Rc<Inode>, name: &str) -> Result<Rc<Inode>> {
    let top = child(kernel, disk, name.as_bytes()).unwrap_or_else(|| {
        kernel.io.layers.tops[name].clone().attach(kernel, disk, name.as_bytes(), name.into())
    });
    layers::store(kernel, &top).map(|()| top)
}

/// Sets up the user, `/etc` and the mounts. Call it once paths can be resolved. The host ends if the system file's
/// settings don't fit the root.
pub(super) fn set_up(kernel: &mut Kernel, container: &Container, host: &HostStart) -> Result<()> {
    // The setup runs as root until the user is known, and then as that user with root's capabilities.
    kernel.users.first = Rc::new(Credentials::new(SUPERUSER, Vec::new()));
    let privileges = kernel.users.first.effective;
    let result = cover_etc(kernel);
    end_host_on_error(kernel, "/etc cannot be set up", result)?;
    let key = container.user.clone().unwrap_or_else(|| format!("{USER}:{USER}"));
    let (user, home) = account_of(kernel, &key)?;
    let mut privileged = user.clone();
    privileged.effective = privileges;
    kernel.users.first = Rc::new(privileged);
    // Without an image, the user owns the new directories, because only an image can arrange that beforehand.
    let owner = if container.unpacked.is_some() { SUPERUSER } else { user.owner() };
    add_mounts(kernel, container, host, owner)?;
    let mut directories = Vec::new();
    if container.unpacked.is_none() {
        directories.extend([("/data", 0o755), ("/tmp", 0o1777)]);
    }
    if let Some(path) = container.working_dir.as_deref() {
        directories.push((path, 0o755));
    }
    for (path, mode) in directories {
        let result = make_directories(kernel, path.as_ref(), mode, owner);
        end_host_on_error(kernel, &format!("the directory {path} cannot be made"), result)?;
    }
    for path in container.uncovered_volumes() {
        let result = make_directories(kernel, &path, 0o755, owner);
        end_host_on_error(kernel, &format!("the image's volume {} cannot be made", path.display()), result)?;
    }
    kernel.users.first = Rc::new(user);
    kernel.users.home = container.user.is_some().then_some(home);
    Ok(())
}

/// The credentials and home directory for a value of the `user` key. An unknown user ends the host.
pub(crate) fn account_of(kernel: &mut Kernel, key: &str) -> Result<(Credentials, String)> {
    let users = text_at(kernel, "/etc/passwd")?;
    let groups = text_at(kernel, "/etc/group")?;
    accounts::look_up(key, &users, &groups).map_err(|text| end_host(kernel, text))
}

/// Ends the host with the message `what` if `result` is an error number.
fn end_host_on_error<T>(kernel: &mut Kernel, what: &str, result: Result<T>) -> Result<T> {
    match result {
        Err(Stop::Error(error)) => Err(end_host(kernel, format!("{what}: {error}"))),
        other => other,
    }
}

fn end_host(kernel: &mut Kernel, text: String) -> Stop {
    kernel.output.end(Ending::Error(text));
    Errno::INVAL.into()
}

/// Mounts the host's generated files over the root's `/etc`.
fn cover_etc(kernel: &mut Kernel) -> Result<()> {
    let top = Inode::top_of(&Volume::scratch(ETC_DEVICE));
    etc::add_files(kernel, &top);
    make_directories(kernel, "/etc".as_ref(), 0o755, SUPERUSER)?;
    let generated = find(kernel, top, b"etc", FOLLOWS_LINK)?;
    let etc_of_root = find(kernel, kernel.io.root(), b"/etc", FOLLOWS_LINK)?;
    for (name, file) in generated.directory()?.entries.take() {
        if kernel.machine.root == Path::new("/") || NETWORK_FILES.contains(&name.as_slice()) {
            etc_of_root.attach(&name, &file);
            note_mount(kernel, &file, MountAccess::Writable);
        }
    }
    Ok(())
}

/// Reads a text file. A missing file counts as empty.
fn text_at(kernel: &mut Kernel, path: &str) -> Result<String> {
    const SIZE_MAX: usize = 16 << 20;
    let Ok(inode) = find(kernel, kernel.io.root(), path.as_bytes(), FOLLOWS_LINK) else {
        return Ok(String::new());
    };
    let bytes = match (inode.input(), inode.content()) {
        (Some(input), _) => input.read(kernel, 0, SIZE_MAX)?,
        (_, Ok(content)) => content.borrow().read(0, SIZE_MAX)?,
        _ => Vec::new(),
    };
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

fn add_mounts(kernel: &mut Kernel, container: &Container, host: &HostStart, owner: Owner) -> Result<()> {
    let is_new_disk = host.machine.as_ref().is_none_or(|machine| machine.origins.is_empty());
    let mut tops = Vec::new();
    // Prepare all mounts before attaching any, so that a new volume is filled from the root and not from another mount.
    for (number, mount) in numbered_mounts(container) {
        let shared = host.machine.as_ref().and_then(|machine| machine.volumes.get(mount.volume.as_ref()?));
        let disk = match shared {
            Some(start) => shared_volumes::load(kernel, start, host.disk_size)?,
            None => Rc::clone(&kernel.io.fixed().data),
        };
        let top = if mount.source.is_some() {
            top_of_layer(kernel, &disk, &layer_name(number, mount))?
        } else if let Some(name) = &mount.volume {
            let name = volume_directory(name).into_bytes();
            let top = match child(kernel, &disk, &name) {
                Some(top) => top,
                None => make_directory(kernel, &disk, &name, 0o755, owner)?,
            };
            // A new volume starts with a copy of the directory that it covers.
            let covered = find(kernel, kernel.io.root(), mount.target.as_bytes(), FOLLOWS_LINK).ok();
            let is_blank = is_new_disk && top.directory()?.entries.borrow().is_empty();
            if let Some(covered) = covered
                && is_blank
                && covered.is_directory()
                && container.root.is_some()
            {
                let owner = container.unpacked.is_none().then_some(owner);
                disk.volume.as_preexisting(|| fill_volume(kernel, covered, Rc::clone(&top), owner))?;
            }
            top
        } else if mount.tmpfs {
            let top = Inode::top_of(&kernel.io.files_in_memory.new_volume(FIRST_TMPFS_DEVICE + number));
            top.mode.update(|mode| mode | 0o1777);
            top.owner.set(owner);
            top
        } else {
            let file = mount.file.as_ref().expect("the rules demand one of the four keys");
            inline_file(kernel, &Volume::scratch(FIRST_TMPFS_DEVICE + number), file)?
        };
        tops.push((mount, top));
    }
    // Attach outer mounts first, so that they don't hide the ones inside them.
    tops.sort_by_key(|(mount, _)| Path::new(&mount.target).components().count());
    for (mount, top) in tops {
        let result = add_mount(kernel, mount, &top, owner);
        end_host_on_error(kernel, &format!("the mount at {} does not fit the root", mount.target), result)?;
        kernel.io.mounts.push(top);
    }
    Ok(())
}

fn inline_file(kernel: &mut Kernel, volume: &Rc<Volume>, file: &InlineFile) -> Result<Rc<Inode>> {
    let inode =
        new_inode(kernel, volume, libc::S_IFREG | file.mode.unwrap_or(0o444), Body::empty_file(volume));
    inode.owner.set([file.uid, file.gid].map(Option::unwrap_or_default));
    inode.content()?.borrow_mut().write(0, file.text.as_bytes())?;
    Ok(inode)
}

fn add_mount(kernel: &mut Kernel, mount: &Mount, top: &Rc<Inode>, owner: Owner) -> Result<()> {
    let target = Path::new(&mount.target);
    make_directories(kernel, target.parent().unwrap_or(target), 0o755, owner)?;
    let place = place_of(kernel, target)?;
    if place.is_dot() {
        return Err(Errno::INVAL.into());
    }
    if let Some(covered) = &place.inode
        && covered.is_directory() != top.is_directory()
    {
        let error = if covered.is_directory() { Errno::ISDIR } else { Errno::NOTDIR };
        return Err(error.into());
    }
    place.directory.attach(&place.name, top);
    note_mount(kernel, top, if mount.read_only { MountAccess::ReadOnly } else { MountAccess::Writable });
    Ok(())
}

fn note_mount(kernel: &mut Kernel, top: &Inode, access: MountAccess) {
    top.mounted.set(Some(access));
    top.names.set(1);
    if let Some(file) = top.stored.get() {
        let path = String::from_utf8_lossy(&top.path()).into_owned();
        top.volume.report(kernel, Call::Machine { change: MachineChange::Mounted { file, path } });
    }
}

/// Copies the covered directory into a new volume. If `owner` is given, it owns every copy.
fn fill_volume(kernel: &mut Kernel, covered: Rc<Inode>, top: Rc<Inode>, owner: Option<Owner>) -> Result<()> {
    set_owner(kernel, &top, owner.unwrap_or(covered.owner.get()))?;
    set_permissions(kernel, &top, covered.mode.get())?;
    let mut pending = vec![(covered, top)];
    while let Some((from, to)) = pending.pop() {
        // Skip `.` and `..`, and the files that don't come from a layer.
        for (name, original) in list(kernel, &from)?.into_iter().skip(2) {
            if original.origin.is_none() {
                continue;
            }
            let body = match &original.body {
                Body::Input(input) => Body::File(layers::copy_of(kernel, &original, input)?),
                Body::Link(target) => Body::Link(target.clone()),
                Body::Pipe(pipe) => Body::Pipe(Rc::clone(pipe)),
                Body::Directory(_) => Body::Directory(Directory::default()),
                _ => unreachable!("a layer has nothing else before its first program"),
            };
            let copy = new_inode(kernel, &to.volume, original.mode.get(), body);
            copy.owner.set(owner.unwrap_or(original.owner.get()));
            copy.times.set(original.times.get());
            add_preexisting(kernel, &to, &name, &copy)?;
            if copy.is_directory() {
                pending.push((original, copy));
            }
        }
    }
    Ok(())
}

fn place_of(kernel: &mut Kernel, path: &Path) -> Result<Place> {
    resolve(kernel, kernel.io.root(), path.as_os_str().as_encoded_bytes(), Lookup::THROUGH_LINK)
}

fn make_directories(kernel: &mut Kernel, path: &Path, mode: u32, owner: Owner) -> Result<()> {
    for path in Vec::from_iter(path.ancestors()).into_iter().rev() {
        let Place { directory, name, inode, .. } = place_of(kernel, path)?;
        let inode = match inode {
            Some(inode) => inode,
            None => make_directory(kernel, &directory, &name, mode, owner)?,
        };
        inode.directory()?;
    }
    Ok(())
}

fn make_directory(
    kernel: &mut Kernel,
    parent: &Rc<Inode>,
    name: &[u8],
    mode: u32,
    owner: Owner,
) -> Result<Rc<Inode>> {
    layers::store(kernel, parent)?;
    let inode =
        new_inode(kernel, &parent.volume, libc::S_IFDIR | mode, Body::Directory(Directory::default()));
    inode.owner.set(owner);
    add_preexisting(kernel, parent, name, &inode).map(|()| inode)
}
