//! Who may do what: the answer that `access`, the report and the browser show.

mod caveats;
mod wording;

pub(crate) use wording::on_nodes;

use super::doubts::Doubts;
use crate::base::answer::{Answer, Conclusion, Doubt, Emphasis, Headline};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::text::{Detail, HumanTime, counted, to_sentence};
use crate::history::{Contradiction, Coverage, Gap, HistoryBounds};
use crate::image::{Image, State};
use crate::log::Moment;
use crate::model::OLDER_SNAPSHOT_HELP;
use crate::model::access::{
    AccessFilter, AccessHistory, AuthorizerDoubt, Deciders, Period, Permission, Principal, Reason,
    Right,
};
use crate::model::effective_configs::UnseenConfigs;
use wording::{describe_answer, describe_doubtful_answer, describe_open_answer, summarize_rights};

/// The rights that a filter selects, and what could add to them or take them away.
pub(crate) struct AccessReview<'a> {
    pub filter: &'a AccessFilter,
    /// The first line.
    pub summary: String,
    /// `None` without an operation, and if it is unknown.
    pub permission: Option<Permission>,
    pub rights: Vec<Right<'a>>,
    pub gaps: Vec<Gap>,
    pub contradictions: Vec<Contradiction>,
    /// How many ACLs existed of which only the ID is known.
    pub unknown_acl_count: usize,
    pub caveats: Vec<Caveat>,
    /// Those that no caveat stands for.
    doubts: Vec<Doubt>,
}

impl<'a> AccessReview<'a> {
    /// The rights in `image`, with which `history` ends.
    pub(crate) fn of_state(
        history: &'a AccessHistory,
        image: &Image,
        filter: &'a AccessFilter,
    ) -> Self {
        let mut rights = history.rights(filter);
        rights.retain(|right| right.period.is_current());
        Self::of_current_rights(history, image, filter, rights)
    }

    /// Like [`Self::of_state`], for a caller that has the current rights of `filter` already.
    pub(crate) fn of_current_rights(
        history: &'a AccessHistory,
        image: &Image,
        filter: &'a AccessFilter,
        rights: Vec<Right<'a>>,
    ) -> Self {
        let authorizer = &history.authorizer;
        let scope = &filter.scope;
        let unseen = authorizer.unseen_settings(filter);
        let summary = summarize_rights(authorizer, &rights, filter, None, !unseen.is_empty());
        let mut review = Self::new(summary, rights, filter);

        let mut is_verdict = false;
        if authorizer.is_probably_disabled() {
            review.permission = None;
        } else if let Some(operation) = filter.operation
            && scope.principal != Principal::Everyone
            && filter.has_resource()
        {
            is_verdict = true;
            let permission = authorizer.answer(scope, operation);
            review.permission = Some(permission);
            review.summary = describe_answer(authorizer, scope, operation, permission);
            if permission != Permission::Partly && review.depends_on(&unseen, history) {
                review.summary = describe_open_answer(authorizer, scope, operation, &unseen);
            }
        }
        let doubt = review.note_unusual_authorizer(history);
        if let Some((doubt, operation)) = doubt.zip(filter.operation)
            && is_verdict
        {
            let is_custom = matches!(doubt, AuthorizerDoubt::OtherClass(_));
            review.summary = if is_custom && authorizer.answer(scope, operation) == Permission::No {
                describe_open_answer(authorizer, scope, operation, &unseen)
            } else {
                describe_doubtful_answer(authorizer, scope, operation, doubt)
            };
        }
        review.note_other_settings(history);

        let after_state = Moment::Offset(image.provenance().offset.plus(1));
        let bounds = HistoryBounds::of_state(Some(after_state));
        review.note_unknown_acls(history, bounds, is_surely_denied(history, filter));
        review.note_what_was_not_seen(history, image, &unseen);
        review
    }

