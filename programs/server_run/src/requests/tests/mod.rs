mod jobs;

use super::deviations::{Deviation, Effect, Findings, WriteCount};
use super::*;
use seaworthy_core::types::NodeId;
use seaworthy_wire::host::StreamError;

const TESTS: u64 = 1;
const API: u64 = 2;
const REDIS: u64 = 3;
const BANK: u64 = 4;

const ORDER: [&str; 3] = ["HSET order:1 a 1", "DECR stock", "RPUSH jobs 1"];

const ENQUEUE: &str = "RPUSH jobs 1";

/// An API between its tests and Redis. Each request and each command has its own connection, whose number is also
/// the number of its stream at both ends.
#[derive(Default)]
struct Application {
    requests: Requests,
    now: Time,
    links: usize,
    /// What Redis answers to each command.
    reply: u64,
}

fn host(number: u64) -> HostId {
    NodeId::new(number).into()
}

fn party(node: u64) -> Party {
    let service = [None, Some("api"), Some("redis"), Some("bank")][node as usize - 1];
    Party { host: host(node), service: service.map(Rc::from) }
}

impl Application {
    /// Sends data on a new connection, in the current step of the caller.
    fn send(&mut self, [from, to]: [u64; 2], data: &str) -> usize {
        let link = self.links;
        self.links += 1;
        let port = if to == REDIS { 6379 } else { 0 };
        self.requests.on_connect(self.now, link, link as u64, [party(from), party(to)], port);
        self.requests.on_accept(host(to), link as u64, link);
        self.send_on(from, link, data);
        link
    }

    fn send_on(&mut self, node: u64, link: usize, data: &str) {
        self.requests.on_send(self.now, host(node), link as u64, data.as_bytes(), true);
    }

    fn step(&mut self, node: u64, event: HostEvent) {
        self.requests.end_step();
        self.requests.on_event(self.now, host(node), &event, &|link| Some(link as u64));
    }

    fn receive(&mut self, node: u64, link: usize) {
        self.step(node, HostEvent::Received { stream: link as u64, data: Vec::new() });
    }

    /// A line break in `request` is followed by its body.
    fn begin(&mut self, request: &str) -> usize {
        self.requests.end_step();
        let (line, body) = request.split_once('\n').unwrap_or((request, ""));
        let link = self.send([TESTS, API], &format!("{line} HTTP/1.1\r\n\r\n{body}"));
        self.receive(API, link);
        link
    }

    fn call(&mut self, command: &str) -> usize {
        self.send([API, REDIS], &format!("{command}\r\n"))
    }

    fn serve_at_redis(&mut self, link: usize) {
        self.receive(REDIS, link);
        self.send_on(REDIS, link, &format!(":{}\r\n", self.reply.max(1)));
    }

    fn complete(&mut self, caller: u64, link: usize) {
        self.serve_at_redis(link);
        self.receive(caller, link);
    }

    /// A command is lost if it begins with `!`, gets no reply if it begins with `?`, and loses its reply if it begins with `~`.
    fn execute(&mut self, commands: &[&str]) {
        for command in commands {
            let link = self.call(command.trim_start_matches(['!', '?', '~']));
            match command.as_bytes()[0] {
                b'!' => {}
                b'?' => self.receive(REDIS, link),
                b'~' => self.serve_at_redis(link),
                _ => {
                    self.complete(API, link);
                    continue;
                }
            }
            self.step(API, HostEvent::Failed { stream: link as u64, error: StreamError::Reset });
        }
    }

    fn answer(&mut self, service: u64, link: usize, status: u16) {
        self.send_on(service, link, &format!("HTTP/1.1 {status} X\r\n\r\n"));
    }

    fn handle(&mut self, request: &str, commands: &[&str], status: u16) -> &mut Self {
        let link = self.begin(request);
        self.execute(commands);
        self.answer(API, link, status);
        self
    }

    /// Calls the bank, which counts the charge if it accepts it. The body follows the headers, and the reply is still on its way.
    fn charge(&mut self, card: u64, status: u16) -> usize {
        let link = self.send([API, BANK], "POST /charges HTTP/1.1\r\n\r\n");
        self.send_on(API, link, &card.to_string());
        self.serve_at_bank(link, status == 200, status);
        link
    }

    fn serve_at_bank(&mut self, link: usize, stores: bool, status: u16) {
        self.receive(BANK, link);
        if stores {
            let write = self.send([BANK, REDIS], "INCR charges\r\n");
            self.complete(BANK, write);
        }
        self.answer(BANK, link, status);
    }

