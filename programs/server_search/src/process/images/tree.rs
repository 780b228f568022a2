//! Applies the layers of an image to a tree in memory, and writes [its flat folder](seaworthy_wire::images).

use super::archive::LayerEntry;
use super::{BYTES_MAX, ENTRIES_MAX, ImageError, Result};
use seaworthy_wire::images::{ImageFile, text_of};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Write};
use std::path::Path;
use tar::EntryType;

// The bits of a mode that give the file's type, and their values.
const KIND: u32 = 0o170_000;
const PIPE: u32 = 0o010_000;
const DIRECTORY: u32 = 0o040_000;
const REGULAR: u32 = 0o100_000;
const LINK: u32 = 0o120_000;

/// A layer deletes a file with an entry that has this prefix, and empties a directory with the `OPAQUE` entry.
const WHITEOUT: &str = ".wh.";
const OPAQUE: &str = ".wh..wh..opq";

const TOP: usize = 0;
const LINKS_MAX: u32 = 40;
const PATH_MAX: usize = 4096;

/// A layer need not list its folders, so one entry can imply 2,000 of them. These limits keep a tree's memory
/// proportional to its number of entries.
const NODES_PER_ENTRY_MAX: usize = 4;
const SPARE_NODES: usize = 50_000;

pub(super) struct Tree<'a> {
    /// Where the files' contents are written. With `None`, the layers are only verified.
    folder: Option<&'a Path>,
    /// Every node of the tree, including the ones that no longer have a name.
    nodes: Vec<Node>,
    layer: usize,
    bytes: u64,
    /// The number of entries so far.
    added: usize,
}

struct Node {
    file: ImageFile,
    /// The names in a directory.
    entries: BTreeMap<String, DirectoryEntry>,
}

struct DirectoryEntry {
    /// An index into [`Tree::nodes`].
    node: usize,
    /// The last layer that contained this name.
    layer: usize,
}

/// What to do about the directories on a path that don't exist.
#[derive(Clone, Copy, PartialEq)]
enum IfMissing {
    /// Creates them. All directories on the way then count as part of the current layer.
    Create,
    Fail,
}

impl<'a> Tree<'a> {
    pub(super) fn new(folder: Option<&'a Path>) -> Self {
        let mut tree = Self { folder, nodes: Vec::new(), layer: 0, bytes: 0, added: 0 };
        tree.new_node(DIRECTORY, "top");
        tree
    }

    pub(super) fn end_layer(&mut self) {
        self.layer += 1;
    }

    /// Applies one entry of a layer to the tree.
    pub(super) fn add(&mut self, entry: &mut LayerEntry<'_, '_>) -> Result<()> {
        self.bytes += entry.size();
        if BYTES_MAX < self.bytes || ENTRIES_MAX < self.nodes.len() {
            return Err(ImageError::TooLarge);
        } else if SPARE_NODES + NODES_PER_ENTRY_MAX * self.added < self.nodes.len() {
            return Err(ImageError::TooDeep);
        }
        self.added += 1;
        let path = checked(&entry.path_bytes())?;
        let target = checked(&entry.link_name_bytes().unwrap_or_default())?;
        let kind = entry.header().entry_type();
        let mut names = names_of(&path);
        let name = match names.pop() {
            _ if kind.is_pax_global_extensions() => return Ok(()),
            Some(name) => name,
            None if kind.is_dir() => return self.set_attributes(TOP, entry),
            None => return Err(ImageError::Damaged("its root is not a directory".into())),
        };
        if name.starts_with(WHITEOUT) {
            self.white_out(&names, name);
            return Ok(());
        }
        let directory = self
            .directory(&names, IfMissing::Create)
            .ok_or_else(|| ImageError::Damaged(format!("the parent of {path} is not a directory")))?;
        let old = self.nodes[directory].entries.get(name).map(|entry| entry.node);
        let node = match kind {
            EntryType::Link => self.linked(&target).ok_or_else(|| {
                ImageError::Damaged(format!(
                    "{path} is a hard link to {target}, which is not a file in the image"
                ))
            })?,
            _ if kind.is_dir() || kind.is_file() && path.ends_with('/') => old
                .filter(|old| self.kind(*old) == DIRECTORY)
                .unwrap_or_else(|| self.new_node(DIRECTORY, name)),
            EntryType::Symlink => {
                let node = self.new_node(LINK, name);
                self.nodes[node].file.content = target;
                node
            }
            EntryType::Fifo => self.new_node(PIPE, name),
            // A device becomes an empty file.
            _ => self.new_file(name, entry)?,
        };
        self.nodes[directory].entries.insert(name.to_owned(), DirectoryEntry { node, layer: self.layer });
        if kind.is_hard_link() { Ok(()) } else { self.set_attributes(node, entry) }
    }

    /// Writes the listings, removes the bytes of files without a name, and returns the root directory.
    pub(super) fn finish(mut self) -> io::Result<ImageFile> {
        let mut pending = vec![TOP];
        while let Some(node) = pending.pop() {
            self.nodes[node].file.links += 1;
            pending.extend(self.nodes[node].entries.values().map(|entry| entry.node));
        }
        for Node { file, entries } in &self.nodes {
            match (self.folder, file.mode & KIND, file.links) {
                (Some(folder), REGULAR, 0) => fs::remove_file(folder.join(&file.content))?,
                (Some(folder), DIRECTORY, 1..) => {
                    let listing = BTreeMap::from_iter(
                        entries.iter().map(|(name, entry)| (name, &self.nodes[entry.node].file)),
                    );
                    fs::write(folder.join(&file.content), serde_json::to_vec(&listing)?)?;
                }
                _ => {}
            }
        }
        Ok(self.nodes.swap_remove(TOP).file)
    }

