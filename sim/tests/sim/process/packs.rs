//! `seaworthy pack`, and the replay of its file.

use super::folders::{RUN, checkout};
use crate::test_directory::{TestDirectory, json};
use std::fs;
use std::io::Read;

const PACK: &str = "--system checkout/test/s.toml pack -o x.pack";

/// Creates a failure that depends on every kind of input.
fn failure() -> TestDirectory {
    let prepare = "mkdir ../bin list; cp /bin/cat ../bin/server; echo 7 >a; ln -s a link; echo SECRET >seen; touch list/x";
    let start =
        "start = 'echo list/*; ../bin/server link REAL/checkout/test/a; [ -e absent ] || [ ! -e seen ]'";
    let directory = checkout("/tmp", prepare, start);
    directory.run(RUN).expect(1, "VIOLATION");
    directory
}

#[test]
fn a_pack_repeats_the_run_without_its_inputs() {
    require!(linux_host);
    let directory = failure();
    let packed = directory.run(PACK).expect(0, "packed as x.pack");
    for line in [
        "/bin/server\n",
        "/s.toml\n",
        "/link (link to a)",
        "/absent (missing)",
        "/seen (file",
        "/list/x (file",
    ] {
        assert!(packed.stdout.contains(line), "{line}: {}", packed.stdout);
    }
    assert!(entries(&directory).iter().all(|(_, bytes)| bytes != b"SECRET\n"));
    directory.run(PACK).expect(2, "already exists");
    directory.shell("rm -r checkout seaworthy.out; mkdir tmp; mv x.pack any-name").expect(0, "");
    let replayed =
        directory.shell("TMPDIR=tmp seaworthy replay any-name").expect(1, "same violation, same fingerprint");
    assert!(!replayed.stderr.contains("warning"), "{}", replayed.stderr);
    assert_eq!(directory.shell("echo * tmp/*").stdout, "any-name tmp x.json tmp/*\n");
    assert_eq!(json(&directory.run("replay any-name --format json").stdout)["artifact"], "any-name");
    directory.run("--system any-name run x.json --seed 1").expect(1, "VIOLATION");
}

