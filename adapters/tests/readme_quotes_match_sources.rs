//! The code in the README is copied from the sources.

#[test]
fn the_sources_contain_the_quoted_code() {
    let sources = [
        include_str!("../src/disk_content.rs"),
        include_str!("../src/raft_rs.rs"),
        include_str!("../src/ticks.rs"),
    ];
    let readme = include_str!("../README.md");
    let quotes: Vec<&str> =
        readme.split("```rs\n").skip(1).map(|block| block.split("```").next().unwrap_or(block)).collect();
    assert_eq!(quotes.len(), 5);
    for quote in quotes {
        assert!(sources.iter().any(|source| source.contains(quote)), "no source contains:\n{quote}");
    }
}
