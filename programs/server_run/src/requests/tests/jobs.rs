//! Background work must follow its causes.

use super::*;

#[test]
fn only_a_write_that_no_request_makes_shows_background_work() {
    for (command, is_reported) in [("GET orders", false), (ORDER[1], false), ("SADD archive 1", true)] {
        let mut application = Application::with_one_order();
        application.requests.begin_round();
        application.requests.end_step();
        application.execute(&[command]);
        application.verdict();
        let counts = &application.requests.counts;
        let unchecked = Vec::from_iter(counts.background_writers.difference(&counts.explained_writers));
        assert_eq!(unchecked == ["api"], is_reported, "{command}");
    }
}

#[test]
fn each_job_must_be_done_once() {
    let worker @ [take, result, done] = ["LMOVE jobs taken LEFT LEFT", "INCRBY total 1", "LREM taken 1 1"];
    let again = "LMOVE taken jobs LEFT LEFT";
    for (commands, expected) in [
        (&worker[..], None),
        (&[take], Some("UnfinishedJob INCRBY total, LREM taken")),
        (&[take, again, take, result, done], None),
        (&[take, result, again, take, result, done], Some("RepeatedJob INCRBY total")),
        (&[take, "SADD failed 1"], None),
    ] {
        let mut application = Application::with_jobs(&worker);
        application.handle("POST /jobs", &[ENQUEUE], 200).work(commands);
        let verdict = application.handle("POST /jobs", &[ENQUEUE], 200).work(&worker).verdict();
        assert_eq!(verdict, Vec::from_iter(expected.map(|it| format!("RPUSH jobs: {it}"))), "{commands:?}");
    }
}

#[test]
fn a_lost_job_is_not_blamed_on_an_end_after_later_jobs() {
    let worker = ["LPOP jobs", "INCRBY total 1"];
    for has_later_job in [false, true] {
        let mut application = Application::with_jobs(&worker);
        application.handle("POST /jobs", &[ENQUEUE], 200).work(&worker[..1]);
        application.now = Time::ZERO + Span::seconds(1);
        if has_later_job {
            application.handle("POST /jobs", &[ENQUEUE], 200).work(&worker);
        }
        let end = Time::ZERO + Span::seconds(2);
        application.requests.on_end_of(end, party(API));
        let deviations = application.requests.compare(end, Some(end)).deviations;
        let [lost] = &deviations[..] else { panic!("{deviations:?}") };
        assert_eq!(lost.setback.is_some(), !has_later_job, "{lost:?}");
    }
}

#[test]
fn a_write_that_excuses_an_unfinished_job_is_named_as_a_gap() {
    let worker = ["LPOP jobs", "INCRBY total 1"];
    for (commands, is_named) in
        [(&[worker[0], "SADD failed 1"][..], true), (&[worker[0], "SADD failed 1", worker[1]], false)]
    {
        let mut application = Application::with_jobs(&worker);
        assert!(application.handle("POST /jobs", &[ENQUEUE], 200).work(commands).verdict().is_empty());
        let marks = Vec::from_iter(&application.requests.counts.marks_of_failed_jobs);
        assert_eq!(marks == ["`SADD failed` by api"], is_named, "{marks:?}");
    }
}

#[test]
fn a_job_that_is_enqueued_twice_must_still_be_done_once() {
    let worker = ["LPOP jobs", "INCRBY total 1"];
    for (second, expected) in
        [(&worker[..], &["RPUSH jobs: RepeatedJob INCRBY total"][..]), (&worker[..1], &[])]
    {
        let mut application = Application::with_jobs(&worker);
        application.handle("POST /jobs", &["~RPUSH jobs 1", ENQUEUE], 200).work(&worker).work(second);
        assert_eq!(application.verdict(), expected);
    }
}

