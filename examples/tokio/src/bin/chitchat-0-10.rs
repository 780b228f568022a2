//! chitchat 0.10.0, in which a late answer makes a node panic (its issue 178).

#[path = "../chitchat_glue.rs"]
mod glue;

use chitchat::{ChitchatConfig, ChitchatId, FailureDetectorConfig};
use chitchat_old as chitchat;
use seaworthy_tokio::server::Process;

const NAME: &str = "chitchat 0.10.0";

fn main() -> std::process::ExitCode {
    seaworthy_sim::System::<Process<glue::Glue>>::new().main()
}

fn config(id: ChitchatId, seed_nodes: Vec<String>, detector: FailureDetectorConfig) -> ChitchatConfig {
    ChitchatConfig {
        listen_addr: id.gossip_advertise_addr,
        chitchat_id: id,
        cluster_id: "cluster".into(),
        gossip_interval: glue::INTERVAL,
        seed_nodes,
        failure_detector_config: detector,
        marked_for_deletion_grace_period: glue::GRACE_PERIOD,
        catchup_callback: None,
        extra_liveness_predicate: None,
    }
}
