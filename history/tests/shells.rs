//! Suggested commands for each kind of shell. `.ci/portability/commands` also runs some of them in cmd and PowerShell.

use seaworthy_history::safe_text::Shell::{Posix, Windows};

#[test]
fn a_word_is_quoted_only_if_its_shell_needs_that() {
    for (text, posix, windows) in [
        ("a-b_c/1.json", "a-b_c/1.json", "a-b_c/1.json"),
        ("", "''", r#""""#),
        ("my runs", "'my runs'", r#""my runs""#),
        ("it's", r#""it's""#, r#""it's""#),
        (r"a\b", r#""a\\b""#, r"a\b"),
        (r"my runs\", r#""my runs\\""#, r#""my runs\\""#),
        (r#"say "no""#, r#"'say "no"'"#, r#""say ""no""""#),
        ("a.json#crash=3", "'a.json#crash=3'", r#""a.json#crash=3""#),
        ("a&b", "'a&b'", r#""a&b""#),
        ("a,b", "a,b", r#""a,b""#),
        ("@a", "@a", r#""@a""#),
        ("-a.b", "-a.b", r#""-a.b""#),
        ("a$b", "'a$b'", r#"a"$"b"#),
        ("a %PATH%", "'a %PATH%'", r#"a" %"PATH"%""#),
        ("$(a)'`b`", r#"'$(a)'"'"'`b`'"#, r#""$(a)'`b`""#),
        ("a\nb", r#""$(printf 'a\012b')""#, r"a\nb"),
    ] {
        assert_eq!([Posix.word(text), Windows.word(text)], [posix, windows]);
    }
    assert_eq!([Posix.pair("a b", "ms"), Windows.pair("a b", "ms")], ["'a b'=ms", r#""a b=ms""#]);
}

#[test]
fn a_path_of_windows_gets_forward_slashes() {
    assert_eq!(Windows.path(r"seaworthy.out\29d2"), "seaworthy.out/29d2");
    assert_eq!(Windows.path(r"C:\my runs\a"), r#""C:/my runs/a""#);
    assert_eq!(Windows.path(r"-x\y"), "./-x/y");
    assert_eq!(Windows.portable_path(r"\\?\C:\a"), r"\\?\C:\a");
    assert_eq!(Posix.portable_path(r"a\b"), r"a\b");
}

#[test]
fn a_program_on_windows_starts_with_no_quote_and_has_no_slash() {
    assert_eq!(Windows.program("target/debug/mine.exe"), r"target\debug\mine.exe");
    assert_eq!(Windows.program(r"C:\Program Files\mine.exe"), r#"C:\Program" "Files\mine.exe"#);
    assert_eq!(Windows.program(r"(old)\mine.exe"), r#".\"("old")"\mine.exe"#);
    assert_eq!(Posix.program("my programs/mine"), "'my programs/mine'");
}

#[test]
fn variables_folders_and_sequences_have_the_syntax_of_their_shell() {
    assert_eq!(Posix.with_variable("SEED", "7", "cargo test"), "SEED=7 cargo test");
    assert_eq!(Windows.with_variable("SEED", "7", "cargo test"), r#"cmd /c "set SEED=7&& cargo test""#);
    assert_eq!(Posix.change_folder("my crates/raft"), "cd 'my crates/raft'");
    assert_eq!(Windows.change_folder("my crates/raft"), r#"cd "my crates\raft""#);
    assert_eq!(Windows.change_folder(r"D:\raft"), r"pushd D:\raft");
    assert_eq!([Posix.sequence(&["a", "b"]), Windows.sequence(&["a", "b"])], ["a && b", "a\nb"]);
}
