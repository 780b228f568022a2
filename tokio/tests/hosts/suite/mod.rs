//! The part of tokio in the suite for all kernels, which `tests/kernels/README.md` in the repository describes.
#![allow(
    clippy::duplicate_mod,
    clippy::single_component_path_imports,
    reason = "each copy has another `tokio`"
)]

#[path = "."]
mod real {
    use tokio;
    pub(super) mod plans;
    mod calls;
    mod file_programs;
    mod socket_programs;
}

#[path = "."]
mod simulated {
    use seaworthy_tokio as tokio;
    pub(super) mod plans;
    mod calls;
    mod file_programs;
    mod socket_programs;
}

use crate::{Programs, Transcript};
use seaworthy_sim::Sweep;
use seaworthy_tokio::server::{Error, Host, Process};
use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;
use std::sync::{Mutex, OnceLock};
use std::{env, fs, panic};

/// The plans for both nodes.
static PLANS: OnceLock<[String; 2]> = OnceLock::new();

/// The JSON for each step. A run that fails is repeated, and must not add to it.
static RESULTS: Mutex<BTreeMap<u64, String>> = Mutex::new(BTreeMap::new());

pub(crate) async fn interpreter(host: &Host) -> Result<Transcript, Error> {
    simulated::plans::follow(&PLANS.get().unwrap()[host.node().id() as usize - 1], keep_result).await;
    Ok(Vec::new())
}

fn keep_result(step: u64, result: String) {
    RESULTS.lock().unwrap().entry(step).or_insert(result);
}

/// The check starts this test again for each of its runs, with a variable that names a folder.
#[test]
fn the_kernel_behaves_as_linux() {
    let plan = |folder: &str, node: u8| fs::read_to_string(format!("{folder}/n{node}.json")).unwrap();
    let ending = if let Ok(folder) = env::var("NATIVE_PLANS") {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(real::plans::follow(&plan(&folder, 1), keep_result));
        Ok(())
    } else if let Ok(folder) = env::var("SIMULATED_PLANS") {
        PLANS.set([1, 2].map(|node| plan(&folder, node))).unwrap();
        let sweep = || Sweep::<Process<Programs>>::file(format!("{folder}/scenario.json"));
        panic::catch_unwind(|| sweep().inject("interpreter").seeds(0..1).assert_holds())
    } else {
        let check = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/kernels/check");
        return assert!(
            Command::new(check).arg(env::current_exe().unwrap()).arg("tokio").status().unwrap().success()
        );
    };
    RESULTS.lock().unwrap().iter().for_each(|(step, result)| println!("step {step}: {result}|"));
    ending.unwrap();
}
