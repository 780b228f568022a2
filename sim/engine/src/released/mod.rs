//! The released methods of this crate's types, where the engine itself uses something else. All other released items are in the
//! folder of this name in `seaworthy-sim`.

mod scenario;
mod world;
mod members;
