use super::*;
use proptest::prelude::*;

#[test]
fn each_form_of_log_gives_its_level_its_message_and_its_fields() {
    use Level::{Error, Fatal, Info, Warning};
    #[rustfmt::skip]
    let lines = [
        // zap, slog, logrus, zerolog, klog and the package log
        (r#"{"level":"fatal","ts":1.7e9,"caller":"wal/wal.go:88","msg":"no log","error":"disk full"}"#, Some(Fatal), r#"fatal no log caller=wal/wal.go:# error="disk full""#),
        (r#"{ "msg" : "no log", "level" : "fatal" }"#, Some(Fatal), "fatal no log"),
        ("2030-07-23T01:20:04.120Z\terror\traft\tnode.go:7\tno log\t{\"term\": 3}", Some(Error), "error raft node.go:# no log term=#"),
        (r#"time=2030-07-23T01:20:04Z level=ERROR+4 msg="no \"big\" log" err=EOF term=3"#, Some(Error), r#"error no "big" log err=EOF term=#"#),
        ("\x1b[31mFATA\x1b[0m[0003] no log      term=3", Some(Fatal), "FATA[#] no log term=#"),
        ("1:20AM WRN no log leads=true", Some(Warning), "WRN no log leads=#"),
        (r#"E0723 01:20:04.120000      17 store.go:12] "no log" err="disk full""#, Some(Error), r#"store.go:#] "no log" err="disk full""#),
        ("2030/07/23 01:20:04 no log", None, "no log"),
        // tracing and env_logger
        ("2030-07-23T01:20:04.120Z  INFO ThreadId(03) apply{index=7}: kv::store: no log", Some(Info), "INFO apply{index=#}: kv::store: no log"),
        (r#"{"timestamp":"2030","level":"WARN","fields":{"message":"no log","term":3},"target":"kv"}"#, Some(Warning), "warn no log fields.term=# target=kv"),
        ("[2030-07-23T01:20:04Z ERROR kv::worker] no log", Some(Error), "ERROR kv::worker] no log"),
        // Logback, Spring and java.util.logging
        ("01:20:04.120 [pool-1-thread-3] ERROR kv.Store - no log", Some(Error), "ERROR kv.Store - no log"),
        ("2030-07-23 01:20:04.120  WARN 17 --- [           main] kv.Store : no log", Some(Warning), "WARN kv.Store : no log"),
        ("SEVERE: no log", Some(Error), "SEVERE: no log"),
        // Python
        ("CRITICAL:root:no log", Some(Fatal), "CRITICAL:root:no log"),
        ("2030-07-23 01:20:04,120 - kv.store - ERROR - no log", Some(Error), "kv.store ERROR no log"),
        // pino and winston
        (r#"{"level":60,"time":1,"pid":7,"hostname":"box","err":{"code":"EIO"},"msg":"no log"}"#, Some(Fatal), "fatal no log err.code=EIO"),
        (r#"error: no log {"service":"kv","timestamp":"2030-07-23"}"#, Some(Error), "error: no log service=kv"),
        // Redis and PostgreSQL
        ("101:M 23 Jul 2030 01:20:04.000 # Bad file format", None, "Bad file format"),
        ("2030-07-23 01:20:04.120 UTC [17] LOG:  no log", Some(Info), "LOG: no log"),
        ("log: I/O error, can't read a block", None, "log: I/O error, can't read a block"),
    ];
    for (line, level, template) in lines {
        let read = LogLine::read(line);
        assert_eq!((read.level, &*read.template), (level, template), "{line}");
    }
}

#[test]
fn a_field_with_several_lines_is_handed_on() {
    let line = LogLine::read(r#"{"message":"no log\nat all","stack":"Error\n    at open (a.js:1:2)"}"#);
    assert_eq!(line.template, "no log");
    assert_eq!(line.inner_lines, ["at all", "Error", "    at open (a.js:1:2)"]);
}

#[test]
fn what_varies_between_runs_is_masked() {
    #[rustfmt::skip]
    let groups: &[(&str, &[&str])] = &[
        ("no entry for key {} in the index", &["a", "b", "eb", "k2343821", "kcdedicb", "ekbjjjjjj", "counter12", "listcaaaaab", "lock03"]),
        ("no cart for user {}", &["ann", "bob"]),
        ("key {} expired", &["a", "b"]),
        ("GET /kv/{} has failed", &["a", "kcdedicb"]),
        ("cannot store {}", &["2343821", "2343821_40_qwertyuiopasdfghjklzxcvbnmqwe", "-7", "0.5", "1e-9", "0xc000012345"]),
        ("no answer after {}", &["300ms", "1m2.5s", "12µs", "1 second", "3 seconds", "1.2 MiB"]),
        ("lease ends at {}.", &["2030-07-23T01:20:04+02:00", "Tue Jul 23 01:20:04 UTC 2030", "23 Aug 2030 1:20 PM"]),
        ("dial {}: refused", &["10.0.0.1:2379", "n3:80", "fe80::abcd:1"]),
        ("request {} is lost", &["550e8400-e29b-41d4-a716-446655440000", "abcdefab-face-4bad-beef-0123456789ab", "deadbeef"]),
        ("request {} is lost", &["01ARZ3NDEKTSV4RRFFQ69G5FAV", "aXbQzTRk", "x7Gh2", "V1StGXR8_Z5jdHi6B-myT", "ann@example.org"]),
        ("no quorum in {}", &["[]", "[1]", "[1, 2, 3]", "[n1 n2]"]),
        ("no quorum in [{}]", &["node1", "node2, node3"]),
        ("no quorum in [{}]", &["Peer { id: 1, next: 7 }", "Peer { id: 2, next: 9 }, Peer { id: 3, next: 1 }"]),
        ("user '{}' has no cart", &["ann", "bob"]),
        ("no cart requestId={} tries=3", &["qwerty", "req-7", "a/b"]),
        (r#"{"msg":"no cart",{}}"#, &[r#""user":"ann","peers":[1,2]"#, r#""peers":[],"user":"bob""#]),
        ("cannot run {}", &["/home/user/kv/server", "/tmp/.tmpXq1/server"]),
        ("failed at {}", &["/a/b/store.go:12", "/c/store.go:140"]),
        ("01:20:04 [{}] ERROR no log", &["main", "http-nio-8080-exec-1", "Thread-7"]),
        ("no answer from {} in time", &["cache-1", "store-7f3a"]),
        ("cannot hand over to={} tries=3", &["cache-1", "store-2"]),
        ("the lease on {} is gone", &["carts/red", "stock/blue-7"]),
        ("the lock is held by {} again", &["billing", "mover-2"]),
        ("cannot clean partition {} yet", &["orders-1", "audit_log-12"]),
        ("cannot put \"{}\"", &["carts/red", "stock:blue", "job-7"]),
        ("key \"a\" has \"{}\"", &["on", "off"]),
        ("still held: {}", &["[]", "['red']", "['red', 'blue']"]),
        ("第{}条索引已损坏", &["7", "12", "550e8400"]),
        ("耗时{}后失败", &["12µs", "7ms"]),
        ("no cart user={}", &["张三", "ann"]),
        ("{} has no cart", &["TestUser17", "TestUser4"]),
        ("thread '{}' has ended", &["main", "tokio-runtime-worker"]),
    ];
    for (form, values) in groups {
        let templates = Vec::from_iter(values.iter().map(|value| template(&form.replacen("{}", value, 1))));
        assert!(templates.iter().all(|other| *other == templates[0]), "{templates:#?}");
    }
}

#[test]
fn what_tells_bugs_apart_stays() {
    let long = "word ".repeat(40) + "{}";
    #[rustfmt::skip]
    let pairs = [
        (r#"{"msg": "cannot apply", "error": "{}"}"#, "short read", "bad checksum"),
        (r#"{"msg":"cannot apply","err":{"type":"{}"}}"#, "TypeError", "RangeError"),
        ("level=error msg=failed op={}", "read", "write"),
        ("level=error msg=failed job={}", "expire_sessions", "rotate_keys"),
        ("write has failed: errno={}", "5", "28"),
        ("write has failed with error {}", "5", "28"),
        ("waiting for leader {}", "election", "lease"),
        ("write has failed (os error {})", "5", "28"),
        (r#"{"msg":"bad answer","statusCode":{}}"#, "404", "500"),
        ("query has failed (SQLSTATE {})", "23505", "40P01"),
        ("{} in the journal", "E11000", "E11001"),
        ("KeyError: '{}'", "term", "votes"),
        (r#"relation "{}" does not exist"#, "orders", "users"),
        (r#"missing config key "{}""#, "port", "peers"),
        (r#"called `Result::unwrap()` on an `Err` value: "{}""#, "corrupt", "closed"),
        ("Os {{ kind: {} }}", "NotFound", "StorageFull"),
        ("open /data/{}/000017.log: no such file", "wal", "index"),
        ("ERROR [{}] cannot start", "raft", "wal"),
        ("{} does not match", "crc32", "sha256"),
        ("{} has died", "worker3", "compactor1"),
        ("got {}", "Http2Exception", "Base64Exception"),
        ("cannot read from {}", "wal-7.log", "snap-7.db"),
        ("key \"a\" has no attribute '{}'", "term", "votes"),
        ("cannot open '{}'", "journal.db", "index.db"),
        ("got {}", "ErrNoKey", "ErrNoTx"),
        ("{}: nichts", "空间不足", "文件损坏"),
        ("FATAL {}", "第7条索引已损坏", "第7条日志已丢失"),
        ("FATAL {}", "스냅샷7손상", "로그7손상"),
        ("cannot send to={}", "第-3条索引", "第-3条日志"),
        ("{}ann@example.org", "无法发送到", "无法找到"),
        ("replay failed: {}", "ErrBadCRC", "ErrNoWAL"),
        ("replay failed: {}", "ErrBadCRC32", "ErrBadCRC64"),
        ("{} has failed", "TestE2ELogin", "TestS3Upload"),
        ("{} has failed", "getUserByID", "getCartByID"),
        ("got {}", "S3Error", "EC2Error"),
        (&long, "early", "late"),
    ];
    for (form, one, other) in pairs {
        assert_ne!(template(&form.replacen("{}", one, 1)), template(&form.replacen("{}", other, 1)));
    }
}

#[test]
fn the_released_masks_still_hide_what_0_1_6_hid() {
    for (line, released, current) in [
        ("FATAL 第7条索引已损坏", "FATAL #", "FATAL 第#条索引已损坏"),
        ("replay failed: ErrBadCRC", "replay failed: #", "replay failed: ErrBadCRC"),
    ] {
        assert_eq!(LogLine::read_in(Context::None, Masks::Released, line).template, released);
        assert_eq!(template(line), current);
    }
}

#[test]
fn a_random_id_is_hardly_ever_taken_for_an_identifier() {
    const ALPHABET: &[u8] = b"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
    for length in [8, 12, 20] {
        let id = |number: u64| {
            let hash = |at: u64| xxhash_rust::xxh3::xxh3_64(&(number * 100 + at).to_le_bytes()) as usize;
            String::from_iter((0..length).map(|at| char::from(ALPHABET[hash(at) % ALPHABET.len()])))
        };
        let mistaken = Vec::from_iter((0..10_000).map(id).filter(|id| telling_words::is_identifier(id)));
        assert!(mistaken.len() <= 30, "{}: {mistaken:?}", mistaken.len());
    }
}

proptest! {
    #[test]
    fn any_line_has_a_printable_template(line in r#"(key|id|msg=|level=|E0102|ERROR|/home/|'s |\\|[ -@\[\]{}aé空µ\t\x1b]){0,40}"#) {
        prop_assert!(!template(&line).contains(char::is_control));
    }
}
