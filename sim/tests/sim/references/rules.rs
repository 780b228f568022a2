//! The properties from the schema, and their rules from the tables of the simulator and the workloads.

use super::{NOTICE, code_list, table};
use crate::generated_files::assert_section_current;
use crate::scenarios::reference::{EXAMPLES, Reference};
use seaworthy_engine::base::property::PropertyRule;
use seaworthy_history::workloads::{Isolation, Promises, Rule};

#[test]
fn each_property_and_rule_is_listed() {
    let mut of_workloads = Rule::ALL.to_vec();
    of_workloads.sort_by_key(|rule| rule.workload().name());
    let row = |rule: Rule| [format!("`{}`", rule.name()), rule.statement().into(), waivers(rule)];
    let of_workloads =
        table(["rule", "what must hold", "waived by the option"], of_workloads.into_iter().map(row));

    let mut others = Vec::from_iter(PropertyRule::all());
    others.retain(|rule| Rule::ALL.iter().all(|listed| listed.name() != rule.name));
    others.sort_by_key(|rule| rule.name.split('.').next());
    let row = |rule: &PropertyRule| {
        let switch = if rule.is_essential { " This rule cannot be switched off." } else { "" };
        let risk = rule.risk.unwrap_or("a harm in itself");
        [
            format!("`{}`", rule.name),
            format!("{}{switch}", rule.statement),
            risk.into(),
            code_list(rule.declaration, ""),
        ]
    };
    let others =
        table(["rule", "what must hold", "if it is broken", "relaxed by"], others.into_iter().map(row));

    let properties = Reference::new(EXAMPLES).properties();
    let text = format!(
        "{NOTICE}\n{properties}\n## Rules of workloads{of_workloads}\n## Rules of processes, progress and protocols{others}"
    );
    assert_section_current("docs/properties.md", "All properties", &text);
}

/// The options of a workload under which no history breaks the rule.
fn waivers(rule: Rule) -> String {
    let is_waived = |weaken: &dyn Fn(&mut Promises)| {
        let mut promises = Promises::default();
        weaken(&mut promises);
        rule.is_waived_by(&promises)
    };
    let allow_stale_reads = |promises: &mut Promises| {
        promises.stale_register_reads = true;
        promises.stale_counter_reads = true;
    };
    let allow_repeated_deliveries = |promises: &mut Promises| {
        promises.repeated_log_deliveries = true;
        promises.repeated_queue_deliveries = true;
    };
    let flags = [
        ("stale_reads", is_waived(&allow_stale_reads)),
        ("repeated_appends", is_waived(&|it| it.repeated_appends = true)),
        ("repeated_deliveries", is_waived(&allow_repeated_deliveries)),
    ];
    let flags = flags.into_iter().filter(|(_, waives)| *waives).map(|(name, _)| name.to_owned());
    let levels = Isolation::ALL.iter().filter(|level| is_waived(&|it| it.isolation = **level));
    code_list(flags.chain(levels.map(|level| format!("isolation = {:?}", level.name()))), " or ")
}
