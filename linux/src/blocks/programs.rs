//! Decides whether the blocks of a program are worth observing.

use crate::code::Code;
use crate::memory::MappedFile;
use crate::processor::search_cache;
use crate::real::pages::FileView;
use seaworthy_protocol::blocks::{ProgramId, ProgramKind};
use std::os::fd::{AsFd, AsRawFd};
use xxhash_rust::xxh3::xxh3_64;

/// Their names, without a version.
const INTERPRETERS: &str =
    "python pypy node nodejs bun deno java ruby perl php php-fpm lua luajit dotnet beam.smp";

/// A program in one of these is a tool such as the shell, unless it may be a server.
const SYSTEM_FOLDERS: [&str; 4] = ["/bin/", "/sbin/", "/usr/bin/", "/usr/sbin/"];

/// `None` for a tool.
pub(super) fn kind_of(file: &MappedFile) -> Option<ProgramKind> {
    let name = name_of(&file.path);
    let unversioned = name.trim_end_matches(|last: char| last.is_ascii_digit() || last == '.');
    if INTERPRETERS.split(' ').any(|interpreter| interpreter == unversioned) {
        return Some(ProgramKind::Interpreter);
    } else if name == "busybox" {
        return None;
    } else if !file.is_input {
        return Some(ProgramKind::Unmarked("a command has written its file during the run".into()));
    }
    let program = search_cache::remembered(file, &[], || {
        let bytes = FileView::of(file.real.as_fd()).ok()?;
        let is_of_system = SYSTEM_FOLDERS.iter().any(|folder| file.path.starts_with(folder.as_bytes()));
        (!is_of_system || may_serve(&Code::parse(&bytes)?)).then(|| id_of(&bytes))
    })?;
    let path = std::fs::read_link(format!("/proc/self/fd/{}", file.real.as_raw_fd())).unwrap_or_default();
    Some(ProgramKind::Native(program, path.to_string_lossy().into_owned()))
}

pub(super) fn id_of(program: &[u8]) -> ProgramId {
    xxh3_64(program) >> 11
}

pub(super) fn name_of(path: &[u8]) -> String {
    String::from_utf8_lossy(path.rsplit(|byte| *byte == b'/').next().unwrap_or_default()).into_owned()
}

/// A static program, or one in Go, does not show which calls it makes.
fn may_serve(code: &Code<'_>) -> bool {
    code.is_go()
        || code.imports().next().is_none()
        || code.imports().any(|(_, name)| matches!(name, "listen" | "bind"))
}