#[test]
fn a_declined_call_finishes_its_job_once() {
    let two_jobs = |application: &mut Application, calls: &[(u64, u16)]| {
        application.handle("POST /jobs", &[ENQUEUE], 200).handle("POST /jobs", &[ENQUEUE], 200);
        application.work(&["LPOP jobs", "LPOP jobs"]);
        for (card, status) in calls {
            let link = application.work(&[]).charge(*card, *status);
            application.receive(API, link);
        }
    };
    for (calls, expected) in [
        (&[(3, 402), (4, 200)][..], None),
        (&[(3, 402), (3, 402), (4, 200)], None),
        (&[(3, 402), (4, 200), (4, 200)], Some("RepeatedJob")),
        (&[(3, 402)], Some("UnfinishedJob")),
    ] {
        let mut application = Application::default();
        application.requests.begin_round();
        two_jobs(&mut application, &[(1, 402), (2, 200)]);
        application.requests.end_calm(false);
        two_jobs(&mut application, calls);
        let expected = expected.map(|it| format!("RPUSH jobs: {it} POST /charges"));
        assert_eq!(application.verdict(), Vec::from_iter(expected), "{calls:?}");
    }
}

#[test]
fn a_write_that_requests_also_make_is_named_as_a_gap() {
    let update = "SADD updated 1";
    let mut application = Application::default();
    application.requests.begin_round();
    application.handle("POST /jobs", &[ENQUEUE], 200).work(&["LPOP jobs", update]);
    application.handle("POST /confirm", &[update], 200).requests.end_calm(false);
    assert!(
        application.handle("POST /jobs", &[ENQUEUE], 200).work(&["LPOP jobs", update]).verdict().is_empty()
    );
    assert_eq!(Vec::from_iter(&application.requests.counts.shared_writes), ["`SADD updated` by api"]);
}

#[test]
fn a_lost_job_is_reported_although_requests_make_its_write_too() {
    let event = "RPUSH events 1";
    let mut application = Application::default();
    application.requests.begin_round();
    application.handle("POST /jobs", &[event, ENQUEUE], 200).work(&[event]).requests.end_calm(false);
    let link = application.links;
    application.handle("POST /jobs", &[event, ENQUEUE], 200).receive(TESTS, link);
    assert_eq!(application.verdict().len(), 1);
}

#[test]
fn a_poll_can_take_a_job_that_was_added_after_it_was_sent() {
    let mut application = Application::with_jobs(&["LPOP jobs", "INCRBY total 1"]);
    let poll = application.work(&[]).call("LPOP jobs");
    application.handle("POST /jobs", &[ENQUEUE], 200).complete(API, poll);
    assert!(application.work(&["INCRBY total 1"]).verdict().is_empty());
}

#[test]
fn one_write_may_finish_a_batch_of_jobs() {
    for (usual, batch) in [("SADD done 1", "SADD done 2 3"), ("SET cursor 1", "SET cursor 3")] {
        let mut application = Application::with_jobs(&["LPOP jobs", usual]);
        application.handle("POST /jobs", &[ENQUEUE], 200).handle("POST /jobs", &[ENQUEUE], 200);
        assert!(application.work(&["LPOP jobs", "LPOP jobs", batch]).verdict().is_empty(), "{batch}");
    }
}

#[test]
fn a_lost_message_does_no_harm_if_the_worker_finds_the_job_by_itself() {
    let request = ["HSET order:1 a 1", ENQUEUE];
    let result = "SADD shipped 1";
    for (by_hand, later, is_reported) in [
        (&[][..], &[result][..], false),
        (&[], &[], true),
        (&[result], &[result], false),
        (&[result], &[], true),
    ] {
        let mut application = Application::default();
        for _ in 0..2 {
            application.requests.begin_round();
            application.handle("POST /orders", &request, 200).work(&["LPOP jobs", result]);
            application.handle("POST /shipments", by_hand, 200);
        }
        application.requests.end_calm(false);
        application.handle("POST /orders", &[request[0], "!RPUSH jobs 2"], 200).work(later);
        assert_eq!(!application.verdict().is_empty(), is_reported, "{by_hand:?} {later:?}");
    }
}

#[test]
fn background_work_doubles_a_call_only_if_it_has_the_same_content() {
    for (card, expected) in [(2, &["POST /orders: Doubled INCR charges"][..]), (3, &[])] {
        let mut application = Application::default();
        let request = application.begin("POST /orders");
        let link = application.charge(1, 200);
        application.receive(API, link);
        application.answer(API, request, 200);
        application.begin("POST /orders");
        application.charge(2, 200);
        application.requests.on_end_of(Time::ZERO, party(API));
        application.work(&[]).charge(card, 200);
        assert_eq!(application.verdict(), expected);
    }
}
