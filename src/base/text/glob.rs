//! Globs for path components, as in MetadataShell's `GlobComponent`: `?` matches one character, `*`
//! any sequence, `{a,b}` alternatives, and `\` escapes the next character.

/// A pattern for one component.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GlobPattern(Vec<Token>);

#[derive(Clone, Debug, PartialEq, Eq)]
enum Token {
    Char(char),
    AnyChar,
    AnySequence,
    Alternatives(Vec<Vec<Token>>),
}

impl GlobPattern {
    /// Parses a component. Returns `None` for a literal name: one without wildcards, or with a
    /// nested or unclosed group.
    pub fn new(component: &str) -> Option<Self> {
        let mut tokens = Vec::new();
        let mut group: Option<Vec<Vec<Token>>> = None;
        let mut chars = component.chars();
        while let Some(c) = chars.next() {
            let token = match (c, &mut group) {
                ('{', Some(_)) => return None,
                ('{', None) => {
                    group = Some(vec![Vec::new()]);
                    continue;
                }
                ('}', Some(alternatives)) => {
                    tokens.push(Token::Alternatives(std::mem::take(alternatives)));
                    group = None;
                    continue;
                }
                (',', Some(alternatives)) => {
                    alternatives.push(Vec::new());
                    continue;
                }
                ('?', _) => Token::AnyChar,
                ('*', _) => Token::AnySequence,
                ('\\', _) => Token::Char(chars.next().unwrap_or('\\')),
                (c, _) => Token::Char(c),
            };
            match group.as_mut().and_then(|alternatives| alternatives.last_mut()) {
                Some(alternative) => alternative.push(token),
                None => tokens.push(token),
            }
        }
        let has_wildcard = tokens.iter().any(|token| !matches!(token, Token::Char(_)));
        (has_wildcard && group.is_none()).then_some(Self(tokens))
    }

    /// Whether the entire name matches.
    pub fn matches(&self, name: &str) -> bool {
        self.is_match(name, false)
    }

    /// Whether some name that starts with `prefix` matches.
    pub(crate) fn can_match_prefix(&self, prefix: &str) -> bool {
        self.is_match(prefix, true)
    }

    /// Whether every name that starts with `prefix` matches. In doubt, it is false.
    pub(crate) fn matches_all_with_prefix(&self, prefix: &str) -> bool {
        self.0.last() == Some(&Token::AnySequence) && self.matches(prefix)
    }

    fn is_match(&self, name: &str, is_prefix: bool) -> bool {
        // Most names differ in the literal start, which needs no allocation to check.
        let start = self
            .0
            .iter()
            .map_while(|token| if let Token::Char(c) = token { Some(*c) } else { None });
        if start.zip(name.chars()).any(|(wanted, found)| wanted != found) {
            return false;
        }
        let name: Vec<char> = name.chars().collect();
        let mut ends = vec![false; name.len() + 1];
        ends[0] = true;
        advance_match_ends(&self.0, ends, &name, is_prefix)[name.len()]
    }
}

/// Advances the set of possible match positions through `tokens`. Each part takes linear time, so
/// no pattern is exponential.
fn advance_match_ends(
    tokens: &[Token],
    mut ends: Vec<bool>,
    name: &[char],
    is_prefix: bool,
) -> Vec<bool> {
    for token in tokens {
        if is_prefix && ends.last() == Some(&true) {
            break;
        }
        ends = match token {
            Token::Alternatives(alternatives) => {
                let mut any = vec![false; ends.len()];
                for alternative in alternatives {
                    let alternative_ends =
                        advance_match_ends(alternative, ends.clone(), name, is_prefix);
                    for (end, reached) in any.iter_mut().zip(alternative_ends) {
                        *end |= reached;
                    }
                }
                any
            }
            Token::AnySequence => {
                let first_end = ends.iter().position(|is_end| *is_end).unwrap_or(ends.len());
                ends[first_end..].fill(true);
                ends
            }
            Token::AnyChar | Token::Char(_) => {
                let accepts = |c: &char| !matches!(token, Token::Char(wanted) if wanted != c);
                let next = ends.iter().zip(name).map(|(is_end, c)| *is_end && accepts(c));
                std::iter::once(false).chain(next).collect()
            }
        };
    }
    ends
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_match_like_metadata_shell() {
        let table = [
            ("*", "", true),
            ("a*c", "abbbc", true),
            ("a*c", "abbb", false),
            ("a?c", "abc", true),
            ("a?c", "ac", false),
            ("{foo,ba}r", "foor", true),
            ("{foo,ba}r", "bar", true),
            ("{foo,ba}r", "foobar", false),
            ("*\\*", "a*", true),
            ("*\\*", "ab", false),
            ("{,x}y*", "y", true),
            ("b?l*", "bäla/b", true),
            ("{cl*,acls}", "cluster", true),
            ("{cl*,acls}", "acls", true),
            ("{cl*,ac?s}x", "aclsx", true),
            ("{cl*,ac?s}x", "cluster", false),
        ];
        for (pattern, name, expected) in table {
            let read = GlobPattern::new(pattern).expect(pattern);
            assert_eq!(read.matches(name), expected, "{pattern} {name}");
        }
    }

    #[test]
    fn prefix_matches_if_it_can_be_completed() {
        for (pattern, prefix, expected) in [
            ("pay*", "pa", true),
            ("pay*", "payments", true),
            ("*-dlq", "pay", true),
            ("pay?", "payments", false),
        ] {
            assert_eq!(
                GlobPattern::new(pattern).unwrap().can_match_prefix(prefix),
                expected,
                "{pattern} {prefix}"
            );
        }
    }

    #[test]
    fn literal_names_are_not_patterns() {
        for plain in ["abc", "a\\b", "{a", "{a,{b}}", "a,b", "x}", "{a,b"] {
            assert_eq!(GlobPattern::new(plain), None, "{plain}");
        }
    }

    // Backtracking would take some 2^100 steps here.
    #[test]
    fn hostile_patterns_do_not_backtrack() {
        let pattern = GlobPattern::new(&format!("{}b", "*a".repeat(100))).unwrap();
        assert!(!pattern.matches(&"a".repeat(2000)));
    }
}