    fn kind(&self, node: usize) -> u32 {
        self.nodes[node].file.mode & KIND
    }

    /// Adds a node to the tree. Its real file name ends like `name`, because gdb and a pack's listing show that name.
    fn new_node(&mut self, kind: u32, name: &str) -> usize {
        let plain = name.chars().filter(|next| next.is_ascii_alphanumeric() || "._-+".contains(*next));
        let content = format!("{}-{}", self.nodes.len(), String::from_iter(plain.take(40)));
        let file = ImageFile { mode: kind | 0o755, content, ..ImageFile::default() };
        self.nodes.push(Node { file, entries: BTreeMap::new() });
        self.nodes.len() - 1
    }

    fn new_file(&mut self, name: &str, entry: &mut LayerEntry<'_, '_>) -> Result<usize> {
        let node = self.new_node(REGULAR, name);
        let Some(folder) = self.folder else { return Ok(node) };
        let file = &mut self.nodes[node].file;
        let mut real = File::create_new(folder.join(&file.content)).map_err(ImageError::Cache)?;
        let mut bytes = BufReader::with_capacity(entry.size().min(1 << 18) as usize, entry);
        while let count @ 1.. = bytes.fill_buf()?.len() {
            real.write_all(bytes.buffer()).map_err(ImageError::Cache)?;
            bytes.consume(count);
            file.size += count as u64;
        }
        Ok(node)
    }

    fn set_attributes(&mut self, node: usize, entry: &LayerEntry<'_, '_>) -> Result<()> {
        let header = entry.header();
        let kind = self.kind(node);
        let file = &mut self.nodes[node].file;
        file.mode = kind | if kind == LINK { 0o777 } else { header.mode()? & 0o7777 };
        file.owner = [header.uid().unwrap_or(0) as u32, header.gid().unwrap_or(0) as u32];
        file.time = header.mtime().unwrap_or(0) as u32;
        Ok(())
    }

    /// Resolves a path to a directory, following links inside the image.
    fn directory(&mut self, names: &[&str], if_missing: IfMissing) -> Option<usize> {
        let mut pending = Vec::from_iter(names.iter().rev().map(|name| (*name).to_owned()));
        let mut way = Vec::new();
        let mut links = 0;
        while let Some(name) = pending.pop() {
            if matches!(name.as_str(), "" | "." | "..") {
                if name == ".." {
                    way.pop();
                }
                continue;
            }
            let current = way.last().copied().unwrap_or(TOP);
            let node = match self.nodes[current].entries.get(&name) {
                Some(entry) => entry.node,
                None if if_missing == IfMissing::Create => self.new_node(DIRECTORY, &name),
                None => return None,
            };
            match self.kind(node) {
                DIRECTORY => {
                    if if_missing == IfMissing::Create {
                        self.nodes[current].entries.insert(name, DirectoryEntry { node, layer: self.layer });
                    }
                    way.push(node);
                }
                LINK if links < LINKS_MAX => {
                    let target = &self.nodes[node].file.content;
                    if target.starts_with('/') {
                        way.clear();
                    }
                    pending.extend(target.rsplit('/').map(str::to_owned));
                    links += 1;
                }
                _ => return None,
            }
        }
        Some(way.pop().unwrap_or(TOP))
    }

    /// The node that a hard link points to, or `None` if that is missing or a directory.
    fn linked(&mut self, target: &str) -> Option<usize> {
        let mut names = names_of(target);
        let name = names.pop()?;
        let directory = self.directory(&names, IfMissing::Fail)?;
        let node = self.nodes[directory].entries.get(name)?.node;
        (self.kind(node) != DIRECTORY).then_some(node)
    }

    /// Applies a whiteout. It removes only what comes from lower layers, wherever it appears within its own layer.
    fn white_out(&mut self, directory: &[&str], whiteout: &str) {
        let Some(directory) = self.directory(directory, IfMissing::Fail) else { return };
        let name = &whiteout[WHITEOUT.len()..];
        let entries = &mut self.nodes[directory].entries;
        let mut pending = match entries.get(name) {
            _ if whiteout == OPAQUE => vec![directory],
            Some(entry) if entry.layer == self.layer => vec![entry.node],
            _ => {
                entries.remove(name);
                Vec::new()
            }
        };
        while let Some(node) = pending.pop() {
            self.nodes[node].entries.retain(|_, entry| entry.layer == self.layer);
            pending.extend(self.nodes[node].entries.values().map(|entry| entry.node));
        }
    }
}

fn checked(path: &[u8]) -> Result<String> {
    if PATH_MAX < path.len() || path.contains(&0) {
        return Err(ImageError::Damaged(format!(
            "a path contains a null character or is longer than {PATH_MAX} bytes"
        )));
    }
    Ok(text_of(path))
}

/// Splits a path into names. Each `..` removes the name before it, if there is one.
fn names_of(path: &str) -> Vec<&str> {
    let mut names = Vec::new();
    for name in path.split('/').filter(|name| !matches!(*name, "" | ".")) {
        if name == ".." {
            names.pop();
        } else {
            names.push(name);
        }
    }
    names
}
