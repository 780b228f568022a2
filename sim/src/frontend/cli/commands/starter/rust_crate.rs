//! Generates the Rust starter project, which is a crate with a protocol, its tests and its fuzz target.

use super::place::Place;
use crate::frontend::cli::Error;
use crate::frontend::cli::arguments::new::Kind;
use crate::frontend::cli::commands::sdk_files::included;
use crate::frontend::cli::terminal::output;
use std::path::Path;

macro_rules! template {
    ($path:literal) => {
        include_str!(concat!("../../../../../included/template/", $path))
    };
}

/// Names that a library cannot have: Rust's keywords and crates, cargo's folders, and the crates of the template.
const RESERVED: &str = "abstract as async await become box break const continue crate do dyn else enum extern false final fn for \
    gen if impl in let loop macro match mod move mut override priv pub ref return self Self static struct super trait true try \
    type typeof unsafe unsized use virtual where while yield alloc core std test build deps examples incremental \
    libfuzzer_sys message_orders seaworthy_sim";

/// The dependencies that the convergent protocol needs for the derives on its commands.
const DERIVES: &str = r#"
arbitrary = { version = "1", features = ["derive"] }
serde = { version = "1", features = ["derive"] }"#;

/// The dependencies that the server needs, in addition to `seaworthy-tokio`.
const SERVER_LIBRARIES: &str = r#"
axum = { version = "0.8", default-features = false, features = ["http1", "tokio"] }
hyper-util = { version = "0.1", features = ["client-legacy", "http1", "tokio"] }
rand = "0.9"
tokio = "1""#;

/// The path and the text of each file of the crate `name`.
pub(super) fn files(
    name: &str,
    kind: Kind,
    is_server: bool,
    place: Place,
) -> Result<Vec<(String, String)>, Error> {
    let Layout { manifest, config, origin, fuzzer_origin } = Layout::at(place);
    // In a clone, the folder of `seaworthy-tokio` is next to that of `seaworthy-sim`.
    let tokio = match origin.strip_suffix("sim\"") {
        Some(start) if origin.starts_with("path") => format!("{start}tokio\""),
        _ => origin.to_owned(),
    };
    let server_dependencies =
        format!("\nseaworthy-tokio = {{ {tokio}, features = [\"axum\", \"hyper\"] }}{SERVER_LIBRARIES}");
    let Example { quoted_name, protocol, test, dependencies } =
        if is_server { Example::server(&server_dependencies) } else { Example::of(kind) };
    let module = name.replace('-', "_");
    if is_reserved(&module, dependencies, place) {
        return Err(Error::Input(format!(
            "{name} is a reserved name in Rust or in this crate: choose another name, such as my-protocol"
        )));
    }
    let files = [
        ("Cargo.toml", manifest),
        (".cargo/config.toml", config),
        ("src/lib.rs", protocol),
        ("src/main.rs", template!("main.rs")),
        ("tests/simulation.rs", test),
        ("fuzz/Cargo.toml", template!("fuzz/manifest.toml")),
        ("fuzz/fuzz_targets/message_orders.rs", template!("fuzz/message_orders.rs")),
        (".gitignore", "/target\n/seaworthy.out\n/fuzz/target\n/fuzz/artifacts\n/fuzz/coverage\n"),
    ];
    let values = [
        ("CRATE", name),
        ("MODULE", &module),
        ("FUZZER_ORIGIN", fuzzer_origin),
        ("ORIGIN", origin),
        // A server needs more than `cargo sim` compiles, so it reuses the build of the full command.
        ("SHARED", if is_server { "shared-build" } else { "small" }),
        ("RELEASE_SETTINGS", template!("release-settings.toml")),
        ("\nDEPENDENCIES", dependencies),
        (quoted_name, &format!("{name:?}")),
    ];
    let extra_files: &[_] = match kind {
        _ if is_server => &[("src/store.rs", included!("tokio/starter/store.rs"))],
        Kind::Raft => &[
            ("src/raft.rs", included!("examples/src/raft_starter/raft.rs")),
            ("scenarios/longer-log.json", template!("raft/longer-log.json")),
        ],
        Kind::Linearizable | Kind::Convergent => &[],
    };
    Ok(files
        .iter()
        .chain(extra_files)
        .map(|(path, text)| ((*path).to_owned(), fill_in(text, &values)))
        .collect())
}

