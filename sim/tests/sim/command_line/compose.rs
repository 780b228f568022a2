//! `new --compose`, with the JSON that Compose prints.

use crate::program::CommandResult;
use crate::test_directory::TestDirectory;
use serde_json::{Value, json};
use std::fs;

fn convert(directory: &TestDirectory, services: Value) -> CommandResult {
    let folder = directory.path("").canonicalize().unwrap();
    fs::write(directory.path("key"), "secret").unwrap();
    let project = json!({"name": "shop", "services": services, "secrets": {"key": {"file": "HERE/key"}}});
    fs::write(directory.path("c.json"), project.to_string().replace("HERE", folder.to_str().unwrap()))
        .unwrap();
    directory.run("new --compose c.json")
}

#[test]
fn each_service_becomes_a_role_and_no_file_is_overwritten() {
    require!(unix);
    let directory = TestDirectory::new();
    let services = json!({
        "db": {
            "image": "postgres:15", "restart": "always", "ports": [{"target": 5432}], "container_name": "shop-db",
            "networks": {"default": {"aliases": ["pg"], "ipv4_address": "10.20.20.2"}}, "secrets": [{"source": "key"}],
            "volumes": [{"type": "volume", "source": "data", "target": "/var/lib/db"}], "tmpfs": ["/cache:size=1m"],
        },
        "migrate": {
            "image": "tool@sha256:12", "entrypoint": [], "command": ["migrate"], "healthcheck": {"disable": true},
            "depends_on": {"db": {"condition": "service_healthy"}}, "annotations": {"com.antithesis.exclude.faults": "all"},
        },
        "web": {
            "build": {"context": "HERE"}, "deploy": {"replicas": 2, "restart_policy": {}, "resources": {}}, "links": ["db:sql"],
            "depends_on": {"migrate": {"condition": "service_completed_successfully"}}, "user": "app", "privileged": false,
            "healthcheck": {"test": ["CMD-SHELL", "curl $$HOSTNAME"], "interval": "1s"},
            "labels": {"com.antithesis.exclude_from_faults": "network, pause"},
            "environment": {"ANTITHESIS_OUTPUT_DIR": "/out", "MODE": "test", "UNSET": null},
            "volumes": [{"type": "bind", "source": "HERE", "target": "/app", "read_only": true},
                {"type": "bind", "source": "HERE/uploads", "target": "/uploads"}],
        },
        "worker.test": {
            "init": true, "post_start": [{"command": ["mkdir", "$$A"], "user": "root", "environment": {"A": "$$b"}}],
            "image": "tool", "restart": "on-failure:3", "depends_on": {"db": {"condition": "service_started"}},
        },
    });
    let printed = convert(&directory, services).expect(0, "").stdout;
    let remark = "Servers need Linux on x86-64, without an emulator, so run these steps on such a machine.\n";
    assert_eq!(printed.contains(remark), cfg!(not(all(target_os = "linux", target_arch = "x86_64"))));
    let printed = printed.replace(remark, "");
    convert(&directory, json!({"a": {"image": "a"}})).expect(2, "already exists, and was not changed");
    insta::assert_snapshot!(format!(
        "{printed}\n{}",
        fs::read_to_string(directory.path("seaworthy.toml")).unwrap()
    ));
}

#[test]
fn overlapping_bind_mounts_get_a_note_if_one_is_writable() {
    require!(unix);
    for (inner, read_only, has_note) in
        [("data/out", false, true), ("data/out", true, false), ("database", false, false)]
    {
        let service = |source: &str| {
            let mount = json!({"type": "bind", "source": format!("HERE/{source}"), "target": "/files", "read_only": read_only});
            json!({"image": "a", "command": ["serve"], "volumes": [mount]})
        };
        let printed =
            convert(&TestDirectory::new(), json!({"web": service("data"), "worker": service(inner)}));
        let note = "web, worker: the mounts of ./data and ./data/out overlap, but are not shared";
        assert_eq!(printed.expect(0, "").stdout.contains(note), has_note, "{inner}");
    }
}

