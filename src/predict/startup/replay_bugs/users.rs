//! A deletion that leaves a SCRAM mechanism empty halfway through a delta takes all users of that
//! mechanism along (KAFKA-20774).
// Kafka: ScramDelta.apply goes through the last change of each user, in the order of a HashMap. It
// drops the map of a mechanism once that is empty, and adds the remaining users to the dropped map.

use super::events::{Delta, Event, read_deltas, read_snapshot};
use crate::base::ids::Offset;
use crate::base::text::sort_like_hash_map;
use crate::image::Image;
use crate::kafka::codes::ScramMechanism;
use crate::log::Log;
use std::collections::{HashMap, HashSet};
use std::sync::Arc;

const MECHANISMS: [ScramMechanism; 2] = [ScramMechanism::SHA_256, ScramMechanism::SHA_512];

/// A SCRAM mechanism whose users a node loses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EmptiedMechanism {
    /// Its code in the records.
    pub mechanism: i8,
    /// The users that should exist, sorted. Never empty.
    pub lost_users: Vec<Arc<str>>,
    /// The user whose deletion causes it.
    pub deleted_user: String,
    /// The offset of that deletion.
    pub deletion: Offset,
    /// Whether a new record would be in the same delta as the deletion, and so could cancel it.
    pub is_reversible: bool,
}

/// `image` is the state after the deltas.
pub(super) fn find_emptied_mechanisms(
    log: &Log,
    deltas: &[Delta<'_>],
    image: &Image,
) -> Vec<EmptiedMechanism> {
    let mut found = Vec::new();
    for ScramMechanism(mechanism) in MECHANISMS {
        if deletions(deltas, mechanism).next().is_none() {
            continue;
        }

        let mut users = read_users_in_snapshot(log, mechanism);
        let mut last_loss = None;
        for (index, delta) in deltas.iter().enumerate() {
            if let Some(deletion) = apply_delta(&mut users, delta, mechanism) {
                last_loss = Some((index, deletion));
            }
        }

        let Some((index, (deletion, deleted_user))) = last_loss else { continue };
        let mut lost_users = users_of(image, mechanism);
        lost_users.retain(|user| !users.contains(&**user));
        if !lost_users.is_empty() {
            found.push(EmptiedMechanism {
                mechanism,
                lost_users,
                deleted_user: deleted_user.to_owned(),
                deletion,
                is_reversible: index + 1 == deltas.len(),
            });
        }
    }
    found
}

/// The users that `replayed` has from an earlier base, and that `loaded` lacks because its snapshot
/// was written after such a loss.
pub(crate) fn find_users_lost_in_snapshot(
    replayed: &Image,
    loaded: &Image,
) -> Vec<EmptiedMechanism> {
    let mut found = Vec::new();
    for ScramMechanism(mechanism) in MECHANISMS {
        let mut lost_users = users_of(replayed, mechanism);
        lost_users.retain(|user| !loaded.scram().contains_key(&(mechanism, Arc::clone(user))));
        if lost_users.is_empty() {
            continue;
        }

        let log = replayed.log();
        let deltas = read_deltas(log, log.first_applied_offset());
        let snapshot_end = loaded.log().first_applied_offset();
        let mut losses = find_emptied_mechanisms(log, &deltas, replayed).into_iter();
        if let Some(loss) =
            losses.find(|it| it.mechanism == mechanism && it.deletion < snapshot_end)
        {
            found.push(EmptiedMechanism { lost_users, ..loss });
            continue;
        }

        // The delta of that start may have begun and ended anywhere.
        let earlier = deletions(&deltas, mechanism).filter(|(offset, _)| *offset < snapshot_end);
        if let Some((deletion, user)) = earlier.last() {
            found.push(EmptiedMechanism {
                mechanism,
                lost_users,
                deleted_user: user.to_owned(),
                deletion,
                is_reversible: false,
            });
        }
    }
    found
}

/// Returns the deletion that has emptied the mechanism, if one has.
fn apply_delta<'a>(
    users: &mut HashSet<String>,
    delta: &'a Delta<'_>,
    wanted: i8,
) -> Option<(Offset, &'a str)> {
    let mut names = Vec::new();
    let mut last_changes = HashMap::new();
    for (offset, event) in delta {
        if let Event::Credential { mechanism, user, is_deleted } = event
            && *mechanism == wanted
            && last_changes.insert(&**user, (*offset, *is_deleted)).is_none()
        {
            names.push(&**user);
        }
    }
    sort_like_hash_map(&mut names);

    for name in names {
        let &(offset, is_deleted) = last_changes.get(name)?;
        if is_deleted {
            users.remove(name);
        } else {
            users.insert(name.to_owned());
        }
        if users.is_empty() {
            return Some((offset, name));
        }
    }
    None
}

fn deletions<'a>(deltas: &'a [Delta<'a>], wanted: i8) -> impl Iterator<Item = (Offset, &'a str)> {
    deltas.iter().flatten().filter_map(move |(offset, event)| match event {
        Event::Credential { mechanism, user, is_deleted: true } if *mechanism == wanted => {
            Some((*offset, &**user))
        }
        _ => None,
    })
}

fn read_users_in_snapshot(log: &Log, wanted: i8) -> HashSet<String> {
    let mut users = HashSet::new();
    for event in read_snapshot(log) {
        if let Event::Credential { mechanism, user, .. } = event
            && mechanism == wanted
        {
            users.insert(user.into_owned());
        }
    }
    users
}

fn users_of(image: &Image, wanted: i8) -> Vec<Arc<str>> {
    let credentials = image.scram().keys().filter(|(mechanism, _)| *mechanism == wanted);
    credentials.map(|(_, user)| Arc::clone(user)).collect()
}
