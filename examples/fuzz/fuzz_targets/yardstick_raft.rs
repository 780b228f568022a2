#![no_main]

seaworthy_sim::fuzz_message_orders!(yardstick_raft::system());
