//! Cargo only uses the build dependencies of a package that has a build script.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
}
