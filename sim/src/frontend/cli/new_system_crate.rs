//! `seaworthy new --system`: creates a crate with a small protocol under test.

use super::{Error, Exit, Output};
use crate::output::artifact::shell_quoted;
use std::fs;
use std::path::Path;

const MAIN: &str = include_str!("../../../included/primary_backup.rs");

/// Creates the crate in a new folder, whose name it gets.
pub(super) fn create(folder: &Path, output: &mut Output) -> Result<Exit, Error> {
    let shown = shell_quoted(&folder.to_string_lossy());
    let is_name = |name: &&str| {
        name.starts_with(|c: char| c.is_ascii_alphabetic())
            && name.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c))
    };
    let name = folder.file_name().and_then(|name| name.to_str()).filter(is_name).ok_or_else(|| {
        Error::Input(format!(
            "{shown} is no name for a crate: use a letter, then letters, digits and dashes, as in my-protocol"
        ))
    })?;
    if folder.exists() {
        return Err(Error::Input(format!("{shown} already exists, and was not changed")));
    }
    let files = [
        ("Cargo.toml", manifest(name)),
        ("src/main.rs", MAIN.replace("\"primary-backup\"", &format!("{name:?}"))),
        (".gitignore", "/target\n/seaworthy.out\n".to_owned()),
    ];
    fs::create_dir_all(folder.join("src"))
        .and_then(|()| files.iter().try_for_each(|(file, text)| fs::write(folder.join(file), text)))
        .map_err(|error| Error::Input(format!("cannot create {shown}: {error}")))?;
    output.line(format_args!("wrote {shown}; its protocol in src/main.rs has a bug. To find it:"))?;
    output.line(format_args!("cd {shown} && cargo run -- sweep swarm"))?;
    output.flush()?;
    Ok(Exit::Ok)
}

fn manifest(name: &str) -> String {
    // The sources from which this program was built are the ones that fit its template.
    const ORIGIN: &str = env!("SEAWORTHY_ORIGIN");
    let is_gone = ORIGIN.starts_with("path") && !Path::new(env!("CARGO_MANIFEST_DIR")).is_dir();
    let source = if is_gone { concat!("version = \"", env!("CARGO_PKG_VERSION"), "\"") } else { ORIGIN };
    format!(
        r#"[package]
name = "{name}"
version = "0.1.0"
edition = "2024"

[dependencies]
seaworthy-sim = {{ {source} }}

# Simulations are about ten times as fast with optimizations. The other settings shorten the first build.
[profile.dev]
opt-level = 1
lto = "off"
debug = "line-tables-only"

[profile.dev.package]
"*" = {{ debug = false, incremental = false, codegen-units = 4 }}
seaworthy-core.debug-assertions = false
seaworthy-history.debug-assertions = false
seaworthy-sim.debug-assertions = false
zstd-sys.opt-level = 0

# Remove this to make the crate a member of the workspace around it.
[workspace]
"#
    )
}
