//! A value that may be only a guess, and that cannot be read without recording so.

use super::{UnseenConfigs, WhyUnseen};
use crate::model::effective_configs::NO_NODE;
use std::sync::Arc;

/// The value of a config, or of anything that follows from it: known, one of some candidates, or
/// unknown.
///
/// Ask the question with [`Self::map`] first, and open the result. That is known if all candidates
/// give the same answer, so only a guess that matters is recorded.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[must_use]
pub(crate) struct Config<T> {
    /// The value, or else the likeliest one.
    pub(super) first: T,
    pub(super) guess: Option<Box<Guess<T>>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Guess<T> {
    /// The other candidates. `None` if the value could be any.
    pub(super) others: Option<Vec<T>>,
    pub(super) unseen: Arc<UnseenConfigs>,
}

impl<T> From<T> for Config<T> {
    fn from(known: T) -> Self {
        Self { first: known, guess: None }
    }
}

impl<T: PartialEq> Config<T> {
    pub(super) fn unknown(likeliest: T, unseen: Arc<UnseenConfigs>) -> Self {
        Self { first: likeliest, guess: Some(Box::new(Guess { others: None, unseen })) }
    }

    /// It is known if all candidates are equal.
    pub(super) fn one_of(
        first: T,
        candidates: impl IntoIterator<Item = T>,
        unseen: &Arc<UnseenConfigs>,
    ) -> Self {
        let mut others = Vec::new();
        for candidate in candidates {
            if candidate != first && !others.contains(&candidate) {
                others.push(candidate);
            }
        }
        if others.is_empty() {
            return first.into();
        }
        let guess = Guess { others: Some(others), unseen: Arc::clone(unseen) };
        Self { first, guess: Some(Box::new(guess)) }
    }

    /// `None` for a guess.
    #[inline]
    pub(crate) fn known(&self) -> Option<&T> {
        self.guess.is_none().then_some(&self.first)
    }

    /// Why it is a guess.
    pub(crate) fn unseen(&self) -> Option<&UnseenConfigs> {
        self.guess.as_ref().map(|guess| &*guess.unseen)
    }

    /// Whether it is unknown, and not one of some candidates.
    pub(crate) fn could_be_any(&self) -> bool {
        self.guess.as_ref().is_some_and(|guess| guess.others.is_none())
    }

    /// Whether the inputs do not rule this value out.
    pub(crate) fn may_be(&self, value: &T) -> bool {
        let Some(guess) = &self.guess else { return self.first == *value };
        self.first == *value || guess.others.as_ref().is_none_or(|all| all.contains(value))
    }

    /// The value, or else the likeliest one, which is then recorded as a guess.
    #[inline]
    pub(crate) fn open(self, unseen: &mut UnseenConfigs) -> T {
        if let Some(guess) = &self.guess {
            unseen.merge(&guess.unseen);
        }
        self.first
    }

    /// The value, or else the likeliest one. `None` if another is set, which does not show. This
    /// records nothing, so it is only for the simulation of a start, whose proof needs every file.
    pub(crate) fn unless_hidden(self) -> Option<T> {
        let is_hidden = |why: &WhyUnseen| {
            matches!(why, WhyUnseen::Masked(_) | WhyUnseen::FromProvider | WhyUnseen::Invalid)
        };
        if self.unseen().is_some_and(|unseen| unseen.reasons().any(is_hidden)) {
            return None;
        }
        Some(self.first)
    }

    /// Like [`Self::open`], with the other candidates after the likeliest. An unknown value has no
    /// others, so call [`Self::among`] first.
    pub(crate) fn open_all(&self, unseen: &mut UnseenConfigs) -> Vec<&T> {
        let mut all = vec![&self.first];
        if let Some(guess) = &self.guess {
            unseen.merge(&guess.unseen);
            all.extend(guess.others.iter().flatten());
        }
        all
    }

    /// What follows from the value. It stays unknown if the value could be any.
    #[inline]
    pub(crate) fn map<R: PartialEq>(&self, derive: impl Fn(&T) -> R) -> Config<R> {
        let first = derive(&self.first);
        match self.guess.as_deref() {
            None => first.into(),
            Some(Guess { others: None, unseen }) => Config::unknown(first, Arc::clone(unseen)),
            Some(Guess { others: Some(others), unseen }) => {
                Config::one_of(first, others.iter().map(derive), unseen)
            }
        }
    }

    /// Like [`Self::map`], but an unknown value is taken to be the likeliest or one of `values`.
    /// They must be enough to give every result that `derive` can have.
    #[inline]
    pub(crate) fn map_among<R: PartialEq>(
        &self,
        values: impl IntoIterator<Item = T>,
        derive: impl Fn(&T) -> R,
    ) -> Config<R> {
        let Some(Guess { others: None, unseen }) = self.guess.as_deref() else {
            return self.map(derive);
        };
        Config::one_of(derive(&self.first), values.into_iter().map(|it| derive(&it)), unseen)
    }

    /// The result of [`Self::map_among`] if it is known. This never allocates.
    #[inline]
    pub(crate) fn known_among<R: PartialEq>(
        &self,
        values: impl IntoIterator<Item = T>,
        derive: impl Fn(&T) -> R,
    ) -> Option<R> {
        let first = derive(&self.first);
        let is_unanimous = match self.guess.as_ref().map(|guess| &guess.others) {
            None => true,
            Some(Some(others)) => others.iter().all(|it| derive(it) == first),
            Some(None) => values.into_iter().all(|it| derive(&it) == first),
        };
        is_unanimous.then_some(first)
    }

    /// For the value of `key` on a broker that Kafka may not choose for a new partition. A guess
    /// decides nothing as it is.
    pub(crate) fn if_chosen(self, key: &'static str, otherwise: T) -> Self {
        if self.guess.is_some() {
            return self;
        }
        let unseen = UnseenConfigs::of_key(key, NO_NODE, WhyUnseen::Placement, None);
        Self::one_of(otherwise, [self.first], &Arc::new(unseen))
    }

    /// Who has a candidate, as the words before the name of the config.
    pub(crate) fn describe_owner(&self) -> &'static str {
        match self.unseen() {
            Some(unseen) if unseen.reasons().all(|why| *why == WhyUnseen::Placement) => {
                "Kafka chooses a broker whose"
            }
            _ => "the brokers'",
        }
    }

    /// Takes an unknown value to be the likeliest or one of `values`.
    pub(crate) fn among(&self, values: impl IntoIterator<Item = T>) -> Self
    where
        T: Clone,
    {
        self.map_among(values, T::clone)
    }
}

impl Config<bool> {
    /// Whether any of these is true, as on any of several nodes. One that is known to be settles it.
    pub(crate) fn any(all: impl IntoIterator<Item = Self>) -> Self {
        let mut is_likely = false;
        let mut unseen = UnseenConfigs::default();
        for one in all {
            if one.known() == Some(&true) {
                return one;
            }
            is_likely |= one.open(&mut unseen);
        }
        if unseen.is_empty() {
            return false.into();
        }
        Self::one_of(is_likely, [!is_likely], &Arc::new(unseen))
    }
}
