//! Tells the packages of a program in Go from those of its dependencies.

use super::Code;
use super::go::{GoFunction, GoTable};
use super::lines::is_generated;

/// On these hosts, the second part of a path names its owner. On any other, the first does.
const SHARED_HOSTS: [&str; 5] = ["github.com", "gitlab.com", "bitbucket.org", "codeberg.org", "gitee.com"];

impl Code<'_> {
    /// Those of the packages that have the same owner as the main package, in order.
    pub(super) fn own_go_functions<'t>(&self, table: &'t GoTable<'_>) -> Vec<GoFunction<'t>> {
        let main_package = self.main_package();
        let is_own = |function: &GoFunction<'_>| {
            !function.is_standard()
                && function.name().is_some_and(|name| is_own(name, main_package))
                && function.rows().next().is_some_and(|row| !is_generated(row.file))
        };
        let mut functions = Vec::from_iter(table.all_functions().filter(is_own));
        functions.reverse();
        functions
    }

    /// Its path, from the text that `go version -m` prints.
    fn main_package(&self) -> Option<&str> {
        /// The end of the bytes that mark the start of that text, and its first key.
        const START: &[u8] = b"\xe6\xd6\x18\xe6path\t";
        // Before Go 1.18, the section only points to the text.
        [".go.buildinfo", ".rodata"].iter().filter_map(|name| self.section(name)).find_map(|(_, bytes)| {
            let rest = &bytes[memchr::memmem::find(bytes, START)? + START.len()..];
            str::from_utf8(&rest[..memchr::memchr(b'\n', rest)?]).ok()
        })
    }
}

/// For a function outside the standard library. Without a known owner, each package counts.
fn is_own(function: &str, main_package: Option<&str>) -> bool {
    let path = function.split(['[', '(']).next().unwrap_or_default();
    // The path of a dependency begins with a domain.
    let is_local = path.split_once('/').is_none_or(|(first, _)| !first.contains('.'));
    is_local || main_package.is_none_or(|main| owner_of(main).eq(owner_of(path)))
}

fn owner_of(path: &str) -> impl Iterator<Item = &str> {
    let is_shared = path.split('/').next().is_some_and(|host| SHARED_HOSTS.contains(&host));
    path.split('/').take(if is_shared { 2 } else { 1 })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_package_is_own_if_it_has_the_owner_of_the_main_package() {
        for (function, main, expected) in [
            ("main.run", "github.com/a/server", true),
            ("store/log.Append", "store", true),
            ("github.com/a/raft.(*Node).Step", "github.com/a/server/cmd", true),
            ("go.etcd.io/bbolt.Open", "go.etcd.io/etcd", true),
            ("github.com/b/yaml.Parse[github.com/a/server.T]", "github.com/a/server", false),
            ("golang.org/x/net/http2.NewFramer", "command-line-arguments", false),
        ] {
            assert_eq!(is_own(function, Some(main)), expected, "{function}");
        }
    }
}
