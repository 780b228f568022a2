//! Decides whether the blocks of a program are worth observing.

use crate::code::Code;
use crate::memory::MappedFile;
use crate::processor::search_cache;
use crate::real::pages::FileView;
use seaworthy_wire::blocks::{ProgramId, ProgramKind};
use std::os::fd::{AsFd, AsRawFd};
use xxhash_rust::xxh3::xxh3_64;

/// Each entry has an interpreter's names, without a version, and strings of which its executable contains at least one.
/// The name alone is not enough, because a user's server may be called `node1`.
const INTERPRETERS: [(&[&str], &[&str]); 12] = [
    (&["python"], &["Py_BytesMain", "Py_Main", "Py_Initialize", "PYTHONHOME"]),
    (&["pypy"], &["pypy_main_startup"]),
    (&["node", "nodejs"], &["_ZN4node5StartEiPPc", "libnode.so", "NODE_OPTIONS"]),
    (&["bun"], &["BUN_INSTALL"]),
    (&["deno"], &["DENO_DIR"]),
    (&["java"], &["JLI_Launch"]),
    (&["ruby"], &["ruby_sysinit", "RUBYOPT"]),
    (&["perl"], &["perl_parse", "PERL5LIB"]),
    (&["php", "php-fpm"], &["zend_"]),
    (&["lua", "luajit"], &["LUA_INIT"]),
    (&["dotnet"], &["hostfxr"]),
    (&["beam.smp"], &["erts_"]),
];

/// A program in one of these folders counts as a tool, like `sleep`, unless it may be a server.
const SYSTEM_FOLDERS: [&str; 4] = ["/bin/", "/sbin/", "/usr/bin/", "/usr/sbin/"];

/// Nearly every node runs one of these, so a report does not mention them.
const SHELLS: [&str; 3] = ["sh", "dash", "bash"];

/// Name prefixes of the C and C++ runtime libraries, which reports don't mention either.
const RUNTIME_LIBRARIES: &str =
    "ld- libc. libc- libc++ libdl. libgcc_s. libm. libnss_ libpthread. libresolv. librt. libstdc++. libutil.";

/// Classifies a program. Returns `None` if reports shouldn't mention it.
pub(super) fn kind_of(file: &MappedFile) -> Option<ProgramKind> {
    let name = name_of(&file.path);
    if is_interpreter(file, &name) {
        return Some(ProgramKind::Interpreter);
    }
    let is_in_system_folder = SYSTEM_FOLDERS.iter().any(|folder| file.path.starts_with(folder.as_bytes()));
    if name == "busybox" || is_in_system_folder && SHELLS.contains(&&*name) {
        return None;
    } else if !file.is_input {
        return Some(ProgramKind::Unmarked("a command wrote to its file during the run".into()));
    }
    let program = search_cache::remembered(file, &[], || {
        let bytes = FileView::of(file.real.as_fd()).ok()?;
        let is_tool = is_in_system_folder && !may_serve(&Code::parse(&bytes)?);
        if is_tool { None } else { Some(id_of(&bytes)) }
    });
    let Some(program) = program else { return Some(ProgramKind::Tool) };
    let path = std::fs::read_link(format!("/proc/self/fd/{}", file.real.as_raw_fd())).unwrap_or_default();
    Some(ProgramKind::Native(program, path.to_string_lossy().into_owned()))
}

pub(super) fn is_runtime_library(name: &str) -> bool {
    RUNTIME_LIBRARIES.split(' ').any(|start| name.starts_with(start))
}

fn is_interpreter(file: &MappedFile, name: &str) -> bool {
    let unversioned = name.trim_end_matches(|last: char| last.is_ascii_digit() || last == '.');
    let Some((_, signs)) = INTERPRETERS.iter().find(|(names, _)| names.contains(&unversioned)) else {
        return false;
    };
    let has_sign =
        |bytes: &[u8]| signs.iter().any(|sign| memchr::memmem::find(bytes, sign.as_bytes()).is_some());
    // The cache key is arbitrary. It only has to differ from the keys of other searches in this file.
    search_cache::remembered(file, &[u64::MAX], || {
        FileView::of(file.real.as_fd()).is_ok_and(|bytes| has_sign(&bytes))
    })
}

pub(super) fn id_of(program: &[u8]) -> ProgramId {
    // Keep 53 bits, because the protocol's numbers are below 2^53.
    xxh3_64(program) >> 11
}

pub(super) fn name_of(path: &[u8]) -> String {
    String::from_utf8_lossy(path.rsplit(|byte| *byte == b'/').next().unwrap_or_default()).into_owned()
}

/// Whether a program may open a listening socket. A static or Go program always may, because it has no imports that
/// show which calls it makes.
fn may_serve(code: &Code<'_>) -> bool {
    code.is_go()
        || code.imports().next().is_none()
        || code.imports().any(|(_, name)| matches!(name, "listen" | "bind"))
}
