//! A set of risk codes that needs no allocation.

use super::{RiskCode, RiskLevel};

const _: () = assert!(RiskCode::ALL.len() <= u128::BITS as usize);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct RiskSet(u128);

impl RiskSet {
    pub(crate) fn insert(&mut self, code: RiskCode) {
        self.0 |= 1 << code as u32;
    }

    pub(crate) fn contains(self, code: RiskCode) -> bool {
        self.0 & (1 << code as u32) != 0
    }

    /// Whether it has this risk, or a worse form of it.
    pub(crate) fn implies(self, code: RiskCode) -> bool {
        self.iter().any(|risk| code.includes(risk))
    }

    pub(crate) fn is_empty(self) -> bool {
        self.0 == 0
    }

    #[must_use]
    pub(crate) fn union(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    #[must_use]
    pub(crate) fn without(self, other: Self) -> Self {
        Self(self.0 & !other.0)
    }

    /// Worst first.
    pub(crate) fn iter(self) -> impl Iterator<Item = RiskCode> {
        let mut rest = self.0;
        std::iter::from_fn(move || {
            let code = RiskCode::ALL.get(rest.trailing_zeros() as usize)?;
            rest &= rest - 1;
            Some(*code)
        })
    }

    pub(crate) fn worst_level(self) -> Option<RiskLevel> {
        self.iter().next().map(RiskCode::level)
    }
}

impl FromIterator<RiskCode> for RiskSet {
    fn from_iter<I: IntoIterator<Item = RiskCode>>(codes: I) -> Self {
        let mut set = Self::default();
        for code in codes {
            set.insert(code);
        }
        set
    }
}
