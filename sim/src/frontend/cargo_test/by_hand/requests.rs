//! Assigns each request of a by-hand test to an idle client, and remembers the request's answer.

use super::timeline::Timeline;
use seaworthy_core::Application;
use seaworthy_engine::base::history::ClientId;
use seaworthy_engine::engine::specification::TextForm;
use seaworthy_engine::scenarios::model::Action;
use seaworthy_engine::scenarios::scalar::Target;

/// A request that [`Sim::send`](super::Sim::send) has begun. Pass it to [`Sim::answer`](super::Sim::answer).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SentRequest(usize);

/// A command of the application `A`, either as a value or as the text that a scenario would have, such as `"SET a 1"`.
///
/// The compiler infers `Form`, which only keeps the two implementations apart.
pub trait IntoCommand<A: Application, Form> {
    #[doc(hidden)]
    fn into_text(self, form: &TextForm<A>) -> String;
}

impl<A: Application> IntoCommand<A, ()> for A::Command {
    fn into_text(self, form: &TextForm<A>) -> String {
        (form.command)(&self)
    }
}

impl<A: Application, Text: AsRef<str>> IntoCommand<A, String> for Text {
    fn into_text(self, _: &TextForm<A>) -> String {
        self.as_ref().to_owned()
    }
}

pub(super) struct Requests<Answer> {
    all: Vec<Request<Answer>>,
    /// The latest request of each client, starting with the first client after the workload's own.
    latest: Vec<SentRequest>,
}

enum Request<Answer> {
    /// This client's latest request. The live run holds its answer.
    OfClient(ClientId),
    Ended(Option<Answer>),
}

impl<Answer: Clone + 'static> Requests<Answer> {
    pub(super) fn new() -> Self {
        Self { all: Vec::new(), latest: Vec::new() }
    }

    /// Sends a command. It reuses an idle client if there is one, because a new client must first open a session.
    #[track_caller]
    pub(super) fn send(
        &mut self,
        timeline: &mut Timeline<'_>,
        command: String,
        node: Option<Target>,
        stay: bool,
    ) -> SentRequest {
        let request = SentRequest(self.all.len());
        let idle_client = self.latest.iter().position(|latest| self.has_ended(timeline, *latest));
        let position = idle_client.unwrap_or(self.latest.len());
        if let Some(&previous) = self.latest.get(position) {
            // The live run only holds a client's last answer, so copy it before the client is reused.
            self.all[previous.0] = Request::Ended(self.answer(timeline, previous));
            self.latest[position] = request;
        } else {
            self.latest.push(request);
        }
        let workload_clients =
            timeline.run.scenario().workload.as_ref().map_or(0, |workload| workload.clients);
        let client = workload_clients + 1 + position as u32;
        self.all.push(Request::OfClient(ClientId(client)));
        timeline.act(Action::Invoke { client, command, node, stay, read: None });
        request
    }

    pub(super) fn has_ended(&self, timeline: &Timeline<'_>, request: SentRequest) -> bool {
        match self.all[request.0] {
            Request::OfClient(client) => !timeline.run.is_busy(client),
            Request::Ended(_) => true,
        }
    }

    pub(super) fn answer(&self, timeline: &Timeline<'_>, request: SentRequest) -> Option<Answer> {
        match &self.all[request.0] {
            Request::OfClient(client) if timeline.run.is_busy(*client) => None,
            Request::OfClient(client) => {
                let answer = timeline.run.last_answer(*client)?;
                Some(answer.downcast_ref::<Answer>().expect("the run has the system's application").clone())
            }
            Request::Ended(answer) => answer.clone(),
        }
    }
}