    fn with_one_order() -> Self {
        let mut application = Self::default();
        application.handle("POST /orders/1", &ORDER, 200);
        application
    }

    /// For each deviation, its work, what has happened unless it is half done, and its writes.
    fn verdict(&mut self) -> Vec<String> {
        let labels =
            |writes: &[WriteCount]| Vec::from_iter(writes.iter().map(|it| it.label.as_str())).join(", ");
        let Findings { deviations, counts, .. } = self.requests.compare(Time::ZERO, Some(Time::ZERO));
        self.requests.counts = counts;
        let text = |it: Deviation| match it.effect {
            Effect::HalfDone { .. } => format!("{}: {}", it.work, labels(&it.writes)),
            effect => format!("{}: {effect:?} {}", it.work, labels(&it.writes)),
        };
        deviations.into_iter().map(text).collect()
    }

    /// Executes commands that no request has caused.
    fn work(&mut self, commands: &[&str]) -> &mut Self {
        self.requests.end_step();
        self.execute(commands);
        self
    }

    /// Two rounds of tests without faults, in each of which a request adds a job that the `worker` then does.
    fn with_jobs(worker: &[&str]) -> Self {
        let mut application = Self::default();
        for _ in 0..2 {
            application.requests.begin_round();
            application.handle("POST /jobs", &[ENQUEUE], 200).work(worker);
        }
        application.requests.end_calm(false);
        application
    }
}

/// Each row has the commands of a second order, which then replies with `status`, and what is reported about it.
#[track_caller]
fn assert_second_orders(status: u16, table: &[(&[&str], Option<&str>)]) {
    for (commands, expected) in table {
        let verdict = Application::with_one_order().handle("POST /orders/2", commands, status).verdict();
        let expected = expected.map(|it| format!("POST /orders/#: {it}"));
        assert_eq!(verdict, expected.as_slice(), "{commands:?}");
    }
}

#[test]
fn a_failed_request_is_half_done_only_if_one_write_is_certainly_made_and_another_certainly_not() {
    let [insert, take, _] = ORDER;
    assert_second_orders(
        500,
        &[
            (&[insert, "!DECR stock"], Some("DECR stock, RPUSH jobs")),
            (&[insert, "?DECR stock"], Some("RPUSH jobs")),
            (&["!HSET order:2 a 1"], None),
            (&[insert, take, "?RPUSH jobs 2"], None),
            (&[insert, "!DECR stock", "DEL order:1"], None),
        ],
    );
}

#[test]
fn a_request_is_compared_with_its_own_operation_whatever_its_path_is_called() {
    let [credit, debit] = ["HSET to a 1", "HSET from a 1"];
    for path in ["/account", "/accounts"] {
        let request = |action: &str| format!("POST {path}\n{{\"action\": \"{action}\"}}");
        let count_deviations = |first_writes: &[&str], failing_action: &str| {
            let mut application = Application::default();
            application.handle(&request("first"), first_writes, 200);
            application.handle(&request("second"), &[credit, debit], 200);
            application.handle(&request(failing_action), &[credit], 500).verdict().len()
        };
        assert_eq!(count_deviations(&[credit], "second"), 1, "{path}");
        assert_eq!(count_deviations(&[credit], "first"), 0, "{path}");
        assert_eq!(count_deviations(&[credit], "new"), 0, "{path}");
        assert_eq!(count_deviations(&[credit, debit], "new"), 1, "{path}");
    }
}

#[test]
fn three_names_for_the_same_work_do_not_make_its_writes_bookkeeping() {
    for path in ["/payment", "/payments"] {
        let request = |method: &str| format!("POST {path}\n{{\"method\": \"{method}\"}}");
        let mut application = Application::default();
        for method in ["card", "bank", "cash"] {
            application.handle(&request(method), &ORDER, 200);
        }
        assert_eq!(application.handle(&request("card"), &ORDER[..1], 500).verdict().len(), 1, "{path}");
    }
}

#[test]
fn each_call_belongs_to_the_request_whose_packet_caused_it() {
    let mut application = Application::with_one_order();
    application.begin("POST /orders/2");
    let of_order = application.call(ORDER[0]);
    application.begin("POST /notes");
    application.call("GET notes");
    application.complete(API, of_order);
    application.execute(&ORDER[1..2]);
    application.requests.on_end_of(Time::ZERO, party(API));
    assert_eq!(application.verdict(), ["POST /orders/#: RPUSH jobs"]);
}

