//! The least simulator for one host: time passes, syncs succeed, and nobody connects.

use seaworthy_wire::commands::{COMMANDS_VARIABLE, Commands};
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Write};
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::process::CommandExt;
use std::process::{Child, ChildStdout, Command, Stdio};

/// A host that runs one shell command.
pub(crate) struct Host {
    pub(crate) process: Child,
    outputs: Option<BufReader<ChildStdout>>,
    /// In microseconds.
    pub(crate) now: u64,
    /// The steps so far, if `stall` fires in every other one.
    pub(crate) steps: Option<u64>,
    pub(crate) run: Run,
    /// The first input.
    start: Value,
}

/// What a host has reported.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Run {
    pub(crate) log: Vec<String>,
    pub(crate) marks: Vec<String>,
    pub(crate) notes: Vec<String>,
    pub(crate) calls: Vec<Value>,
    pub(crate) replies: Vec<Value>,
    pub(crate) last: Value,
}

/// Runs a command to its end.
pub(crate) fn run(command: &str, seed: u64) -> Run {
    Host::start(command, seed, &[]).finish()
}

impl Host {
    /// The command line that starts the host's program.
    pub(crate) fn command_line(command: &str) -> Vec<String> {
        let start = json!(format!("set +e; cd /data; {command}"));
        // With a guarantee, the exit code 0 ends the host too.
        Self::command_line_of_file(&format!("guarantee = 'linearizability'\nstart = {start}"))
    }

    fn command_line_of_file(keys: &str) -> Vec<String> {
        let mut commands: Commands = toml::from_str(keys).expect("the keys are valid");
        // A command starts in this folder, which must be the same in each run.
        commands.folder = env!("CARGO_TARGET_TMPDIR").into();
        let variable = format!("{COMMANDS_VARIABLE}={}", json!(commands));
        vec!["env".into(), variable, env!("CARGO_BIN_EXE_linux-host").into()]
    }

    pub(crate) fn start(command: &str, seed: u64, variables: &[(&str, &str)]) -> Self {
        Self::spawn(Self::command_line(command), variables, (1, seed), json!({}), None)
    }

    /// `launcher` gets the command line of the host as its arguments.
    pub(crate) fn launched_by(launcher: &str, command: &str) -> Self {
        Self::spawn(
            [vec![launcher.into()], Self::command_line(command)].concat(),
            &[],
            (1, 1),
            json!({}),
            None,
        )
    }

    pub(crate) fn with_stalls(command: &str, seed: u64) -> Self {
        Self::spawn(Self::command_line(command), &[], (1, seed), json!({}), Some(0))
    }

    /// The host with this number, and these [`Commands`] as TOML. `fields` are added to `host` of its `start`.
    pub(crate) fn of_file(keys: &str, number: u64, fields: Value) -> Self {
        Self::spawn(Self::command_line_of_file(keys), &[], (number, 1), fields, None)
    }

    fn spawn(
        line: Vec<String>,
        variables: &[(&str, &str)],
        (number, seed): (u64, u64),
        mut fields: Value,
        steps: Option<u64>,
    ) -> Self {
        let mut program = Command::new(&line[0]);
        program.args(&line[1..]).envs(variables.iter().copied());
        program.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut process = program.spawn().expect("the host starts");
        let outputs = process.stdout.take().map(BufReader::new);
        let size = 1 << 30;
        let root = json!({"file": 1, "kind": "directory", "mode": 0o755});
        let mut start = json!({"type": "start", "node": number, "seed": seed, "nodes": [1], "host": {
            "is_blank": true, "keeps_log": true, "disk_size": size, "max_data": size, "max_log": size,
            "window": 1 << 18, "next_file": 2, "files": [root],
        }});
        for (name, value) in fields.as_object_mut().expect("they are an object") {
            start["host"][name] = value.take();
        }
        let mut host = Self { process, outputs, now: 0, steps, run: Run::default(), start: start.clone() };
        host.send(start);
        host
    }

    /// After an output. The same process starts again, with a blank disk.
    pub(crate) fn restart(&mut self) {
        self.send(json!({"type": "reset"}));
        self.receive();
        assert_eq!(std::mem::take(&mut self.run).last, json!({}));
        self.send(self.start.clone());
    }