/// The example that a starter is copied from.
struct Example<'a> {
    /// The system's name as it appears in the source. The new crate's name replaces it.
    quoted_name: &'static str,
    protocol: &'static str,
    test: &'static str,
    /// Further lines for the manifest.
    dependencies: &'a str,
}

impl<'a> Example<'a> {
    fn server(dependencies: &'a str) -> Self {
        Self {
            quoted_name: "\"axum-store\"",
            protocol: included!("tokio/starter/lib.rs"),
            test: template!("server.rs"),
            dependencies,
        }
    }

    fn of(kind: Kind) -> Self {
        match kind {
            Kind::Linearizable => Self {
                quoted_name: "\"primary-backup\"",
                protocol: included!("examples/src/primary_backup.rs"),
                test: template!("simulation.rs"),
                dependencies: "",
            },
            Kind::Raft => Self {
                quoted_name: "\"small-raft\"",
                protocol: included!("examples/src/raft_starter/mod.rs"),
                test: template!("raft/simulation.rs"),
                dependencies: "",
            },
            Kind::Convergent => Self {
                quoted_name: "\"gossip-counter\"",
                protocol: included!("examples/src/gossip_counter.rs"),
                test: template!("convergence.rs"),
                dependencies: DERIVES,
            },
        }
    }
}

/// Whether the module name is taken by Rust, by a dependency, or by the crates of the workspace.
fn is_reserved(module: &str, dependencies: &str, place: Place) -> bool {
    RESERVED.split(' ').any(|reserved| reserved == module)
        || dependencies.replace('-', "_").contains(&format!("\n{module} ="))
        || (place == Place::Member && module.to_lowercase().split('_').next() == Some("seaworthy"))
}

/// The parts of a crate that depend on whether it belongs to the workspace of a clone.
struct Layout {
    manifest: &'static str,
    config: &'static str,
    /// Where the crate finds `seaworthy-sim`, in the TOML of a dependency.
    origin: &'static str,
    /// Like `origin`, for the fuzz target, which is one folder deeper.
    fuzzer_origin: &'static str,
}

impl Layout {
    fn at(place: Place) -> Self {
        if place == Place::Member {
            return Self {
                manifest: template!("in-clone/manifest.toml"),
                config: template!("in-clone/config.toml"),
                origin: r#"path = "../../sim""#,
                fuzzer_origin: r#"path = "../../../sim""#,
            };
        }
        let origin = origin();
        Self {
            manifest: template!("manifest.toml"),
            config: template!("config.toml"),
            origin,
            fuzzer_origin: origin,
        }
    }
}

/// Where a new crate should get `seaworthy-sim`. It uses the sources that built this program, because they match the template.
fn origin() -> &'static str {
    const ORIGIN: &str = env!("SEAWORTHY_ORIGIN");
    let is_gone = ORIGIN.starts_with("path") && !Path::new(env!("CARGO_MANIFEST_DIR")).is_dir();
    if !is_gone {
        return ORIGIN;
    }
    output::note(
        "This program was built elsewhere. In both Cargo.toml files, set the `path` of seaworthy-sim to the sim \
         folder in a clone of Seaworthy, and the `path` of seaworthy-tokio, if present, to the tokio folder. Other \
         --language choices do not need a clone.",
    );
    concat!("version = \"", env!("CARGO_PKG_VERSION"), "\"")
}

/// Replaces each placeholder by its value. A value that contains a placeholder stays as it is.
fn fill_in(text: &str, values: &[(&str, &str)]) -> String {
    let Some(((placeholder, value), others)) = values.split_first() else { return text.to_owned() };
    Vec::from_iter(text.split(placeholder).map(|part| fill_in(part, others))).join(value)
}