#[test]
fn a_request_goes_on_after_a_sleep() {
    let mut application = Application::with_one_order();
    let link = application.begin("POST /orders/2");
    application.execute(&ORDER[..1]);
    application.requests.end_step();
    application.execute(&ORDER[1..2]);
    application.answer(API, link, 500);
    assert_eq!(application.verdict(), ["POST /orders/#: RPUSH jobs"]);
}

#[test]
fn a_write_that_every_kind_of_request_makes_is_ignored() {
    let mut application = Application::default();
    application.handle("GET /orders", &["INCR visits"], 200);
    application.handle("POST /notes", &["INCR visits", "SADD notes 1"], 200);
    assert!(application.handle("POST /notes", &["INCR visits", "!SADD notes 2"], 500).verdict().is_empty());
}

#[test]
fn a_retry_completes_a_request_unless_it_doubles_a_write() {
    for (made, is_completed) in [(1, true), (2, false)] {
        let mut application = Application::with_one_order();
        application.handle("POST /orders/2", &ORDER[..made], 500).handle("POST /orders/2", &ORDER, 200);
        assert_eq!(application.verdict().is_empty(), is_completed);
    }
    let mut application = Application::with_one_order();
    application.handle("POST /orders/2", &ORDER[..1], 500).requests.begin_round();
    assert_eq!(application.handle("POST /orders/2", &ORDER, 200).verdict().len(), 1);
}

#[test]
fn background_work_can_complete_a_request() {
    let mut application = Application::with_one_order();
    application.handle("POST /orders/2", &ORDER[..2], 500).requests.end_step();
    application.execute(&ORDER[2..]);
    assert!(application.verdict().is_empty());
}

#[test]
fn a_name_in_a_path_counts_as_an_id_if_it_keeps_changing() {
    let mut application = Application::default();
    application.handle("POST /users/ann/orders", &ORDER, 200).handle("POST /users/bob/orders", &ORDER, 200);
    application.handle("POST /users/eve/orders", &ORDER[..2], 500);
    assert_eq!(application.verdict(), ["POST /users/#/orders: RPUSH jobs"]);
}

#[test]
fn what_cannot_be_judged_is_reported() {
    let mut application = Application::default();
    application.handle("POST /orders", &ORDER[..1], 500).begin("POST /notes");
    let link = application.send([API, REDIS], "\x16\x03\x01");
    application.complete(API, link);
    assert!(application.verdict().is_empty());
    let counts = &application.requests.counts;
    let spared = Vec::from_iter(counts.kinds.iter().filter(|(_, kind)| !kind.was_interrupted));
    let writes = Vec::from_iter(spared.iter().filter(|(_, kind)| kind.writes).map(|(name, _)| name));
    assert_eq!((spared.len(), writes.len()), (2, 1), "{spared:?}");
    assert!(writes[0].starts_with("api → redis `HSET order:*` for `POST /orders`"), "{writes:?}");
    assert_eq!(Vec::from_iter(&counts.unreadable), ["api → redis"]);
    assert_eq!(Vec::from_iter(&counts.uncompared), ["`POST /orders` at api"]);
}

#[test]
fn a_request_that_says_goodbye_on_its_connections_is_still_an_example_of_success() {
    let mut application = Application::default();
    let request = application.begin("POST /orders/1");
    for command in ORDER {
        let link = application.call(command);
        application.complete(API, link);
        application.send_on(API, link, "QUIT\r\n");
        application.requests.on_close(Time::ZERO, host(API), link as u64);
    }
    application.answer(API, request, 200);
    let verdict = application.handle("POST /orders/2", &[ORDER[0], "?DECR stock"], 500).verdict();
    assert_eq!(verdict, ["POST /orders/#: RPUSH jobs"]);
}

#[test]
fn a_call_is_a_read_only_if_its_callee_stores_nothing_for_it() {
    for (path, stores, status, is_write) in
        [("auth", true, 200, true), ("save", false, 200, false), ("find", false, 202, true)]
    {
        let mut application = Application::default();
        application.charge(1, 200);
        for (last, answer) in [(ORDER[0], 200), ("!HSET order:2 a 1", 500)] {
            let request = application.begin("POST /orders");
            let link = application.send([API, BANK], &format!("POST /{path} HTTP/1.1\r\n\r\n"));
            application.serve_at_bank(link, stores, status);
            application.receive(API, link);
            application.execute(&[last]);
            application.answer(API, request, answer);
        }
        assert_eq!(application.verdict().len(), usize::from(is_write), "{path}");
    }
}