    pub(crate) fn send(&mut self, mut input: Value) {
        input["now"] = self.now.into();
        if let Some(steps) = self.steps.as_mut().filter(|_| input["type"] != "copy") {
            input["fires"] = if steps.is_multiple_of(2) { json!(["stall"]) } else { json!([]) };
            *steps += 1;
        }
        let pipe = self.process.stdin.as_mut().expect("the input is open");
        pipe.write_all(format!("{input}\n").as_bytes()).expect("the host reads its input");
    }

    pub(crate) fn receive(&mut self) {
        let mut line = String::new();
        self.outputs
            .as_mut()
            .expect("the output is open")
            .read_line(&mut line)
            .expect("the host prints text");
        let output: Value = serde_json::from_str(&line).expect("the host prints JSON");
        assert_eq!(output["internal_error"], Value::Null);
        let texts =
            |field: &str| serde_json::from_value::<Vec<String>>(output[field].clone()).unwrap_or_default();
        self.run.log.extend(texts("log"));
        self.run.marks.extend(texts("marks"));
        self.run.notes.extend(texts("notes"));
        self.run.calls.extend(output["calls"].as_array().into_iter().flatten().cloned());
        self.run.replies.extend(output["replies"].as_array().into_iter().flatten().cloned());
        self.run.last = output;
    }

    /// Answers the last output. Returns `false` if nothing more can happen.
    pub(crate) fn answer(&mut self) -> bool {
        let calls = self.run.last["calls"].as_array().into_iter().flatten();
        let syncs = calls.filter(|call| call["type"] == "sync" || call["type"] == "sync_data");
        let events = Vec::from_iter(syncs.map(|call| json!({"type": "synced", "id": call["id"]})));
        match self.run.last["deadline"].as_u64() {
            _ if !events.is_empty() => self.now += 1,
            Some(deadline) => self.now = deadline,
            None => return false,
        }
        self.send(json!({"type": "events", "events": events}));
        true
    }

    /// After an output. Its `process` only leads the group; the copy ends when its input closes.
    pub(crate) fn copy(&mut self) -> Option<Self> {
        let [(stdin, input), (outputs, stdout)] =
            [(); 2].map(|()| std::io::pipe().expect("a pipe can be made"));
        let mut process = Command::new("sleep").arg("600").process_group(0).spawn().expect("`sleep` starts");
        let [from, to] =
            [stdin.as_raw_fd(), stdout.as_raw_fd()].map(|fd| format!("/proc/{}/fd/{fd}", std::process::id()));
        self.send(json!({"type": "copy", "stdin": from, "stdout": to, "stderr": "/dev/null", "group": process.id()}));
        process.stdin = Some(OwnedFd::from(input).into());
        let outputs = Some(BufReader::new(OwnedFd::from(outputs).into()));
        let copy = Self {
            process,
            outputs,
            now: self.now,
            steps: self.steps,
            run: self.run.clone(),
            start: self.start.clone(),
        };
        self.receive();
        let answer = std::mem::replace(&mut self.run.last, copy.run.last.clone());
        (answer["copied"] == true).then_some(copy)
    }

    /// Sends an input, and goes on until the host has done what is awaited, or nothing more can happen.
    pub(crate) fn send_and_await(&mut self, input: Value, is_done: impl Fn(&Run) -> bool) {
        self.send(input);
        self.receive();
        while !is_done(&self.run) && self.answer() {
            self.receive();
        }
    }

    /// Closes the host's pipes, as happens when the simulator is killed.
    pub(crate) fn close_pipes(&mut self) {
        self.process.stdin = None;
        self.outputs = None;
    }

    pub(crate) fn finish(mut self) -> Run {
        self.receive();
        while self.answer() {
            self.receive();
        }
        std::mem::take(&mut self.run)
    }
}

impl Run {
    pub(crate) fn calls_of(&self, types: &[&str]) -> Vec<Value> {
        self.calls.iter().filter(|call| types.iter().any(|name| call["type"] == *name)).cloned().collect()
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
