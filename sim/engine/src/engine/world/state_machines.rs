//! The engine's own kind of nodes: state machines that send messages and write records.

use super::nodes::{Admission, SettleReason};
use super::{Nodes, StepResult, Stop, World};
use crate::base::time::Span;
use crate::engine::network::Owner;
use crate::engine::report::RunReport;
use crate::engine::trace::{Ending, Recording};
use crate::engine::workload::ClientEffect;
use crate::interface::replica::{InputOf, Replica};
use crate::scenarios::UnusedPart;
use crate::scenarios::model::Action;
use std::convert::Infallible;
use std::marker::PhantomData;

/// Nodes that are nothing more than the replica `R`, so the world already holds all their state.
pub struct StateMachines<R>(pub(super) PhantomData<R>);

impl<R: Replica> Nodes for StateMachines<R> {
    type Replica = R;
    type Event = Infallible;

    const SHOW_TERMS_AND_MEMBERS: bool = true;

    fn start(world: &mut World<'_, Self>) -> StepResult {
        world.boot_first_nodes()?;
        world.start_clients_and_faults()
    }

    fn boot(world: &mut World<'_, Self>, node: usize, begins_run: bool) -> StepResult {
        let Some(start) = world.load_disk(node, begins_run)? else { return Ok(()) };
        world.bring_up(node, start)?;
        world.check_and_carry_out(node)
    }

    #[inline(always)]
    fn step(world: &mut World<'_, Self>, node: usize, input: InputOf<R>) {
        world.give_input(node, input);
    }

    #[inline(always)]
    fn carry_out(world: &mut World<'_, Self>, node: usize) -> StepResult {
        assert!(world.effects.attachment.is_empty(), "only a server can make calls: see `Replica::RUNTIME`");
        world.apply_effects(node)
    }

    fn stop(world: &mut World<'_, Self>, node: usize, how: Ending) -> StepResult {
        world.observers.steps += 1;
        let pending = world.hosts[node].disk.pending_len();
        if matches!(how, Ending::PowerLoss) {
            world.cut_power_of_disk(node)?;
        } else {
            world.hosts[node].disk.stop();
        }
        let replica = world.hosts[node].go_down();
        world.observe_crash(node, replica, pending, None)
    }

    fn handle(_: &mut World<'_, Self>, event: Infallible) -> StepResult {
        match event {}
    }

    #[inline(always)]
    fn on_client(world: &mut World<'_, Self>, effect: ClientEffect<R::Application>) -> StepResult {
        world.apply_client_effect(effect)
    }

    fn admit(_: &mut World<'_, Self>, aimed: Vec<Action>) -> Admission {
        Admission { actions: aimed, refusal: UnusedPart::NoChange }
    }

    fn apply(world: &mut World<'_, Self>, owner: Owner, action: &Action) -> StepResult {
        world.apply_common_action(owner, action)
    }

    fn heal(world: &mut World<'_, Self>) -> StepResult {
        world.end_faults();
        let leaves_minority_down = world.scenario.liveness.surviving_quorum;
        if leaves_minority_down {
            world.shut_down_all_but_a_quorum()?;
        }
        for node in 0..world.hosts.len() {
            let id = world.hosts[node].id;
            world.repair_host(node);
            world.resume(id);
            world.restart(id)?;
        }
        world.begin_recovery(leaves_minority_down)?;
        world.set_deadline_of_recovery(Span::ZERO);
        let (judge, run) = world.judge();
        judge.watch_progress(&run);
        world.deliver_released()
    }

    #[inline]
    fn settle(world: &mut World<'_, Self>, reason: SettleReason) -> StepResult {
        match reason {
            SettleReason::AfterEvent => {
                let are_steady = true;
                world.check_settled(are_steady)
            }
            SettleReason::Deadline => world.on_liveness_deadline(),
            SettleReason::BeforeEnd => world.extend_calm_period(world.declaration.has_clients),
        }
    }

    fn finish(world: &mut World<'_, Self>, stop: Stop) -> (RunReport, Recording) {
        world.trace_lines_before_panic();
        let mut stop = world.final_stop(stop, |_| Ok(()));
        if let Stop::Violation(violation) = &mut stop {
            let evidence = &mut violation.evidence;
            evidence.has_exact_id.0 = evidence.templates.0.is_some() || evidence.kind_of_fact.is_some();
        }
        world.describe_end();
        let (report, missing_declaration) = world.report(stop, world.last_requests());
        (report, world.take_recording(missing_declaration))
    }
}
