//! For a caller that opens the same guesses for each of a million objects, and so shares their
//! records instead of copying them.

use super::config::Guess;
use super::keys::Key;
use super::{Config, UnseenConfigs, WhyUnseen};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs;
use crate::model::effective_configs::chain::ValueCertainty;
use crate::model::effective_configs::{ConfigLink, ConfigSource, EffectiveConfigs, NO_NODE};
use std::sync::Arc;

/// Like [`UnseenConfigs`], but cheap to extend and to clone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct SharedUnseen(Vec<Arc<UnseenConfigs>>);

impl SharedUnseen {
    fn add(&mut self, record: &Arc<UnseenConfigs>) {
        if !self.0.iter().any(|known| Arc::ptr_eq(known, record)) && !self.0.contains(record) {
            self.0.push(Arc::clone(record));
        }
    }

    pub(crate) fn merge(&mut self, other: &Self) {
        for record in &other.0 {
            self.add(record);
        }
    }

    /// Whether `--assume defaults` would make all of them known.
    pub(crate) fn has_defaults(&self) -> bool {
        self.0.iter().all(|it| it.is_fillable() && it.has_suggestions())
    }

    pub(crate) fn to_merged(&self) -> UnseenConfigs {
        let mut all = UnseenConfigs::default();
        for record in &self.0 {
            all.merge(record);
        }
        all
    }
}

impl UnseenConfigs {
    /// Whether no source shows any of them, so that the likeliest values are Kafka's defaults.
    pub(crate) fn is_fillable(&self) -> bool {
        self.reasons().all(WhyUnseen::is_fillable)
    }

    /// Whether each candidate is real: a node runs with one, and its file has the other.
    pub(crate) fn is_pending_edit(&self) -> bool {
        self.reasons().all(|why| *why == WhyUnseen::PendingEdit)
    }
}

impl<T: PartialEq> Config<T> {
    /// Like [`Self::open_all`].
    pub(crate) fn open_shared(&self, unseen: &mut SharedUnseen) -> Vec<&T> {
        let mut all = vec![&self.first];
        if let Some(guess) = &self.guess {
            unseen.add(&guess.unseen);
            all.extend(guess.others.iter().flatten());
        }
        all
    }

    /// Whether it is a guess because no source shows it, and not because it is hidden or disputed.
    pub(crate) fn is_fillable(&self) -> bool {
        self.unseen().is_some_and(UnseenConfigs::is_fillable)
    }

    /// Whether the value is another than the likeliest.
    pub(crate) fn differs_from_likeliest(&self) -> Config<bool> {
        match &self.guess {
            Some(guess) => Config::one_of(false, [true], &guess.unseen),
            None => false.into(),
        }
    }

    /// Makes the guesses of several nodes equal, if they differ only in the nodes that they name.
    pub(crate) fn share_records(mut all: Vec<&mut Self>) {
        while let Some(one) = all.pop() {
            let (mut alike, others): (Vec<_>, Vec<_>) =
                all.into_iter().partition(|other| one.is_like(other));
            all = others;
            alike.push(one);

            let mut merged = UnseenConfigs::default();
            for record in alike.iter().filter_map(|config| config.unseen()) {
                merged.merge(record);
            }
            let merged = Arc::new(merged);
            for guess in alike.into_iter().filter_map(|config| config.guess.as_deref_mut()) {
                guess.unseen = Arc::clone(&merged);
            }
        }
    }

    fn is_like(&self, other: &Self) -> bool {
        let have_same_kind = |one: &Guess<T>, other: &Guess<T>| {
            one.others == other.others
                && one.unseen.is_fillable() == other.unseen.is_fillable()
                && one.unseen.is_pending_edit() == other.unseen.is_pending_edit()
        };
        match (&self.guess, &other.guess) {
            (Some(one), Some(another)) => self.first == other.first && have_same_kind(one, another),
            _ => false,
        }
    }
}

impl EffectiveConfigs<'_> {
    /// [`Self::get`] for any broker config as text, also that of one listener. `None` for a key
    /// that Kafka does not define.
    pub(crate) fn get_text(&self, key: &str, node: i32) -> Option<Config<Option<String>>> {
        let name = match configs::definition(ConfigResourceType::BROKER, key) {
            Some(config) => config.name,
            None => [configs::SUPER_USERS_KEY, configs::ALLOW_EVERYONE_KEY]
                .into_iter()
                .find(|name| *name == key)?,
        };
        if name == key {
            return Some(self.get(Key::of_node(name), node));
        }
        let chain = self.chain(node, key).without_guessed_files();
        Some(self.read_link(Key::of_node(name), node, chain.winner()))
    }

    /// [`Self::get_override`] as text, for a topic that is known by its name.
    pub(crate) fn get_topic_text(
        &self,
        key: &'static str,
        topic: &str,
    ) -> Option<Config<Option<String>>> {
        let setting = self.dynamic_setting(ConfigSource::Topic, topic, key)?;
        let link = ConfigLink::new(setting, key, ValueCertainty::Known);
        Some(self.read_link(Key::of_topic(key), NO_NODE, Some(&link)))
    }

    /// Whether a secret may be of some kind, which only the node's own file can rule out.
    pub(crate) fn may_hide_in_secret(&self, key: &'static str, node: i32) -> Config<bool> {
        let why = match self.file(node) {
            Some(file) if file.is_file() => return false.into(),
            Some(described) => WhyUnseen::Masked(Some(Arc::clone(&described.path))),
            None => self.why_no_source(node),
        };
        Config::one_of(false, [true], &Arc::new(UnseenConfigs::of_key(key, node, why, None)))
    }
}