#[test]
fn a_pack_has_both_versions_and_the_switches_of_its_run() {
    require!(linux_host);
    let old = "echo \"name = 'test'\nstart = '. ./a'\" >../s.toml; echo 'echo always false first >/proc/seaworthy; sleep 0.1; exit 7' >../a; touch a";
    let directory = checkout("/tmp", old, "start = '. ./a'");
    fs::write(directory.path("x.json"), r#"{"name": "x", "claim": "It works.", "old_nodes": [1]}"#).unwrap();
    let options = "--upgrade-from checkout/s.toml --without first";
    directory.run(&format!("{RUN} {options}")).expect(1, "exit code 7");
    directory.run(&format!("{PACK} {options}")).expect(0, "/checkout/a\n");
    directory.shell("rm -r checkout; seaworthy replay x.pack").expect(1, "same fingerprint");
}

#[test]
fn a_replay_names_the_inputs_that_have_changed_in_a_moved_checkout() {
    require!(linux_host);
    let directory = failure();
    let replay = "seaworthy --system moved/test/s.toml replay --similar 2";
    let same = directory
        .shell(&format!("cp -r checkout moved; rm -r checkout/bin; {replay}"))
        .expect(1, "same fingerprint");
    assert!(!same.stderr.contains("warning"), "{}", same.stderr);
    let folder = directory.path("moved/test").display().to_string();
    directory
        .shell(&format!("(cd moved/test; rm seen; touch absent list/y; echo 8 >a); {replay}"))
        .expect(0, &format!("changed since the run was saved: {folder}/a, {folder}/list\n"))
        .expect(0, &format!("gone since the run was saved: {folder}/seen\n"))
        .expect(0, &format!("new since the run was saved: {folder}/absent\n"));
    directory.run("--system moved/test/s.toml pack").expect(2, "nothing to pack");
}

#[test]
fn a_private_file_is_packed_only_when_it_is_named() {
    require!(linux_host);
    let prepare = "echo A=1 >.env; chmod 600 .env; mkdir -m 700 keys; echo B=2 >keys/key";
    let directory = checkout("/tmp", prepare, "start = '. ./.env; . ./keys/key; exit 7'");
    directory.run(RUN).expect(1, "VIOLATION");
    directory.run(PACK).expect(2, "add:\n  --include checkout/test/.env\n  --include checkout/test/keys\n");
    let named = format!("{PACK} --include checkout/test/.env");
    directory.run(&named).expect(2, "add:\n  --include checkout/test/keys\n");
    assert!(!directory.path("x.pack").exists());
    directory.run(&format!("{named} --include checkout/test/keys")).expect(0, "packed as x.pack");
    assert_eq!(directory.shell("stat -c %a x.pack seaworthy.out/*").stdout, "600\n700\n");
}

#[test]
fn a_pack_replaces_only_an_intact_pack() {
    require!(linux_host);
    let directory = failure();
    let pack = "seaworthy --system checkout/test/s.toml pack";
    directory.shell(&format!("{pack} && {pack}")).expect(0, "packed as");
    directory.shell(&format!("echo mine | tee seaworthy.out/*.pack; {pack}")).expect(2, "was not changed");
}

#[test]
fn an_interrupted_export_does_not_block_the_next_one() {
    require!(linux_host);
    let directory = failure();
    let export = "seaworthy --system checkout/test/s.toml replay --export files";
    directory.shell("mkdir files; touch files/unfinished-seaworthy-export files/notes").expect(0, "");
    directory.shell(export).expect(1, "moved an unfinished export to");
    assert!(
        directory.path("files.unfinished/notes").exists() && directory.path("files/history.jsonl").exists()
    );
    directory.shell(export).expect(2, "needs a new or empty folder");
}

type Entries = Vec<(tar::Header, Vec<u8>)>;

fn entries(directory: &TestDirectory) -> Entries {
    let mut archive =
        tar::Archive::new(zstd::Decoder::new(fs::File::open(directory.path("x.pack")).unwrap()).unwrap());
    let entries = archive.entries().unwrap().map(Result::unwrap).map(|mut entry| {
        let mut bytes = Vec::new();
        entry.read_to_end(&mut bytes).unwrap();
        (entry.header().clone(), bytes)
    });
    entries.collect()
}

fn edit_index(entries: &mut Entries, pointer: &str, value: serde_json::Value) {
    let (header, bytes) = &mut entries[0];
    let mut index: serde_json::Value = serde_json::from_slice(bytes).unwrap();
    *index.pointer_mut(pointer).unwrap() = value;
    *bytes = index.to_string().into_bytes();
    header.set_size(bytes.len() as u64);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_wrong_pack_is_refused_and_leaves_no_file() {
    require!(linux_host);
    let directory = failure();
    directory.run(PACK).expect(0, "");
    fs::create_dir(directory.path("tmp")).unwrap();
    let refuse = |bytes: &[u8], code, text| {
        fs::write(directory.path("y.pack"), bytes).unwrap();
        directory.shell("TMPDIR=tmp seaworthy replay y.pack").expect(code, text);
        assert_eq!(directory.path("tmp").read_dir().unwrap().count(), 0, "{text}");
    };
    let whole = fs::read(directory.path("x.pack")).unwrap();
    let entries = entries(&directory);
    for position in [0, whole.len() / 2, whole.len() - 1] {
        let mut flipped = whole.clone();
        flipped[position] ^= 1;
        refuse(&flipped, 2, "y.pack is damaged");
        refuse(&whole[..position], 2, "y.pack is damaged");
    }
    let refuse_changed = |change: fn(&mut Entries), code, text| {
        let mut entries = entries.clone();
        let mut archive = tar::Builder::new(Vec::new());
        change(&mut entries);
        for (mut header, bytes) in entries {
            header.set_cksum();
            archive.append(&header, &bytes[..]).unwrap();
        }
        refuse(&zstd::encode_all(&archive.into_inner().unwrap()[..], 1).unwrap(), code, text);
    };
    refuse_changed(|all| all[1].0.as_old_mut().name[..3].copy_from_slice(b"../"), 2, "is not the file");
    refuse_changed(|all| all[1].0.set_entry_type(tar::EntryType::Symlink), 2, "is not the file");
    refuse_changed(|all| all.push(all[1].clone()), 2, "more entries");
    refuse_changed(|all| all[1].0.set_size(5 << 30), 2, "at most 4 GiB");
    refuse_changed(|all| edit_index(all, "/sizes/0", u64::MAX.into()), 2, "at most 4 GiB");
    refuse_changed(|all| edit_index(all, "/sizes/0", 1.into()), 2, "contradicts itself");
    refuse_changed(|all| edit_index(all, "/format", 2.into()), 2, "newer version");
    // A link does not lead to the files of this machine.
    refuse_changed(
        |all| edit_index(all, "/system/inputs/entries/.~1link/link", "/bin/true".into()),
        3,
        "the pack lacks",
    );
}
