//! Runs the engine's build script, because this package compiles the engine's sources.

#[path = "../build.rs"]
mod engine;

fn main() {
    engine::main();
}
