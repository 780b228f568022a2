//! How a run uses the real thread that executes it: panics, coroutines, Ctrl-C and global loggers.

pub mod catch_panic;
pub mod internal_error;
pub mod interleaving;
pub mod interruption;
pub mod library_lines;
pub mod work_counter;
