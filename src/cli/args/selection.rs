//! `--only` and `--ignore`.

use crate::cli::exit_status::{Failure, usage_error};
use crate::diff::{RiskCode, RiskFilter, Selection, SelectionTerm};
use crate::history::{ObjectName, Presence, is_mentioned_in_log};
use crate::image::Image;
use crate::kafka::codes::AclResourceType;
use crate::model::access::{AclSet, Resources};
use crate::model::{Kind, Selector};
use clap::Args;

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct SelectionArgs {
    /// Only these: settings, a kind (acls), an object ('topic:pay*') or a field (isr)
    #[arg(long, value_name = "WHAT,...")]
    pub(crate) only: Vec<String>,

    /// Exclude these; takes the same values as --only
    #[arg(long, value_name = "WHAT,...")]
    pub(crate) ignore: Vec<String>,

    /// The operands that narrow the selection, each with its kind.
    #[arg(skip)]
    pub(crate) objects: Vec<String>,
}

impl SelectionArgs {
    /// Fails on a term that can match nothing in any cluster.
    pub(crate) fn parse(&self) -> Result<Selection, Failure> {
        let parse = |flag: &str, values: &[String]| -> Result<Vec<SelectionTerm>, Failure> {
            terms(values)
                .map(|text| text.parse().map_err(|error| usage_error(format!("{flag}: {error}"))))
                .collect()
        };
        let only = parse("--only", &self.only)?;
        let ignore = parse("--ignore", &self.ignore)?;
        let mut objects: Vec<SelectionTerm> = Vec::new();
        for text in &self.objects {
            objects.push(text.parse().map_err(|error| usage_error(format!("OBJECT: {error}")))?);
        }

        for (text, term) in terms(&self.only).zip(&only) {
            let mut kinds = Kind::ALL.into_iter().filter(|kind| term.can_match(*kind));
            if !objects.is_empty() && !kinds.any(|kind| objects.iter().any(|it| it.can_match(kind)))
            {
                let objects = self.objects.join(" ");
                return Err(usage_error(format!("--only: {text} does not apply to {objects}")));
            }
        }
        Ok(Selection { objects, only, ignore, ..Selection::default() })
    }

    /// The text of each of [`Selection::wanted_terms`], after what an error calls its argument.
    pub(crate) fn wanted_texts(&self) -> impl Iterator<Item = (&str, &str)> {
        let objects = self.objects.iter().map(|text| ("OBJECT", text.as_str()));
        objects.chain(terms(&self.only).map(|text| ("--only", text)))
    }

    /// Takes out the codes of risks, which only `diff` accepts. Returns the other terms first.
    pub(crate) fn split_off_risks(&self) -> Result<(Self, RiskFilter), Failure> {
        let (only, only_risks) = split_off_risk_codes(&self.only);
        let (ignore, ignored_risks) = split_off_risk_codes(&self.ignore);
        if let (Some(code), Some(term)) = (only_risks.first(), only.first()) {
            return Err(usage_error(format!(
                "--only: {code} is a risk code, and cannot be combined with {term}; use --ignore \
                 to leave out objects"
            )));
        }
        if let Some(code) = only_risks.iter().find(|code| ignored_risks.contains(code)) {
            return Err(usage_error(format!(
                "--only: {code} can never show a difference, because --ignore leaves it out"
            )));
        }
        Ok((
            Self { only, ignore, ..self.clone() },
            RiskFilter { only: only_risks, ignore: ignored_risks },
        ))
    }

    /// Fails if a comparison with `selection`, which was parsed from these arguments, cannot find
    /// what `--only` names.
    pub(crate) fn check_terms_can_differ(
        &self,
        selection: &Selection,
        images: [&Image; 2],
        has_server_properties: bool,
    ) -> Result<(), Failure> {
        let is_in_files = |selector: &Selector| {
            has_server_properties && selector.targets_directly(Kind::StaticConfig)
        };
        let mut terms = self.wanted_texts().zip(selection.wanted_terms()).filter(
            |(_, term)| !matches!(term, SelectionTerm::Objects(selector) if is_in_files(selector)),
        );
        match terms
            .find_map(|(text, term)| Some((text, selection.unmatchable_reason(term, images)?)))
        {
            Some(((flag, text), reason)) => Err(usage_error(format!(
                "{flag}: {text} can never show a difference, because {reason}"
            ))),
            // It may name an object that is unknown in one state, and absent from the other.
            None if images
                .iter()
                .filter_map(|image| image.unknowns())
                .any(|it| !it.objects().is_empty()) =>
            {
                self.check_names_exist(&images, |selector| {
                    is_in_files(selector) || is_mentioned_in_log(selector, images[0].log())
                })
            }
            None => self.check_names_exist(&images, is_in_files),
        }
    }

