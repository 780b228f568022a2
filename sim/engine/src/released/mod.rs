//! Released methods on this crate's types that the engine itself no longer uses. All other released items are in the
//! `released` folder of `seaworthy-sim`.

mod scenario;
mod world;
mod members;