#[test]
fn a_successful_request_must_make_each_write_once() {
    let [insert, take, push] = ORDER;
    assert_second_orders(
        200,
        &[
            (&[insert, "!DECR stock", push], Some("Missing DECR stock")),
            (&[insert, "!DECR stock", take, push], None),
            (&[insert, "~DECR stock", take, push], Some("Doubled DECR stock")),
            (&[insert, "?DECR stock", take, push], None),
            (&["~HSET order:1 a 1", insert, take, push], None),
            (&[insert, "!DECR stock", "SADD later 1", push], None),
            (&[insert, push], None),
        ],
    );
}

#[test]
fn a_doubled_write_stays_doubled_if_its_store_ends_later() {
    let mut application = Application::with_one_order();
    let [insert, take, push] = ORDER;
    application.handle("POST /orders/2", &[insert, "~DECR stock", take, push], 200);
    application.requests.on_end_of(Time::ZERO, party(REDIS));
    assert_eq!(application.verdict(), ["POST /orders/#: Doubled DECR stock"]);
}

#[test]
fn a_key_that_expires_soon_needs_no_removal() {
    for (fill, is_missed) in [("SET price:1 5 EX 30", false), ("SETEX price:1 86400 5", true)] {
        let mut application = Application::default();
        application.handle("GET /prices/1", &[fill], 200);
        application.handle("PUT /prices/1", &["HSET item:1 a 1", "DEL price:1"], 200);
        application.handle("PUT /prices/2", &["HSET item:2 a 1", "!DEL price:2"], 200);
        assert_eq!(application.verdict().len(), usize::from(is_missed), "{fill}");
    }
}

#[test]
fn a_failed_request_that_has_only_emptied_a_cache_is_not_half_done() {
    let mut application = Application::default();
    application.handle("GET /prices/1", &["SET price:1 5 EX 86400"], 200);
    application.handle("PUT /prices/1", &["DEL price:1", "HSET item:1 a 1"], 200);
    assert!(
        application.handle("PUT /prices/2", &["DEL price:2", "!HSET item:2 a 1"], 500).verdict().is_empty()
    );
}

#[test]
fn a_request_that_cannot_even_resolve_a_name_is_no_example_of_success() {
    let mut application = Application::with_one_order();
    application.requests.begin_round();
    application.requests.on_end_of(Time::ZERO, party(REDIS));
    let verdict = application.handle("POST /orders/2", &[], 200).verdict();
    assert_eq!(verdict, ["POST /orders/#: Missing DECR stock, HSET order:*, RPUSH jobs"]);
}

#[test]
fn a_request_whose_body_follows_its_headers_is_one_write() {
    let mut application = Application::default();
    let link = application.send([TESTS, API], "POST /orders HTTP/1.1\r\n\r\n");
    application.send_on(TESTS, link, "{}");
    let outcomes = Vec::from_iter(application.requests.writes.iter().map(|write| write.outcome));
    assert_eq!(outcomes, [Outcome::Superseded, Outcome::Sent]);
}

#[test]
fn no_key_is_excused_by_its_name_or_its_namespace() {
    for key in ["stock", "metrics:orders", "shop:session:last", "v2:next_id", "attempts"] {
        let mut application = Application::default();
        let count = format!("INCR {key}");
        for (command, status) in
            [("SET shop:order:a1 1", 200), ("SET shop:order:b2 1", 200), ("!SET shop:order:c3 1", 500)]
        {
            application.requests.begin_round();
            application.handle("POST /orders", &[&count, command], status);
        }
        assert_eq!(application.verdict(), ["POST /orders: SET shop:order:*"], "{key}");
        assert!(application.requests.writes.iter().any(|write| write.change.label == count), "{key}");
    }
}

#[test]
fn a_counter_whose_value_is_passed_on_hands_out_ids() {
    for (order, is_reported) in [("HSET order:7 a 1", false), ("HSET order:9 a 1", true)] {
        let mut application = Application { reply: 7, ..Application::default() };
        application.handle("POST /orders", &["INCR n", order], 200);
        application.handle("POST /orders", &["INCR n", "!HSET order:8 a 1"], 500);
        assert_eq!(application.verdict().len(), usize::from(is_reported), "{order}");
    }
}

#[test]
fn one_write_repairs_one_request_unless_it_carries_the_values_of_both() {
    for (repair, unrepaired) in [("RPUSH jobs 1", 1), ("RPUSH jobs x7001,x7002", 0)] {
        let mut application = Application::with_one_order();
        application.handle("POST /orders/x7001", &ORDER[..2], 500);
        application.handle("POST /orders/x7002", &ORDER[..2], 500);
        assert_eq!(application.work(&[repair]).verdict().len(), unrepaired, "{repair}");
    }
}