    /// The rights that anybody had at any time within `bounds`. `history` ends with `image`.
    pub(crate) fn of_period(
        history: &'a AccessHistory,
        image: &Image,
        filter: &'a AccessFilter,
        coverage: &Coverage,
        bounds: HistoryBounds,
    ) -> Self {
        let authorizer = &history.authorizer;
        let mut unseen = authorizer.unseen_settings(filter);
        // Today's nodes need not be those of the period, so name them only to tell them from others.
        if !authorizer.settings.knows_authorizer() && !authorizer.settings.knows_super_users() {
            unseen = unseen.without_nodes();
        }
        let mut review;
        if coverage.covers_any(bounds) {
            let mut rights = history.rights(filter);
            rights.retain(|right| bounds.may_overlap(right.period));
            let summary =
                summarize_rights(authorizer, &rights, filter, Some(bounds), !unseen.is_empty());
            review = Self { gaps: coverage.gaps(bounds), ..Self::new(summary, rights, filter) };
            review.note_limits_of_period(history, bounds);
            review.note_unusual_authorizer(history);
        } else {
            let summary = "Unknown: these files do not cover this period.".to_owned();
            review = Self { gaps: coverage.gaps(bounds), ..Self::new(summary, Vec::new(), filter) };
            review.permission = None;
            review.doubts.push(Doubt::NotCovered);
        }

        review.note_unknown_acls(history, bounds, false);
        review.note_what_was_not_seen(history, image, &unseen);
        review
    }

    /// Its permission is whether there is any such access.
    fn new(summary: String, rights: Vec<Right<'a>>, filter: &'a AccessFilter) -> Self {
        let permission = match filter.operation {
            None => None,
            Some(_) if rights.iter().any(|right| right.reason.is_allow()) => Some(Permission::Yes),
            Some(_) => Some(Permission::No),
        };
        Self {
            filter,
            summary,
            permission,
            rights,
            gaps: Vec::new(),
            contradictions: Vec::new(),
            unknown_acl_count: 0,
            caveats: Vec::new(),
            doubts: Vec::new(),
        }
    }

    /// A right may have been interrupted in a gap. Where the history begins shows in `since`.
    pub(crate) fn add_gaps_in_history(&mut self, coverage: &Coverage) {
        let gaps = coverage.gaps(HistoryBounds::default()).into_iter();
        self.gaps.extend(gaps.filter(|gap| gap.first_offset.is_some() || gap.from.is_some()));
    }

    /// For a moment that the files do not cover.
    pub(crate) fn add_gap_at_moment(&mut self, gap: Gap) {
        self.gaps.push(gap);
        self.undermine(
            Doubt::NotCovered,
            "Unknown: these files do not cover this time. Last known",
        );
    }

    pub(crate) fn add_unread_file(&mut self) {
        self.undermine(Doubt::UnreadFile, "Unknown, because a file was not read. By the others");
    }

    /// An ACL may have been added or removed since the node died.
    pub(crate) fn add_dead_node(&mut self, caveat: Caveat) {
        if caveat.is_doubt {
            let introduction = "Unknown, because this node is not running. Last known";
            self.undermine(Doubt::NotCovered, introduction);
        }
        self.caveats.push(Caveat { summary: to_sentence(&caveat.summary), ..caveat });
    }

    pub(crate) fn add_contradictions(&mut self, contradictions: Vec<Contradiction>) {
        if !contradictions.is_empty() {
            self.undermine(Doubt::Contradiction, "Unknown. In one version of the files");
        }
        self.contradictions = contradictions;
    }

    /// `state` is the one with which the history ends.
    pub(crate) fn answer(&self, state: &State) -> Answer {
        let conclusion = match (self.filter.operation, self.permission) {
            (None, _) => Conclusion::Shown,
            (Some(_), Some(Permission::No)) => Conclusion::Failed,
            (Some(_), _) => Conclusion::Passed,
        };
        let mut answer = state.answer(conclusion).with_doubts(self.doubts.iter().copied());

        // Status 1 means denied, so it cannot also stand for rows that may be missing.
        let is_open = matches!(self.permission, None | Some(Permission::Partly))
            || self.caveats.iter().any(|caveat| caveat.is_doubt);
        if self.filter.operation.is_some() && is_open {
            answer.add_doubt(Doubt::Undecided);
        }

        let answer = answer.with_caveats(self.caveats.iter().cloned());
        let emphasis = if answer.is_unknown() { Emphasis::Warning } else { Emphasis::Calm };
        let mut headline = Headline::new(&self.summary, emphasis);
        let premises = self.gather_doubts(state.image()).first_lines(Detail::Overview);
        headline.push_all(premises.sentences, Emphasis::Plain);
        answer.with_headline(headline)
    }