    /// The objects that are named without a wildcard.
    pub(crate) fn named_objects(&self) -> Vec<Selector> {
        let mut selectors = Vec::new();
        for (_, text) in self.wanted_texts() {
            if let Ok(SelectionTerm::Objects(selector)) = text.parse()
                && selector.names_specific_objects()
            {
                selectors.push(selector);
            }
        }
        selectors
    }

    /// Fails if it names an object, without a wildcard, that none of the images has and that
    /// never `existed`.
    pub(crate) fn check_names_exist(
        &self,
        images: &[&Image],
        existed: impl Fn(&Selector) -> bool,
    ) -> Result<(), Failure> {
        for (flag, text) in self.wanted_texts() {
            let Ok(SelectionTerm::Objects(selector)) = text.parse() else { continue };
            if !selector.names_specific_objects()
                || images.iter().any(|image| is_mentioned(&selector, image))
                || existed(&selector)
            {
                continue;
            }

            let name = ObjectName { text: text.to_owned(), selector };
            let Some(image) = images.last() else { continue };
            let resolved = name.resolve(image);
            let advice = "use a wildcard if it may be absent";
            let hint = match &resolved.presence {
                Presence::NeverMentioned(_) => {
                    resolved.help(image.log()).unwrap_or_else(|| advice.to_owned())
                }
                Presence::Removed(_) | Presence::CreatedLater(_) => {
                    format!("{}; {advice}", resolved.describe_absence())
                }
                _ => advice.to_owned(),
            };
            return Err(usage_error(format!("{flag}: nothing matches {text}; {hint}")));
        }
        Ok(())
    }
}

/// An ACL on every topic also applies to a misspelled one, so it is no evidence of a name.
fn is_mentioned(selector: &Selector, image: &Image) -> bool {
    let Selector::AclsForResource(AclResourceType::TOPIC, name) = selector else {
        return selector.find(image).next().is_some();
    };
    let topic = Resources::single(AclResourceType::TOPIC, name);
    let acls = AclSet::from_image(image);
    let mut applying = acls.for_resources(&topic);
    let exists = image.topics().by_name(name).is_some();
    applying.any(|acl| exists || !acl.scope.resources.is_entire_type())
}

fn split_off_risk_codes(values: &[String]) -> (Vec<String>, Vec<RiskCode>) {
    let mut others = Vec::new();
    let mut codes = Vec::new();
    for text in terms(values) {
        match RiskCode::ALL.into_iter().find(|code| code.name() == text) {
            Some(code) => codes.push(code),
            None => others.push(text.to_owned()),
        }
    }
    (others, codes)
}

pub(crate) fn terms(values: &[String]) -> impl Iterator<Item = &str> {
    values.iter().flat_map(|value| split_terms(value))
}

/// Splits at commas, but not within `{a,b}`, a quoted name, or a name like
/// `user=alice,client-id=app`.
fn split_terms(text: &str) -> Vec<&str> {
    let mut terms = Vec::new();
    let mut from = 0;
    let mut braces = 0u32;
    let mut quoted = false;
    let mut escaped = false;
    for (index, c) in text.char_indices() {
        let continues_name = || text[index..].matches([',', ':', '/', '=']).nth(1) == Some("=");
        match c {
            _ if escaped => escaped = false,
            '\\' => escaped = true,
            '"' => quoted = !quoted,
            _ if quoted => {}
            '{' => braces += 1,
            '}' => braces = braces.saturating_sub(1),
            ',' if braces == 0 && !continues_name() => {
                terms.push(text[from..index].trim());
                from = index + 1;
            }
            _ => {}
        }
    }
    terms.push(text[from..].trim());
    terms
}

#[cfg(test)]
mod tests {
    use super::split_terms;

    #[test]
    fn commas_within_names_do_not_split() {
        let terms = [
            "topic",
            "topic:{a,b}",
            "/image/scram/*/\"x,y\"",
            "quota:user=a,client-id=b",
            "user:CN=a,O=b",
            "isr",
        ];
        assert_eq!(split_terms(&terms.join(",")), terms);
    }
}
