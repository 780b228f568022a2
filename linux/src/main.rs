//! The host as a program.

seaworthy_linux::program!();
