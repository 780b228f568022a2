//! Tests of the command line.

mod usage;
mod runs;
mod output_formats;
mod replays;
mod sweeps;
mod shrink_and_keep;
mod harm;
mod habits;
mod newcomers;
mod paths;
mod windows;
mod starters;
mod compose;
mod output_files;
mod sweep_pages;
mod campaigns;
mod known_causes;
mod failure_order;
mod error_codes;
mod marks;
mod not_judged;
mod fuzz_inputs;
mod check;
mod recorder;
mod whole_language;
mod check_guesses;
