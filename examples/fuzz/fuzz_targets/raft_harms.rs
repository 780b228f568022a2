#![no_main]

use seaworthy_sim::prelude::*;

seaworthy_sim::fuzz_message_orders!(System::<Raft>::new().harms_only());
