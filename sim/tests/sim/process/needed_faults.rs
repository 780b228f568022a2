//! A report names a fault as the cause only if the failure needs it.

use super::system_files::{system, write_scenario};

const POWER_LOSS: &str =
    r#""timeline": [{"at": "500ms", "do": {"crash": [1]}}, {"at": "600ms", "do": {"restart": [1]}}]"#;

/// The report about a program that fails its second start unless `condition` holds. It syncs neither its pid files nor its state.
fn report(condition: &str) -> String {
    let directory = system(&format!(
        "start = '[ ! -e /data/seen ] || {condition} || {{ echo cannot read state; exit 1; }}; touch /data/seen; sync; \
         for i in 1 2 3 4 5 6; do seq 999 >/data/$i.pid; done; echo 1 >/data/state; sleep 99'"
    ));
    write_scenario(&directory, POWER_LOSS);
    let printed = directory.run("sweep x.json --seeds 8 --max-failures 1 --jobs 1").expect(1, "").stdout;
    Vec::from_iter(printed.split_whitespace()).join(" ")
}

#[test]
fn the_losses_of_a_power_loss_are_not_blamed_if_the_start_fails_without_them_too() {
    require!(linux_host);
    let text = report("false");
    assert!(text.contains("its process ended (power loss)") && !text.contains("undid"), "{text}");
}

#[test]
fn the_lost_file_that_matters_is_named_first() {
    require!(linux_host);
    let text = report("[ -s /data/state ]");
    let (_, losses) = text.split_once("a power loss undid what it had not synced:").expect(&text);
    assert!(losses.split(';').next().unwrap().contains("/data/state"), "{text}");
}