    /// The gaps and the caveats. The headline of the answer has their first lines.
    pub(crate) fn gather_doubts(&self, image: &Image) -> Doubts {
        use CaveatCode::{AssumedConfigs, AssumedUnchanged, NotRead};
        let mut doubts = Doubts {
            open: self.gaps.iter().map(Gap::to_string).collect(),
            is_of_pass: self.permission == Some(Permission::Yes),
            ..Doubts::default()
        };
        for caveat in &self.caveats {
            if !caveat.is_doubt
                && matches!(caveat.code, AssumedConfigs | AssumedUnchanged | NotRead)
            {
                doubts.assumptions.push(caveat.summary.clone());
            } else {
                doubts.open.push(caveat.summary.clone());
            }
            doubts.short_forms.extend_from_slice(&caveat.short_forms);
        }
        doubts.add_assumed_values(image.log());
        doubts
    }

    fn undermine(&mut self, doubt: Doubt, introduction: &str) {
        self.summary = format!("{introduction}: {}", self.summary);
        self.permission = None;
        self.doubts.push(doubt);
    }

    /// Whether unseen settings could change the answer. They can only allow more, so a principal's
    /// proven right stands.
    fn depends_on(&self, unseen: &UnseenConfigs, history: &AccessHistory) -> bool {
        let principal = &self.filter.scope.principal;
        let is_granted =
            self.permission == Some(Permission::Yes) && *principal != Principal::Everyone;
        !(unseen.is_empty() || (is_granted && self.has_proven_right(history)))
    }

    fn has_proven_right(&self, history: &AccessHistory) -> bool {
        let mut granted = self.rights.iter().filter(|right| right.reason.is_allow());
        granted.any(|right| {
            // A setting that has ended was seen in the files of its time.
            !right.period.is_current()
                || history.authorizer.is_proven(
                    right.reason,
                    &right.scope.principal,
                    self.filter.deciders(),
                )
        })
    }

    fn note_what_was_not_seen(
        &mut self,
        history: &AccessHistory,
        image: &Image,
        unseen: &UnseenConfigs,
    ) {
        let is_doubt = self.depends_on(unseen, history);
        let is_denied = self.permission == Some(Permission::No);
        if is_doubt && (is_denied || !self.has_proven_right(history)) {
            self.permission = None;
        }

        // A record that was not read may be an ALLOW or a DENY, so neither answer is safe.
        if image.is_incomplete() && self.filter.operation.is_some() {
            "Unknown: an ACL that allows or denies this may be missing."
                .clone_into(&mut self.summary);
            self.permission = None;
        }

        self.caveats.extend(caveats::find(history, image, self.filter));
        if is_doubt {
            // Without any node, it goes without saying.
            let settings = &history.authorizer.settings;
            let includes_controllers = !settings.knows_controllers()
                && !matches!(self.filter.deciders(), Deciders::Brokers)
                && (settings.knows_authorizer() || !unseen.nodes().is_empty());
            // Otherwise, the first line has said that the settings could change the answer.
            let lists_rights = !self.filter.is_single_request()
                && self.rights.iter().any(|right| right.reason.is_allow());
            let effect =
                if lists_rights { "More may be allowed" } else { "This answer is not certain" };
            self.caveats.extend(caveats::doubt_about(effect, unseen, includes_controllers));
        } else {
            self.caveats.extend(caveats::assumption_about(unseen));
        }
    }

    /// Adds why the real cluster may decide otherwise, and returns the first reason that leaves
    /// this answer open.
    fn note_unusual_authorizer(
        &mut self,
        history: &'a AccessHistory,
    ) -> Option<AuthorizerDoubt<'a>> {
        let is_gate = self.filter.operation.is_some();
        let is_granted =
            self.filter.is_single_request() && self.permission == Some(Permission::Yes);
        let mut first = None;
        for doubt in history.authorizer.find_doubts() {
            // Each could change a verdict, but only another authorizer could add a row.
            let is_doubt = match doubt {
                AuthorizerDoubt::OtherClass(_) => true,
                AuthorizerDoubt::DuplicateAcl { .. } => is_gate,
                AuthorizerDoubt::EveryClientIsSuperUser => is_gate && !is_granted,
            };
            let code = CaveatCode::UnusualAuthorizer;
            self.caveats.push(Caveat::new(code, doubt.describe(), is_doubt));
            if is_doubt {
                first = first.or(Some(doubt));
            }
        }

