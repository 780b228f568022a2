//! Connects servers to the engine, by implementing its `Nodes` trait. Each method hands over to the module that does
//! the work.

use crate::event::ServerEvent;
use crate::{ServerRun, Servers};
use seaworthy_core::Application;
use seaworthy_engine::engine::network::Owner;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::{Ending, Recording};
use seaworthy_engine::engine::workload::ClientEffect;
use seaworthy_engine::engine::world::{Admission, Nodes, SettleReason, StepResult, Stop, World};
use seaworthy_engine::interface::replica::{InputOf, Replica};
use seaworthy_engine::scenarios::UnusedPart;
use seaworthy_engine::scenarios::model::Action;
use seaworthy_wire::host::HostEvent;

impl<R: Replica> Nodes for Servers<R> {
    type Replica = R;
    type Event = ServerEvent<<R::Application as Application>::Command>;

    const SHOW_TERMS_AND_MEMBERS: bool = false;

    fn start(world: &mut World<'_, Self>) -> StepResult {
        ServerRun { world }.start()
    }

    fn boot(world: &mut World<'_, Self>, node: usize, begins_run: bool) -> StepResult {
        ServerRun { world }.boot(node, begins_run)
    }

    fn step(world: &mut World<'_, Self>, node: usize, input: InputOf<R>) {
        ServerRun { world }.give_input(node, input);
    }

    fn carry_out(world: &mut World<'_, Self>, node: usize) -> StepResult {
        ServerRun { world }.apply_server_effects(node)
    }

    fn stop(world: &mut World<'_, Self>, node: usize, how: Ending) -> StepResult {
        match how {
            Ending::PowerLoss => ServerRun { world }.crash(node),
            _ => ServerRun { world }.end_process(node, how),
        }
    }

    fn handle(world: &mut World<'_, Self>, event: Self::Event) -> StepResult {
        ServerRun { world }.handle_server_event(event)
    }

    fn on_client(world: &mut World<'_, Self>, effect: ClientEffect<R::Application>) -> StepResult {
        ServerRun { world }.on_client(effect)
    }

    fn admit(world: &mut World<'_, Self>, aimed: Vec<Action>) -> Admission {
        let refusal =
            if world.nodes.tests.exist() { UnusedPart::HeldByTests } else { UnusedPart::TooManyDown };
        Admission { actions: ServerRun { world }.within_limit(aimed), refusal }
    }

    fn apply(world: &mut World<'_, Self>, owner: Owner, action: &Action) -> StepResult {
        ServerRun { world }.apply_resolved_action(owner, action)
    }

    fn heal(world: &mut World<'_, Self>) -> StepResult {
        ServerRun { world }.heal_everything()
    }

    fn settle(world: &mut World<'_, Self>, reason: SettleReason) -> StepResult {
        let mut run = ServerRun { world };
        match reason {
            SettleReason::AfterEvent => run.check_settled(),
            SettleReason::Deadline => run.on_liveness_deadline(),
            SettleReason::BeforeEnd => run.end_or_go_on(),
        }
    }

    fn finish(world: &mut World<'_, Self>, stop: Stop) -> (RunReport, Recording) {
        ServerRun { world }.finish(stop)
    }
}

impl<R: Replica> ServerRun<'_, '_, R> {
    fn handle_server_event(
        &mut self,
        event: ServerEvent<<R::Application as Application>::Command>,
    ) -> Result<(), Stop> {
        match event {
            ServerEvent::Request { client, node, token, request } => {
                self.perform(client, node, token, request)
            }
            ServerEvent::Arrival(packet) => self.receive_packet(packet),
            ServerEvent::Alarm(alarm) => self.wake_stream(alarm),
            ServerEvent::Wake(host) => match host.node() {
                Some(node) => self.wake_node(node),
                None => self.wake_client_host(host),
            },
            ServerEvent::ClientTimeout { host, timer_id } => self.on_client_timer(host, timer_id),
            ServerEvent::SharedStartDue => {
                self.end_shared_start_if_due();
                Ok(())
            }
            ServerEvent::LeaderNeeded => {
                self.tell_nodes(&HostEvent::PollLeader);
                Ok(())
            }
            ServerEvent::FirstStarts => self.make_first_starts(),
            ServerEvent::Tests => self.advance_tests(),
            ServerEvent::SyncDue(node) => self.end_due_sync(node),
            ServerEvent::Supervision { node, incarnation } => self.supervise(node, incarnation),
            ServerEvent::MemberStep { after } => self.attempt_step(after),
            ServerEvent::InterruptionOver { node, incarnation, pause } => {
                self.end_interruption(node, incarnation, pause)
            }
            ServerEvent::StopDeadline { node, incarnation } => self.on_stop_deadline(node, incarnation),
        }
    }
}