#[test]
fn the_json_may_have_a_byte_order_mark_or_utf_16() {
    require!(unix);
    let directory = TestDirectory::new();
    let converted = |bytes: &[u8]| {
        fs::write(directory.path("c.json"), bytes).unwrap();
        directory.run("new --compose c.json -").expect(0, "café").stdout
    };
    let text = json!({"name": "shop", "services": {"a": {"image": "a", "entrypoint": ["café"]}}}).to_string();
    let clean = converted(text.as_bytes());
    let marked = format!("\u{feff}{text}\r\n");
    assert_eq!(converted(marked.as_bytes()), clean);
    assert_eq!(converted(&Vec::from_iter(marked.encode_utf16().flat_map(u16::to_le_bytes))), clean);
}

#[test]
fn all_that_cannot_work_is_refused_by_its_name() {
    require!(bash);
    let directory = TestDirectory::new();
    let services = json!({
        "a": {"image": "a", "privileged": true, "cap_add": ["NET_ADMIN"], "network_mode": "host"},
        "b": {"image": "a", "pid": "host", "devices": [{}], "secrets": [{"source": "other"}],
            "labels": {"com.antithesis.exclude_from_faults": "netwrok"},
            "volumes": [{"type": "bind", "source": "HERE/docker.sock", "target": "/s"}]},
    });
    let parts = [
        "a: `privileged`",
        "a: `cap_add`",
        "a: `network_mode`",
        "b: `pid`",
        "b: `devices`",
        "secrets.other",
        "netwrok",
        "docker.sock",
    ];
    parts.iter().fold(convert(&directory, services), |result, part| result.expect(2, part));
    convert(&directory, json!({"a": {"image": "a", "scale": 16}})).expect(2, "it has 16 containers");
    convert(&directory, json!({"a": {"image": "a", "command": "short"}}))
        .expect(2, "the service a: invalid type");
    directory
        .shell("echo services: | seaworthy new --compose -")
        .expect(2, "not the output of `docker compose config");
    assert!(!directory.path("seaworthy.toml").exists());
}

#[test]
fn a_service_or_a_copy_of_one_can_be_the_suite() {
    require!(bash);
    let directory = TestDirectory::new();
    let web = json!({
        "image": "shop", "command": ["--all"], "restart": "always", "scale": 2, "hostname": "shop", "environment": {"A": "b"},
        "healthcheck": {"test": ["CMD", "ask"]},
    });
    fs::write(directory.path("c.json"), json!({"name": "shop", "services": {"web": web}}).to_string())
        .unwrap();
    let with =
        |option: &str| directory.shell(&format!("seaworthy new --compose c.json --suite '{option}' -"));
    let start = "count = 1\nimage = \"shop:latest\"\nsuite = true\n";
    for (option, role) in [
        ("web", format!("name = \"web\"\n{start}command = [\"--all\"]\nhostname = \"shop\"\nvariables.A")),
        ("web=A=c pytest -x", format!("name = \"suite\"\n{start}start = \"A=c pytest -x\"\nvariables.A")),
    ] {
        let file = with(option).expect(0, "").stdout;
        assert!(file.contains(&role) && file.contains("restart =") == (option != "web"), "{file}");
    }
    with("pytest").expect(2, "there is no service \"pytest\". The services are web");
    with("web=").expect(2, "needs a command after `web=`");
}

#[test]
fn the_timeout_of_a_health_check_is_kept() {
    require!(unix);
    for (timeout, line) in [("1m30s", "ready_timeout = \"90s\""), ("1.5s", "ready_timeout = \"1500ms\"")] {
        let directory = TestDirectory::new();
        let check = json!({"test": ["CMD", "true"], "timeout": timeout});
        convert(&directory, json!({"a": {"image": "a", "healthcheck": check}})).expect(0, "");
        assert!(std::fs::read_to_string(directory.path("seaworthy.toml")).unwrap().contains(line));
    }
}

#[test]
fn a_service_keeps_its_grace_period_or_gets_the_default_of_compose() {
    require!(unix);
    for (period, kept) in [(json!("2m0s"), "120s"), (json!(null), "10s"), (json!("0s"), "1ms")] {
        let directory = TestDirectory::new();
        convert(&directory, json!({"a": {"image": "a", "stop_grace_period": period}})).expect(0, "");
        let file = std::fs::read_to_string(directory.path("seaworthy.toml")).unwrap();
        assert!(file.contains(&format!("stop_grace_period = \"{kept}\"")));
    }
}