        let cause = first?.to_clause();
        self.summary = format!("Unknown, because {cause}. By the ACLs: {}", self.summary);
        self.permission = None;
        first
    }

    /// Between two copies, the settings of either may have been in force.
    fn note_other_settings(&mut self, history: &AccessHistory) {
        let Some(other) = history.alternative_authorizer() else { return };
        let AccessFilter { scope, operation } = self.filter;
        if operation.is_some_and(|it| Some(other.answer(scope, it)) != self.permission) {
            self.summary = format!("Unknown. With the later settings: {}", self.summary);
            self.permission = None;
        }

        let note = "The authorizer's settings differ between the copies before and after this \
            time. This answer uses the later ones.";
        self.add_unknown(CaveatCode::AssumedUnchanged, note);
    }

    fn note_limits_of_period(&mut self, history: &AccessHistory, bounds: HistoryBounds) {
        let is_probably_open = history.authorizer.is_probably_disabled();
        let has_gaps = !self.gaps.is_empty();
        if has_gaps {
            if !is_probably_open && !self.rights.iter().any(|right| right.reason.is_allow()) {
                "Unknown: no ACL in the records that were read grants access."
                    .clone_into(&mut self.summary);
            }
            self.summary += " The files cover only part of this period.";
        }

        if self.rights.is_empty() && is_probably_open {
            self.permission = None;
        } else if !history.knows_past_settings() {
            let note = "Assumed: super.users and allow.everyone.if.no.acl.found did not change.";
            self.caveats.push(Caveat::remark(CaveatCode::AssumedUnchanged, note));
        }

        // A right that began or ended between two copies may have missed the period.
        let mut granted = self.rights.iter().filter(|right| right.reason.is_allow());
        let is_sure = granted.any(|right| bounds.surely_overlaps(right.period));
        if !is_sure && (has_gaps || self.permission == Some(Permission::Yes)) {
            self.permission = None;
        }
        if has_gaps {
            let note = "Access that existed only while history is missing is not listed.";
            self.add_unknown(CaveatCode::MissingRecords, note);
        }
    }

    /// An ACL that is older than the files leaves only its ID when it is removed.
    fn note_unknown_acls(
        &mut self,
        history: &AccessHistory,
        bounds: HistoryBounds,
        is_surely_denied: bool,
    ) {
        let mut removals = history.unknown_acl_removals.clone();
        removals.retain(|end| bounds.may_overlap(Period { since: None, until: Some(*end) }));
        let Some(last) = removals.last() else { return };
        self.unknown_acl_count = removals.len();

        // A right was held in any case if no DENY can take it away, or if it outlasted them.
        let afterwards = HistoryBounds { from: Some(Moment::Offset(last.offset)), ..bounds };
        let outlasts_them = bounds.contains(last.offset.plus(1), Some(last.time));
        let is_surely_allowed = self.rights.iter().any(|right| match right.reason {
            Reason::SuperUser | Reason::NoAuthorizer => bounds.surely_overlaps(right.period),
            reason => {
                reason.is_allow() && outlasts_them && afterwards.surely_overlaps(right.period)
            }
        });

        let acls = counted(removals.len(), "unknown ACL", "unknown ACLs");
        if !is_surely_allowed && !is_surely_denied {
            self.summary =
                format!("Unknown, because of {acls}. By the known ACLs: {}", self.summary);
            self.permission = None;
        } else if !self.filter.is_single_request() {
            self.summary += " This list may be incomplete.";
        }

        let note = format!(
            "{acls} existed until {}, and could have been any ALLOW or DENY. {}",
            HumanTime(last.time),
            to_sentence(OLDER_SNAPSHOT_HELP)
        );
        self.add_unknown(CaveatCode::UnknownPast, &note);
    }

    /// Adds an unknown that could add a row. That is no doubt if one request is decided despite it.
    fn add_unknown(&mut self, code: CaveatCode, summary: &str) {
        if self.filter.is_single_request() && self.permission.is_some() {
            self.caveats.push(Caveat::remark(code, summary));
        } else {
            self.caveats.push(Caveat::doubt(code, summary));
        }
    }
}

/// Whether a DENY in the state rejects the request, whatever other ACLs there are.
fn is_surely_denied(history: &AccessHistory, filter: &AccessFilter) -> bool {
    let Some(operation) = filter.operation else { return false };
    let reason = history.authorizer.decide(&filter.scope, operation).reason;
    filter.is_single_request()
        && matches!(reason, Reason::Acl(acl) if !acl.is_allow())
        && filter.scope.on_cluster_for(operation).is_none()
}
