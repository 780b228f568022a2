#![no_main]

seaworthy_sim::fuzz_message_orders!(seaworthy_sim::run::Simulator::default());
