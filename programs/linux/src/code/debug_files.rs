//! Finds the debug information of a program, either in its own file or in the separate files that gdb would search.

use super::{Code, Section};
use elf::abi::ELFCOMPRESS_ZLIB;
use std::borrow::Cow;
use std::ffi::{CStr, OsStr};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

/// Where separate debug files are installed. We also look for this below every folder above the program, which may be
/// the root of an image or of unpacked packages.
const DEBUG_FOLDER: &str = "usr/lib/debug";

/// The length of the ELF note header that precedes a build id.
const NOTE_HEADER: usize = 16;

pub(super) type DebugSections<'a> = gimli::DwarfSections<Cow<'a, [u8]>>;

impl<'a> Code<'a> {
    /// Reads the separate debug file of the program at `path`.
    pub(super) fn debug_file(&self, path: &Path) -> Option<Vec<u8>> {
        let folder = path.parent()?;
        let id = self.build_id();
        let named = self.linked_file(".gnu_debuglink").into_iter().flat_map(|(name, _)| {
            let below = Path::new("/").join(DEBUG_FOLDER).join(folder.strip_prefix("/").unwrap_or(folder));
            [folder.join(name), folder.join(".debug").join(name), below.join(name)]
        });
        first_with_id(id, id.into_iter().flat_map(|id| paths_by_id(path, id)).chain(named))
    }

    /// Reads the file with the debug information that a package's programs share. `path` is the program's path.
    pub(super) fn shared_debug_file(&self, path: &Path) -> Option<Vec<u8>> {
        let (name, id) = self.linked_file(".gnu_debugaltlink")?;
        let named = path.ancestors().map(|root| root.join(name.strip_prefix("/").unwrap_or(name)));
        first_with_id(Some(id), named.chain(paths_by_id(path, id)))
    }

    /// The debug sections, or `None` if the file has no readable line table.
    pub(super) fn line_sections(&self) -> Option<DebugSections<'a>> {
        self.unpacked_section(".debug_line").map(|_| self.debug_sections())
    }

    pub(super) fn debug_sections(&self) -> DebugSections<'a> {
        let load = |id: gimli::SectionId| {
            Ok::<_, std::convert::Infallible>(self.unpacked_section(id.name()).unwrap_or_default())
        };
        let Ok(sections) = DebugSections::load(load);
        sections
    }

    fn unpacked_section(&self, name: &str) -> Option<Cow<'a, [u8]>> {
        match self.file.section_data(&self.file.section_header_by_name(name).ok()??).ok()? {
            (bytes, None) => Some(bytes.into()),
            (bytes, Some(header)) if header.ch_type == ELFCOMPRESS_ZLIB => {
                let unpacked =
                    miniz_oxide::inflate::decompress_to_vec_zlib_with_limit(bytes, header.ch_size as usize);
                unpacked.ok().map(Cow::Owned)
            }
            _ => None,
        }
    }

    fn build_id(&self) -> Option<&'a [u8]> {
        self.section(".note.gnu.build-id")?.1.get(NOTE_HEADER..)
    }

    /// Splits a section that links to another file into that file's path and the bytes that follow it.
    fn linked_file(&self, section: &str) -> Option<(&'a Path, &'a [u8])> {
        let (_, bytes) = self.section(section)?;
        let name = CStr::from_bytes_until_nul(bytes).ok()?.to_bytes();
        Some((Path::new(OsStr::from_bytes(name)), &bytes[name.len() + 1..]))
    }
}

pub(super) fn borrowed<'s>(sections: &'s DebugSections<'_>) -> gimli::Dwarf<Section<'s>> {
    sections.borrow(|bytes| Section::new(bytes, gimli::LittleEndian))
}

fn paths_by_id(program: &Path, id: &[u8]) -> impl Iterator<Item = PathBuf> {
    let digits = const_hex::encode(id);
    let (first, rest) = digits.split_at(digits.len().min(2));
    let name = format!("{DEBUG_FOLDER}/.build-id/{first}/{rest}.debug");
    program.ancestors().skip(1).map(move |root| root.join(&name))
}

/// Reads the first of `paths` that has the build id `id`. A file from another build would give wrong lines.
fn first_with_id(id: Option<&[u8]>, paths: impl Iterator<Item = PathBuf>) -> Option<Vec<u8>> {
    let mut files = paths.filter(|path| path.is_file()).filter_map(|path| std::fs::read(path).ok());
    files.find(|bytes| Code::parse(bytes).is_some_and(|code| code.build_id() == id))
}
