//! Manages the files that hosts share with the sweep: the marked copies of a program, which have a breakpoint at every
//! block, and the description of the program's code.

use super::programs::id_of;
use crate::code::{Code, is_trap_of_program};
use crate::memory::{INT3, MappedFile, MarkedCopy};
use crate::real::pages::FileView;
use rustix::fs::StatVfsMountFlags;
use seaworthy_wire::blocks::{DescribeCode, MarkedCopies, ProgramId, dependencies_file, marked_copy};
use std::fs::{self, File};
use std::io;
use std::os::fd::AsFd;
use std::path::Path;
use std::rc::Rc;

/// Opens the marked copy of a program, and writes it first if no other host has done so.
pub(super) fn open(copies: &MarkedCopies, file: &MappedFile, program: ProgramId) -> io::Result<MarkedCopy> {
    let path = marked_copy(&copies.folder, program, copies.is_after_fault);
    if rustix::fs::statvfs(&copies.folder)?.f_flag.contains(StatVfsMountFlags::NOEXEC) {
        return Err(io::Error::other("it is mounted with noexec"));
    }
    if !path.exists() {
        write_both(&copies.folder, file, program)?;
    }
    Ok(MarkedCopy { real: Rc::new(File::open(path)?.into()), program })
}

/// Writes two marked copies: one for starts after a fault, and one for all other starts.
///
/// Hosts of other runs may be doing the same, so a copy gets its name only when it is complete, and is never replaced.
fn write_both(folder: &Path, file: &MappedFile, program: ProgramId) -> io::Result<()> {
    let bytes = FileView::of(file.real.as_fd())?;
    let code = Code::parse(&bytes).ok_or(io::ErrorKind::InvalidData)?;
    let mut marked = bytes[..bytes.len().min(code.loaded_length() as usize)].to_vec();
    for offset in code.block_offsets(&dependencies(folder)?).into_iter().map(|offset| offset as usize) {
        if 0 < offset && offset < marked.len() && !is_trap_of_program([bytes[offset - 1], bytes[offset]]) {
            marked[offset] = INT3;
        }
    }
    let unfinished = folder.join(std::process::id().to_string());
    for is_after_fault in [true, false] {
        let linked = fs::write(&unfinished, &marked)
            .and_then(|()| fs::hard_link(&unfinished, marked_copy(folder, program, is_after_fault)));
        // A partial copy would keep the disk full.
        let removed = fs::remove_file(&unfinished);
        if let Err(error) = linked
            && error.kind() != io::ErrorKind::AlreadyExists
        {
            return Err(error);
        }
        removed?;
    }
    Ok(())
}

fn dependencies(folder: &Path) -> io::Result<Vec<String>> {
    Ok(serde_json::from_slice(&fs::read(dependencies_file(folder))?)?)
}

/// Writes the functions and source lines of each of a program's blocks to the file `result`, for the sweep to read.
pub(crate) fn describe_code(DescribeCode { path, program, result, folder }: &DescribeCode) -> io::Result<()> {
    let bytes = FileView::of(File::open(path)?.as_fd())?;
    let code = Code::parse(&bytes).filter(|_| id_of(&bytes) == *program);
    let code = code.ok_or_else(|| io::Error::other("its file changed during the sweep"))?;
    let described = code.describe(path, &dependencies(folder)?);
    fs::write(result, serde_json::to_vec(&described)?).map_err(|error| {
        io::Error::other(format!("cannot write its description: {error}. Set TMPDIR to another folder"))
    })
}
