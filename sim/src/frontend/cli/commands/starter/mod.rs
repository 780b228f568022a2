//! `seaworthy new --system`: creates a crate with a small protocol, its tests and its fuzz target.

use crate::frontend::cli::{Error, Exit, Output};
use crate::output::artifact::shell_quoted;
use std::fs;
use std::path::Path;

/// The name of the system in [`FILES`].
const SYSTEM: &str = "\"primary-backup\"";

/// The path and the text of each file. `CRATE` stands for the name of the crate, `MODULE` for that name in Rust code, and
/// `ORIGIN` for the source of this one.
const FILES: [(&str, &str); 8] = [
    ("Cargo.toml", include_str!("../../../../included/template/manifest.toml")),
    (".cargo/config.toml", include_str!("../../../../included/template/config.toml")),
    ("src/lib.rs", include_str!("../../../../included/primary_backup.rs")),
    ("src/main.rs", include_str!("../../../../included/template/main.rs")),
    ("tests/simulation.rs", include_str!("../../../../included/template/simulation.rs")),
    ("fuzz/Cargo.toml", include_str!("../../../../included/template/fuzz/manifest.toml")),
    (
        "fuzz/fuzz_targets/message_orders.rs",
        include_str!("../../../../included/template/fuzz/message_orders.rs"),
    ),
    (".gitignore", "/target\n/seaworthy.out\n/fuzz/target\n/fuzz/artifacts\n/fuzz/coverage\n"),
];

/// Names that a library cannot have: Rust's keywords and crates, cargo's folders, and the crates of the template.
const RESERVED: &str = "abstract as async await become box break const continue crate do dyn else enum extern false final fn for \
    gen if impl in let loop macro match mod move mut override priv pub ref return self Self static struct super trait true try \
    type typeof unsafe unsized use virtual where while yield alloc core std test build deps examples incremental \
    libfuzzer_sys message_orders seaworthy_sim";

/// Creates the crate in a new folder, whose name it gets.
pub(crate) fn create(folder: &Path, output: &mut Output) -> Result<Exit, Error> {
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
    let module = name.replace('-', "_");
    if RESERVED.split(' ').any(|reserved| reserved == module) {
        return Err(Error::Input(format!(
            "{name} is a reserved name in Rust or in this crate: choose another, as in my-protocol"
        )));
    }
    let values = [("CRATE", name), ("MODULE", &module), ("ORIGIN", origin()), (SYSTEM, &format!("{name:?}"))];
    let write = |(file, text): &(&str, &str)| {
        let path = folder.join(file);
        fs::create_dir_all(path.parent().unwrap_or(folder))?;
        fs::write(path, fill_in(text, &values))
    };
    FILES
        .iter()
        .try_for_each(write)
        .map_err(|error| Error::Input(format!("cannot create {shown}: {error}")))?;
    output.line(format_args!(
        "wrote {shown}; its protocol in src/lib.rs has a bug. To find it, by a sweep or by the fuzzer:"
    ))?;
    output.line(format_args!("cd {shown} && cargo run -- sweep swarm"))?;
    output.line(format_args!("cd {shown} && cargo fuzz run --sanitizer none message_orders"))?;
    output.flush()?;
    Ok(Exit::Ok)
}

/// The sources from which this program was built, which are the ones that fit its template.
fn origin() -> &'static str {
    const ORIGIN: &str = env!("SEAWORTHY_ORIGIN");
    let is_gone = ORIGIN.starts_with("path") && !Path::new(env!("CARGO_MANIFEST_DIR")).is_dir();
    if is_gone { concat!("version = \"", env!("CARGO_PKG_VERSION"), "\"") } else { ORIGIN }
}

/// Replaces each placeholder by its value. A value that contains a placeholder stays as it is.
fn fill_in(text: &str, values: &[(&str, &str)]) -> String {
    let Some(((placeholder, value), others)) = values.split_first() else { return text.to_owned() };
    Vec::from_iter(text.split(placeholder).map(|part| fill_in(part, others))).join(value)
}
