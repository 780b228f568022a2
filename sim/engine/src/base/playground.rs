//! The playground runs only our Raft, and is a download. So it is compiled without what only other systems need.

/// `playground/build` sets it. Other builds for WebAssembly have the whole library.
pub const IS_PLAYGROUND: bool = cfg!(seaworthy_playground);
