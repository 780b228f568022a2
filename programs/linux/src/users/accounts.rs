//! Resolves the system file's `user` key, such as `app` or `1000:1000`, against `/etc/passwd` and `/etc/group`.

use super::Credentials;

/// Returns the credentials and the home directory. A numeric user needs no account, and has group 0 without one.
pub(crate) fn look_up(key: &str, users: &str, groups: &str) -> Result<(Credentials, String), String> {
    let (user, group) = key.split_once(':').unwrap_or((key, ""));
    let (user_id, account) = find(if user.is_empty() { "0" } else { user }, users).ok_or_else(|| {
        format!("/etc/passwd has no user {user:?}; set `user` to one of its names, or to a number")
    })?;
    let group_id = match group {
        "" => account.get(3).and_then(|id| id.parse().ok()).unwrap_or(0),
        _ => find(group, groups).ok_or_else(|| format!("/etc/group has no group {group:?}"))?.0,
    };
    let has_user = |row: &Vec<&str>| {
        let mut members = row.get(3).into_iter().flat_map(|members| members.split(','));
        group.is_empty() && members.any(|member| account.first() == Some(&member))
    };
    let mut all =
        Vec::from_iter(rows(groups).filter(|(_, row)| has_user(row)).map(|(id, _)| id).chain([group_id]));
    all.sort_unstable();
    all.dedup();
    Ok((Credentials::new([user_id, group_id], all), account.get(5).copied().unwrap_or("/").to_owned()))
}

fn find<'a>(name: &str, table: &'a str) -> Option<(u32, Vec<&'a str>)> {
    let number = name.parse::<u32>().ok().filter(|number| *number != u32::MAX);
    let listed = rows(table).find(|(id, row)| number.map_or(row[0] == name, |number| number == *id));
    listed.or(number.map(|number| (number, Vec::new())))
}

/// The id and the fields of each line.
fn rows(table: &str) -> impl Iterator<Item = (u32, Vec<&str>)> {
    let rows = table.lines().map(|line| Vec::from_iter(line.split(':')));
    rows.filter_map(|row| Some((row.get(2)?.parse().ok()?, row)))
}
