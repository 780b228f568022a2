//! Tells the engine whether it is optimized enough to run the replicas of other crates.

pub(crate) fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-check-cfg=cfg(shared_world)");
    // At a lower level, a world here would be up to twice as slow as one in an optimized crate of the user.
    if std::env::var_os("OPT_LEVEL").is_some_and(|level| level == "2" || level == "3") {
        println!("cargo::rustc-cfg=shared_world");
    }
}
