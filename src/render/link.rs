//! Where a row of a page leads. Rows keep it as text, in which an object is simply its path.

use crate::base::ids::Offset;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Link<'a> {
    /// A tree path, or a notation such as `broker:2`.
    Object(&'a str),
    /// The partitions that meet a condition, as `--where` takes it.
    Partitions(&'a str),
    Record(Offset),
    /// The event of the timeline that has this offset.
    Event(Offset),
    /// The cluster after this offset.
    Moment(Offset),
    /// All rights of a user, or on a topic, by its notation.
    Rights(&'a str),
    /// The partitions that stopping this broker would harm.
    Outage(i32),
    /// The cause with this index in the diagnosis.
    Problem(usize),
    /// All objects of the cause with this index in the diagnosis.
    Affected(usize),
    /// The partitions that a cause counts, by its index and that of its consequence.
    Counted(usize, usize),
}

impl<'a> Link<'a> {
    pub(crate) fn parse(text: &'a str) -> Self {
        Self::parse_with_sign(text).unwrap_or(Self::Object(text))
    }

    fn parse_with_sign(text: &'a str) -> Option<Self> {
        let (sign, rest) = text.split_at_checked(1)?;
        Some(match sign {
            "?" => Self::Partitions(rest),
            "@" => Self::Record(Offset(rest.parse().ok()?)),
            "#" => Self::Event(Offset(rest.parse().ok()?)),
            "<" => Self::Moment(Offset(rest.parse().ok()?)),
            "+" => Self::Rights(rest),
            "-" => Self::Outage(rest.parse().ok()?),
            "*" => Self::Problem(rest.parse().ok()?),
            "!" => Self::Affected(rest.parse().ok()?),
            "=" => {
                let (cause, consequence) = rest.split_once('.')?;
                Self::Counted(cause.parse().ok()?, consequence.parse().ok()?)
            }
            _ => return None,
        })
    }
}

impl From<Link<'_>> for String {
    fn from(link: Link<'_>) -> Self {
        match link {
            Link::Object(object) => object.to_owned(),
            Link::Partitions(condition) => format!("?{condition}"),
            Link::Record(offset) => format!("@{offset}"),
            Link::Event(offset) => format!("#{offset}"),
            Link::Moment(offset) => format!("<{offset}"),
            Link::Rights(subject) => format!("+{subject}"),
            Link::Outage(broker) => format!("-{broker}"),
            Link::Problem(cause) => format!("*{cause}"),
            Link::Affected(cause) => format!("!{cause}"),
            Link::Counted(cause, consequence) => format!("={cause}.{consequence}"),
        }
    }
}
