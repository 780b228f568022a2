//! The order of the modules of `programs/linux/src`: `real`, the kernel, the driver.

use super::imports::{Imports, Modules};
use super::read;
use std::path::Path;

/// `host` joins the driver and the kernel. All modules that are not named here are the kernel.
fn floor(module: &str) -> u8 {
    match module {
        "real" => 0,
        "driver" => 2,
        "host" => 3,
        _ => 1,
    }
}

fn imports_from_above(imports: &Imports) -> Vec<&str> {
    let lines = imports
        .iter()
        .flat_map(|(module, imported)| imported.iter().filter(|(name, _)| floor(module) < floor(name)));
    lines.map(|(_, line)| line.as_str()).collect()
}

#[test]
fn no_floor_of_the_linux_host_imports_from_one_above_it() {
    let imports = Modules::read("programs/linux/src/lib.rs", &read).of_top_level();
    assert!(["real", "kernel", "driver", "host"].iter().all(|module| imports.contains_key(*module)));
    assert_eq!(imports_from_above(&imports), [""; 0]);
}

#[test]
fn an_import_from_a_higher_floor_is_found() {
    let read = |path: &Path| {
        let text = match path.to_str()? {
            "src/lib.rs" => "mod real;\nmod io;\nmod driver;\n",
            "src/real.rs" => "use crate::io::File;\n",
            "src/io.rs" => "use crate::{driver, real};\n",
            "src/driver.rs" => "use crate::io::File;\n",
            _ => return None,
        };
        Some(text.to_owned())
    };
    let imports = Modules::read("src/lib.rs", &read).of_top_level();
    let expected = ["src/io.rs:1: use crate::{driver, real};", "src/real.rs:1: use crate::io::File;"];
    assert_eq!(imports_from_above(&imports), expected);
}