#[test]
fn a_service_keeps_its_memory_limit_in_either_form() {
    require!(unix);
    let limits = json!({"resources": {"limits": {"memory": "1073741824", "cpus": 0.5}}});
    for (key, value, kept, said) in [
        ("mem_limit", json!("52428800"), Some("50MiB"), ""),
        ("mem_limit", json!(52_428_800), Some("50MiB"), ""),
        ("mem_limit", json!("-1"), None, ""),
        ("deploy", limits, Some("1GiB"), "`deploy.resources.limits.cpus`"),
    ] {
        let directory = TestDirectory::new();
        let result = convert(&directory, json!({"a": {"image": "a", key: value}})).expect(0, said);
        assert!(!result.text().contains("mem"), "{}", result.text());
        let file = fs::read_to_string(directory.path("seaworthy.toml")).unwrap();
        let line = file.lines().find_map(|line| line.strip_prefix("memory_limit = "));
        assert_eq!(line.map(|text| text.trim_matches('"')), kept);
    }
    let wrong = json!({"a": {"image": "a", "mem_limit": "lots"}});
    convert(&TestDirectory::new(), wrong).expect(2, r#"`mem_limit`: "lots" is not a size"#);
}

#[test]
fn a_secret_or_a_config_can_come_from_the_environment_or_the_file_itself() {
    require!(linux_host);
    let directory = TestDirectory::new();
    let script =
        "echo = $(cat /run/secrets/key) $(stat -c %a:%u:%g:%s /run/secrets/key /run/secrets/empty) $(/hello)";
    let project = json!({
        "name": "shop",
        "services": {"a": {
            "image": "a", "user": "5", "command": ["sh", "-ec", script], "configs": [{"source": "hello", "mode": 0o555}],
            "secrets": [{"source": "key", "uid": "5", "gid": "6", "mode": "0400"}, {"source": "empty"}],
        }},
        "secrets": {"key": {"environment": "KEY"}, "empty": {"environment": "EMPTY"}},
        "configs": {"hello": {"content": "#!/bin/sh\necho \"$$0\"\n"}},
    });
    fs::write(directory.path("c.json"), project.to_string()).unwrap();
    directory
        .shell("EMPTY= seaworthy new --compose c.json")
        .expect(2, "`secrets.key`: the variable KEY is not set");
    directory.shell("EMPTY= KEY='$$ID' seaworthy new --compose c.json").expect(0, "");
    fs::write(directory.path("x.json"), r#"{"name": "x", "claim": "It runs.", "duration": "1s"}"#).unwrap();
    let run =
        directory.shell("sed -i.old '/^root =/d; /^image =/d' seaworthy.toml; seaworthy run x.json --trace");
    assert!(run.stdout.contains("= $$ID 400:5:6:4 444:0:0:0 /hello\n"), "{}", run.stdout);
}

#[test]
fn a_file_that_would_not_load_is_not_written() {
    require!(unix);
    let directory = TestDirectory::new();
    let waits = json!({"image": "a", "depends_on": {"a": {"condition": "service_healthy"}}});
    for (service, mistake) in [
        (
            json!({"image": "a", "healthcheck": {"disable": true}}),
            "there is no way to tell when the role \"a\" is ready",
        ),
        (json!({"image": "a", "stop_signal": "SIGNONE"}), "there is no signal"),
        (
            json!({"image": "a", "scale": 2, "networks": {"n": {"ipv4_address": "10.9.0.2"}}}),
            "exactly one node",
        ),
        (json!({"image": "a", "environment": {"A": "a".repeat(1 << 20)}}), "larger than 1 MiB"),
        (json!({"image": "a", "restart": "sometimes"}), "the restart policy \"sometimes\""),
    ] {
        convert(&directory, json!({"a": service, "b": waits}))
            .expect(2, mistake)
            .expect(2, "nothing was written");
        assert!(!directory.path("seaworthy.toml").exists());
    }
}

#[test]
fn unusual_names_addresses_sizes_and_volumes_run() {
    require!(linux_host);
    let directory = TestDirectory::new();
    let variables = serde_json::Map::from_iter((0..300).map(|n| (format!("V{n}"), "v".repeat(100).into())));
    let service =
        |script: &str| json!({"image": "a", "command": ["sh", "-ec", script], "environment": variables});
    let long = "l".repeat(50);
    let mut services = json!({
        "a.b": service("sleep 99"), "a-b": service("sleep 99"), &long: service("sleep 99"),
        "leader": service("echo $$$$ >>/own/$$ID; test $$(ls /own) = $$ID; sleep 1; ls /own; sleep 99"),
        "tests": service(&format!("getent hosts a.b a-b {long} shop-a.b-1 shop-leader-2; echo always 1 $$V299 >/proc/seaworthy")),
    });
    services["a.b"]["networks"] = json!({"n": {"ipv4_address": "10.0.1.5"}});
    services["tests"]["depends_on"] = json!({"a.b": {"condition": "service_started"}});
    services["leader"]["scale"] = 2.into();
    services["leader"]["volumes"] = json!([{"type": "volume", "target": "/own"}]);
    convert(&directory, services).expect(0, "");
    fs::write(directory.path("x.json"), r#"{"name": "x", "claim": "It runs.", "duration": "2s"}"#).unwrap();
    directory
        .shell("sed -i.old '/^root =/d; /^image =/d' seaworthy.toml; seaworthy run x.json")
        .expect(0, "");
}

#[test]
fn arguments_and_variables_reach_the_program_as_they_are() {
    require!(linux_host);
    for text in ["$HOME ${IP} $$ $(id) \"a\" \\n", "'''\n[[roles]]\t\u{1b}[0m\u{7f}é # \"\"\"\\"] {
        let directory = TestDirectory::new();
        let escaped = text.replace('$', "$$");
        fs::write(directory.path("expected"), text.repeat(2)).unwrap();
        let command = ["sh", "-c", r#"printf %s "$$0$$TEXT" | cmp - expected"#, &escaped];
        convert(
            &directory,
            json!({"a": {"image": "a", "command": command, "environment": {"TEXT": escaped, "a.b": ""}}}),
        )
        .expect(0, "");
        // Without an image, the role has the programs of this machine.
        directory
            .shell("sed -i.old '/^root =/d; /^image =/d' seaworthy.toml; seaworthy process check")
            .expect(0, "");
    }
}

/// A stand-in for Compose prints the resolved project.
#[test]
fn values_that_the_compose_file_does_not_show_stay_out_of_the_system_file() {
    require!(linux_host);
    let directory = TestDirectory::new();
    let script = "echo got $$MODE $$URL $$1 $(cat /settings) && echo always false stops >/proc/seaworthy";
    let service = json!({
        "image": "a:${TAG}", "command": format!("sh -c '{script}' sh ${{ARGUMENT}}"), "configs": [{"source": "settings"}],
        "environment": ["MODE=${MODE:-test}", "URL=db://me:${PASSWORD}@db", "SAME=${SAME:-shop}", "PASSED"],
    });
    let written = json!({"services": {"a": service}, "configs": {"settings": {"content": "key = ${KEY}"}}});
    let project = json!({
        "name": "shop",
        "services": {"a": {
            "image": "a:hidden-3", "command": ["sh", "-c", script, "sh", "hidden-1"], "configs": [{"source": "settings"}],
            "environment": {"MODE": "test", "URL": "db://me:hidden$$ID@db", "SAME": "shop", "PASSED": "shop", "OF_FILE": "shop"},
        }},
        "configs": {"settings": {"content": "key = hidden-2"}},
        "x-seaworthy-variables": {"TAG": "=hidden-3", "ARGUMENT": "=hidden-1", "PASSWORD": "=hidden$$ID", "KEY": "=hidden-2", "SAME": "=shop"},
    });
    fs::write(directory.path("compose.yaml"), format!("# YAML\n{written}")).unwrap();
    fs::write(directory.path("c.json"), project.to_string()).unwrap();
    fs::write(
        directory.path("docker"),
        "#!/bin/sh\ncase $* in *--help) echo --format ;; *--no-interpolate) sed 1d compose.yaml ;; *) cat c.json ;; esac",
    )
    .unwrap();
    let convert = "chmod +x docker; umask 022; PATH=$PWD:$PATH seaworthy new --compose compose.yaml";
    directory.shell(convert).expect(0, "wrote seaworthy.secrets/values.toml");
    directory.shell(&format!("rm seaworthy.toml; {convert}")).expect(0, "");
    let text = fs::read_to_string(directory.path("seaworthy.toml")).unwrap();
    assert!(
        !text.contains("hidden") && text.contains("MODE = \"test\"") && text.contains("echo got"),
        "{text}"
    );
    assert_eq!(
        text.matches("shop").count(),
        1,
        "a value moves even if the compose file has the same text: {text}"
    );
    let modes = directory.shell("stat -c %a seaworthy.toml seaworthy.secrets seaworthy.secrets/values.toml");
    assert_eq!(modes.stdout, "644\n700\n600\n");

    fs::write(directory.path("x.json"), r#"{"name": "x", "claim": "It runs.", "duration": "1s"}"#).unwrap();
    let arrived = "got test db://me:hidden$ID@db hidden-1 key = hidden-2\n";
    directory
        .shell("sed -i.old '/^root =/d; /^image =/d' seaworthy.toml; seaworthy run x.json --trace")
        .expect(1, arrived);
    directory.run("pack -o x.pack").expect(2, "--include seaworthy.secrets\n");
    directory.run("pack -o x.pack --include seaworthy.secrets").expect(0, "/values.toml\n");
    directory.replace("seaworthy.secrets/values.toml", "a.URL", "a.OTHER");
    directory.run("run x.json").expect(2, "has no secret \"a.URL\"");
    directory.shell("rm -r seaworthy.secrets; seaworthy run x.json").expect(2, "the file cannot be read");
    directory.run("replay x.pack").expect(1, "same fingerprint");
}

#[test]
fn the_output_of_compose_leaves_no_value_of_a_command_or_a_config_in_the_system_file() {
    require!(bash);
    let directory = TestDirectory::new();
    let service = json!({
        "image": "a", "command": ["hidden", "--password", "hidden"], "configs": [{"source": "settings"}],
        "healthcheck": {"test": ["CMD-SHELL", "ask -phidden"]},
    });
    let project = json!({"name": "shop", "services": {"a": service}, "configs": {"settings": {"content": "key = hidden"}}});
    fs::write(directory.path("c.json"), project.to_string()).unwrap();
    directory.shell("seaworthy new --compose - <c.json").expect(0, "");
    let text = fs::read_to_string(directory.path("seaworthy.toml")).unwrap();
    assert!(!text.contains("hidden") && text.contains(r#""--password", "{{secret:"#), "{text}");
}

#[test]
fn the_system_file_of_a_private_or_piped_project_is_private() {
    require!(linux_host);
    let directory = TestDirectory::new();
    fs::write(
        directory.path("c.json"),
        json!({"name": "shop", "services": {"a": {"image": "a"}}}).to_string(),
    )
    .unwrap();
    let script = "umask 022; cat c.json | seaworthy new --compose - piped.toml >&2; chmod 600 c.json
                  seaworthy new --compose c.json private.toml >&2; stat -c %a piped.toml private.toml";
    assert_eq!(directory.shell(script).stdout, "600\n600\n");
}

#[test]
fn postgresql_is_recognized_by_a_command_that_moves_to_the_secrets() {
    require!(unix);
    for (setting, has_check) in [("fsync=on", true), ("port=5433", false)] {
        let directory = TestDirectory::new();
        let service =
            json!({"image": "vectors", "restart": "always", "command": ["postgres", "-c", setting]});
        convert(&directory, json!({"a": service})).expect(0, "because PostgreSQL cannot start");
        let file = fs::read_to_string(directory.path("seaworthy.toml")).unwrap();
        assert_eq!(file.contains("pg_isready"), has_check, "{file}");
    }
}

#[test]
fn postgresql_is_recognized_by_its_configuration() {
    require!(unix);
    let data = json!([{"type": "volume", "source": "data", "target": "/var/lib/postgresql/data"}]);
    let waits = json!({"other": {"condition": "service_started"}});
    for (volumes, depends_on, is_server, note) in [
        (data.clone(), json!({}), true, "`pg_isready` connects over TCP"),
        (json!([]), json!({}), false, "not treated as PostgreSQL"),
        (data, waits, false, ""),
    ] {
        let directory = TestDirectory::new();
        let service = json!({
            "image": "vectors", "restart": "always", "environment": {"POSTGRES_PASSWORD": "a"}, "volumes": volumes,
            "depends_on": depends_on,
        });
        convert(&directory, json!({"a": service, "other": {"image": "a"}})).expect(0, note);
        let file = fs::read_to_string(directory.path("seaworthy.toml")).unwrap();
        assert_eq!([file.contains("pg_isready"), file.contains("kill_at")], [is_server; 2], "{file}");
    }
}
