//! The filter parser and type checker.

use super::error::{FilterError, Wrong};
use super::lex::{Token, TokenKind, tokens};
use super::{Comparison, Expression, Matcher, Operand, Test};
use crate::ids::{Timestamp, Uuid};
use crate::model::{Field, Kind, Type, Value, directory_name};
use crate::text::{Pattern, parse_time};
use std::ops::Range;

/// The maximum nesting depth. Parsing and evaluation are recursive.
const DEEPEST: usize = 100;
/// The maximum size of a compiled regular expression, in bytes.
const LARGEST_REGEX: usize = 1 << 20;

pub(super) fn parse(text: &str, kind: Kind) -> Result<Expression, FilterError> {
    let read = || {
        let mut parser = Parser { kind, tokens: tokens(text)?, at: 0, depth: 0 };
        let expression = parser.any()?;
        let token = parser.peek();
        match token.kind {
            TokenKind::End => Ok(expression),
            _ => Err(Wrong::new(token.span, "unexpected text after the condition")
                .hint("join conditions with `and` or `or`; quote values that contain spaces or operators")),
        }
    };
    read().map_err(|wrong: Wrong| wrong.within(text))
}

struct Parser {
    kind: Kind,
    tokens: Vec<Token>,
    at: usize,
    depth: usize,
}

/// One side of a test before its type is known.
enum Side {
    Field(&'static Field),
    Length(&'static Field),
    Word(String),
    Quoted(String),
}

impl Parser {
    fn peek(&self) -> Token {
        self.ahead(0)
    }

    fn ahead(&self, by: usize) -> Token {
        let token = self.tokens.get(self.at.saturating_add(by));
        token.or(self.tokens.last()).cloned().unwrap_or(Token { kind: TokenKind::End, span: 0..0 })
    }

    fn next(&mut self) -> Token {
        let token = self.peek();
        self.at = self.at.saturating_add(1);
        token
    }

    fn is_word(&self, by: usize, word: &str) -> bool {
        matches!(self.ahead(by).kind, TokenKind::Word(w) if w.eq_ignore_ascii_case(word))
    }

    fn take_word(&mut self, word: &str) -> bool {
        let is = self.is_word(0, word);
        self.at = self.at.saturating_add(usize::from(is));
        is
    }

    fn take_mark(&mut self, mark: &str) -> bool {
        let is = self.peek().kind_is(mark);
        self.at = self.at.saturating_add(usize::from(is));
        is
    }

    fn close(&mut self, open: &Range<usize>) -> Result<(), Wrong> {
        if self.take_mark(")") {
            return Ok(());
        }
        let token = self.peek();
        Err(match token.kind {
            TokenKind::End => Wrong::new(open.clone(), "unclosed parenthesis"),
            _ => Wrong::new(token.span, "a closing parenthesis was expected here"),
        })
    }

    fn any(&mut self) -> Result<Expression, Wrong> {
        let mut parts = vec![self.all()?];
        while self.take_word("or") {
            parts.push(self.all()?);
        }
        Ok(joined(parts, Expression::Any))
    }

    fn all(&mut self) -> Result<Expression, Wrong> {
        let mut parts = vec![self.negated()?];
        while self.take_word("and") {
            parts.push(self.negated()?);
        }
        Ok(joined(parts, Expression::All))
    }

    fn negated(&mut self) -> Result<Expression, Wrong> {
        let start = self.peek().span;
        self.depth = self.depth.saturating_add(1);
        if self.depth > DEEPEST {
            let message = format!("nested more than {DEEPEST} deep");
            return Err(Wrong::new(start, message));
        }
        let expression = if self.take_word("not") {
            Expression::Not(Box::new(self.negated()?))
        } else if self.take_mark("(") {
            let inner = self.any()?;
            self.close(&start)?;
            inner
        } else {
            self.test()?
        };
        self.depth = self.depth.saturating_sub(1);
        Ok(expression)
    }

    fn test(&mut self) -> Result<Expression, Wrong> {
        let (left, span) = self.side()?;
        let operator = self.peek();
        let negated = self.is_word(0, "not") && (self.is_word(1, "in") || self.is_word(1, "contains"));
        if negated {
            self.next();
        }
        let test = match operator.kind {
            TokenKind::Mark("~" | "!~" | "=~") => self.matches(left, &span)?,
            TokenKind::Mark("=" | "==" | "!=" | "<>" | "<" | "<=" | ">" | ">=") => self.compare(left, &span)?,
            _ if self.take_word("in") => self.membership(left, &span)?,
            _ if self.take_word("contains") => self.contains(left, &span)?,
            _ if self.take_word("is") => self.is_null(left, &span)?,
            _ => return self.alone(left, span),
        };
        let negated = negated || operator.kind == TokenKind::Mark("!~");
        Ok(if negated { Expression::Not(Box::new(test)) } else { test })
    }

    /// Handles an operand without an operator, which is valid only for a boolean field.
    fn alone(&self, left: Side, span: Range<usize>) -> Result<Expression, Wrong> {
        let after = self.peek();
        match left {
            Side::Field(field) if kind_of(field) == Type::Bool => match after.kind {
                TokenKind::Word(w) if !["and", "or"].iter().any(|k| w.eq_ignore_ascii_case(k)) => {
                    Err(no_operator(after.span))
                }
                TokenKind::Quoted(_) => Err(no_operator(after.span)),
                _ => Ok(Expression::Test(Test::Is(field))),
            },
            Side::Word(word) => Err(self.no_field(&word, span)),
            Side::Field(field) => {
                let message = format!("{} is {}: a comparison is missing", field.name, article(kind_of(field)));
                Err(match after.kind {
                    TokenKind::Word(_) | TokenKind::Quoted(_) => no_operator(after.span),
                    _ if is_number(field.kind) => Wrong::new(span, message).hint(format!("{} > 0", field.name)),
                    _ => Wrong::new(span, message).hint(format!("for example {} != null", field.name)),
                })
            }
            Side::Length(_) | Side::Quoted(_) => Err(Wrong::new(span, "a comparison is missing")),
        }
    }

    fn side(&mut self) -> Result<(Side, Range<usize>), Wrong> {
        let token = self.next();
        let side = match token.kind {
            TokenKind::Quoted(value) => Side::Quoted(value),
            TokenKind::Word(word) if word.eq_ignore_ascii_case("len") && self.peek().kind_is("(") => {
                let open = self.next().span;
                let name = self.next();
                let TokenKind::Word(word) = name.kind else {
                    return Err(Wrong::new(name.span, "len() needs a list field"));
                };
                let field = self.field(&word, name.span.clone())?;
                if kind_of(field).element().is_none() {
                    let message = format!("{} is {}, not a list", field.name, article(kind_of(field)));
                    return Err(Wrong::new(name.span, message).hint(self.lists()));
                }
                self.close(&open)?;
                let end = self.tokens.get(self.at.saturating_sub(1));
                let end = end.map_or(open.end, |t| t.span.end);
                return Ok((Side::Length(field), token.span.start..end));
            }
            TokenKind::Word(word) => match self.kind.field(&word) {
                Ok(field) => Side::Field(field),
                Err(_) => Side::Word(word),
            },
            TokenKind::End => {
                return Err(Wrong::new(token.span, "a field or value was expected here"));
            }
            TokenKind::Mark(mark) => {
                let message = format!("a field or value was expected here, not {mark}");
                return Err(Wrong::new(token.span, message));
            }
        };
        Ok((side, token.span))
    }

    fn field(&self, name: &str, span: Range<usize>) -> Result<&'static Field, Wrong> {
        self.kind.field(name).map_err(|_| self.no_field(name, span))
    }

    fn no_field(&self, name: &str, span: Range<usize>) -> Wrong {
        let nearest = self.kind.field(name).err().and_then(|e| e.nearest);
        let wrong = Wrong::new(span, format!("{} have no field {name}", self.kind.plural()));
        match nearest {
            Some(name) => wrong.hint(format!("did you mean {name}")),
            None => {
                let names: Vec<_> = self.kind.fields().map(|c| c.name).collect();
                wrong.hint(format!("they have {}", names.join(", ")))
            }
        }
    }

    fn lists(&self) -> String {
        let lists = self.kind.fields().filter(|c| c.kind.element().is_some());
        let names: Vec<_> = lists.map(|c| c.name).collect();
        if names.is_empty() {
            format!("{} have no list fields", self.kind.plural())
        } else {
            format!("the list fields are {}", names.join(", "))
        }
    }

    fn expect_field(&self, side: Side, span: &Range<usize>) -> Result<&'static Field, Wrong> {
        match side {
            Side::Field(field) => Ok(field),
            Side::Word(word) => Err(self.no_field(&word, span.clone())),
            _ => Err(Wrong::new(span.clone(), "a field was expected here")),
        }
    }

    fn matches(&mut self, left: Side, span: &Range<usize>) -> Result<Expression, Wrong> {
        let field = self.expect_field(left, span)?;
        let operator = self.next();
        let textual = |kind| matches!(kind, Type::Text | Type::Id);
        if !textual(kind_of(field).element().unwrap_or(kind_of(field))) {
            let message = format!("{} is {}, but patterns match only text", field.name, article(kind_of(field)));
            return Err(Wrong::new(operator.span, message));
        }
        let token = self.next();
        let (TokenKind::Word(pattern) | TokenKind::Quoted(pattern)) = token.kind else {
            return Err(Wrong::new(token.span, "a pattern was expected here"));
        };
        let matcher = if operator.kind == TokenKind::Mark("=~") {
            let built = regex::RegexBuilder::new(&pattern).size_limit(LARGEST_REGEX).build();
            match built {
                Ok(regex) => Matcher::Regex(regex),
                Err(regex::Error::CompiledTooBig(_)) => {
                    return Err(Wrong::new(token.span, "the regular expression is too large"));
                }
                Err(error) => {
                    // The last line is the message; earlier lines point at the position.
                    let error = error.to_string();
                    let what = error.lines().last().unwrap_or_default();
                    let what = what.trim().trim_start_matches("error: ");
                    let message = format!("not a regular expression: {what}");
                    return Err(Wrong::new(token.span, message).hint("~ matches with ? * and {a,b} instead"));
                }
            }
        } else {
            match Pattern::new(&pattern) {
                Some(glob) => Matcher::Glob(glob),
                None => Matcher::Name(known_value(field, pattern, &token.span)?),
            }
        };
        Ok(Expression::Test(Test::Matches(field, matcher)))
    }

    fn compare(&mut self, left: Side, left_span: &Range<usize>) -> Result<Expression, Wrong> {
        let operator = self.next();
        let comparison = match operator.kind {
            TokenKind::Mark("!=" | "<>") => Comparison::Unequal,
            TokenKind::Mark("<") => Comparison::Less,
            TokenKind::Mark("<=") => Comparison::AtMost,
            TokenKind::Mark(">") => Comparison::Greater,
            TokenKind::Mark(">=") => Comparison::AtLeast,
            _ => Comparison::Equal,
        };
        let orders = !matches!(comparison, Comparison::Equal | Comparison::Unequal);
        if let Some(kind) = type_of(&left)
            && orders
            && (kind == Type::Bool || kind.element().is_some())
        {
            return Err(no_order(&operator, kind));
        }
        // A list of values: replicas = (1, 2, 3).
        if let Side::Field(field) = left
            && let Some(element) = kind_of(field).element()
            && self.peek().kind_is("(")
        {
            let values = self.values(element)?;
            let list = Operand::Literal(Value::List(values));
            let test = Test::Compare(Operand::Field(field), comparison, list);
            return Ok(Expression::Test(test));
        }
        let (right, right_span) = match type_of(&left) {
            Some(kind) => self.value_side(kind)?,
            None => self.side()?,
        };
        let (kind, left, right) = match (type_of(&left), type_of(&right)) {
            (Some(kind), _) => {
                let right = self.operand(right, &right_span, kind)?;
                (kind, self.operand(left, left_span, kind)?, right)
            }
            (None, Some(kind)) if !self.is_unknown_field(&left, kind) => {
                let right = self.operand(right, &right_span, kind)?;
                (kind, self.operand(left, left_span, kind)?, right)
            }
            _ => {
                return Err(self
                    .expect_field(left, left_span)
                    .map_or_else(|w| w, |_| Wrong::new(left_span.clone(), "a field was expected here")));
            }
        };
        if orders && (kind == Type::Bool || kind.element().is_some()) {
            return Err(no_order(&operator, kind));
        }
        let left = left.beside(&right, left_span)?;
        let right = right.beside(&left, &right_span)?;
        Ok(Expression::Test(Test::Compare(left, comparison, right)))
    }

    /// Whether `left` is a bare word that is not a valid literal of type `kind`.
    fn is_unknown_field(&self, left: &Side, kind: Type) -> bool {
        matches!(left, Side::Word(word) if literal(word, kind).is_none())
    }

    /// Converts `side` to an operand of type `kind`.
    fn operand(&self, side: Side, span: &Range<usize>, kind: Type) -> Result<Operand, Wrong> {
        match side {
            Side::Length(field) => {
                fits(Type::Number, kind, span, "len() gives a number")?;
                Ok(Operand::Length(field))
            }
            Side::Field(field) => {
                let message = format!("{} is {}", field.name, article(kind_of(field)));
                fits(kind_of(field), kind, span, &message)?;
                Ok(Operand::Field(field))
            }
            Side::Word(word) if is_null(&word, kind) => Ok(Operand::Literal(Value::Null)),
            Side::Word(word) | Side::Quoted(word) => match literal(&word, kind) {
                Some(value) => Ok(Operand::Literal(value)),
                None => Err(self.no_value(&word, span, kind)),
            },
        }
    }

    fn no_value(&self, word: &str, span: &Range<usize>, kind: Type) -> Wrong {
        let wrong = Wrong::new(span.clone(), format!("{word} is not {}", article(kind)));
        match kind {
            Type::Time => wrong.hint("write times as 2026-01-01T00:00:00Z"),
            Type::Size => wrong.hint("write sizes as 1467392, 10K, 1.4M or 2GiB; units are powers of 1024"),
            Type::Bool => wrong.hint("use true, false, yes or no"),
            Type::Id => wrong.hint("ids have 22 base64url characters; LOST, MIGRATING and UNASSIGNED are ids too"),
            Type::Numbers | Type::Texts | Type::Ids => wrong.hint("write a list as (1, 2, 3); `contains` searches one"),
            _ => match self.kind.field(word).err().and_then(|e| e.nearest) {
                Some(name) => wrong.hint(format!("did you mean {name}")),
                None => wrong,
            },
        }
    }

    /// Parses `(value, ...)`.
    fn values(&mut self, kind: Type) -> Result<Vec<Value>, Wrong> {
        let open = self.next().span;
        let mut values = Vec::new();
        while !self.peek().kind_is(")") {
            let token = self.next();
            match token.kind {
                TokenKind::Word(word) if is_null(&word, kind) => values.push(Value::Null),
                TokenKind::Word(word) | TokenKind::Quoted(word) => match literal(&word, kind) {
                    Some(value) => values.push(value),
                    None => return Err(self.no_value(&word, &token.span, kind)),
                },
                TokenKind::End => return Err(Wrong::new(open, "unclosed list")),
                TokenKind::Mark(mark) => {
                    return Err(Wrong::new(token.span, format!("a value was expected here, not {mark}")));
                }
            }
            if !self.take_mark(",") {
                break;
            }
        }
        self.close(&open)?;
        Ok(values)
    }

    fn membership(&mut self, left: Side, left_span: &Range<usize>) -> Result<Expression, Wrong> {
        if self.peek().kind_is("(") {
            let kind = match type_of(&left) {
                Some(kind) if kind.element().is_none() => kind,
                Some(kind) => {
                    let message = format!("this is {}", article(kind));
                    return Err(Wrong::new(left_span.clone(), message)
                        .hint("`contains` searches a list; `=` compares two lists"));
                }
                None => {
                    let field = self.expect_field(left, left_span)?;
                    return Err(self.no_field(field.name, left_span.clone()));
                }
            };
            let span = self.peek().span;
            let values = self.values(kind)?.into_iter();
            let operand = self.operand(left, left_span, kind)?;
            let values = values.map(|value| operand.normalize(value, &span)).collect::<Result<_, _>>()?;
            return Ok(Expression::Test(Test::OneOf(operand, values)));
        }
        let (right, span) = self.side()?;
        let field = self.expect_field(right, &span)?;
        let Some(element) = kind_of(field).element() else {
            let message = format!("{} is {}, not a list", field.name, article(kind_of(field)));
            return Err(Wrong::new(span, message).hint(self.lists()));
        };
        let operand = self.operand(left, left_span, element)?;
        Ok(Expression::Test(Test::Holds(field, operand)))
    }

    fn contains(&mut self, left: Side, left_span: &Range<usize>) -> Result<Expression, Wrong> {
        let field = self.expect_field(left, left_span)?;
        let element = match kind_of(field) {
            Type::Text => Type::Text,
            kind => kind.element().ok_or_else(|| {
                let message = format!("{} is {}, neither list nor text", field.name, article(kind));
                Wrong::new(left_span.clone(), message)
            })?,
        };
        let (right, span) = self.value_side(element)?;
        let operand = self.operand(right, &span, element)?;
        Ok(Expression::Test(Test::Holds(field, operand)))
    }

    /// Parses the right-hand side. For text and ids a bare word is always a literal, so `status = fenced` works even
    /// though there is a `fenced` field.
    fn value_side(&mut self, kind: Type) -> Result<(Side, Range<usize>), Wrong> {
        let token = self.peek();
        if let TokenKind::Word(word) = &token.kind
            && matches!(kind, Type::Text | Type::Id)
        {
            self.next();
            return Ok((Side::Word(word.clone()), token.span));
        }
        self.side()
    }

    fn is_null(&mut self, left: Side, span: &Range<usize>) -> Result<Expression, Wrong> {
        let field = self.expect_field(left, span)?;
        let comparison = if self.take_word("not") { Comparison::Unequal } else { Comparison::Equal };
        if !["null", "none", "-"].iter().any(|null| self.take_word(null)) {
            let token = self.peek();
            return Err(Wrong::new(token.span, "null was expected here")
                .hint("`is null`, `is not null`; values are compared with ="));
        }
        let null = Operand::Literal(Value::Null);
        let test = Test::Compare(Operand::Field(field), comparison, null);
        Ok(Expression::Test(test))
    }
}

impl Token {
    fn kind_is(&self, mark: &str) -> bool {
        matches!(self.kind, TokenKind::Mark(m) if m == mark)
    }
}

fn joined(mut parts: Vec<Expression>, join: fn(Vec<Expression>) -> Expression) -> Expression {
    match parts.pop() {
        Some(only) if parts.is_empty() => only,
        Some(last) => {
            parts.push(last);
            join(parts)
        }
        None => join(parts),
    }
}

fn type_of(side: &Side) -> Option<Type> {
    match side {
        Side::Field(field) => Some(kind_of(field)),
        Side::Length(_) => Some(Type::Number),
        Side::Word(_) | Side::Quoted(_) => None,
    }
}

fn is_number(kind: Type) -> bool {
    matches!(kind, Type::Number | Type::Real | Type::Size)
}

fn fits(found: Type, wanted: Type, span: &Range<usize>, what: &str) -> Result<(), Wrong> {
    if found == wanted || is_number(found) && is_number(wanted) {
        return Ok(());
    }
    let message = format!("{what}, but the other side is {}", article(wanted));
    Err(Wrong::new(span.clone(), message))
}

fn no_order(operator: &Token, kind: Type) -> Wrong {
    Wrong::new(operator.span.clone(), format!("{} has no order", article(kind)))
        .hint("= and != compare it; len() gives the length of a list")
}

fn no_operator(span: Range<usize>) -> Wrong {
    Wrong::new(span, "an operator was expected here").hint(
        "= != < <= > >= ~ !~ =~ in, not in, contains, is null; join conditions with `and` or `or`; quote values \
               with spaces",
    )
}

/// The type that a field has in filters.
fn kind_of(field: &Field) -> Type {
    match field.kind {
        Type::Range | Type::Fields => Type::Text,
        Type::Endpoints | Type::Ranges => Type::Texts,
        kind => kind,
    }
}

fn article(kind: Type) -> &'static str {
    match kind {
        Type::Number | Type::Real => "a number",
        Type::Size => "a size",
        Type::Text | Type::Range | Type::Fields => "text",
        Type::Bool => "yes or no",
        Type::Time => "a time",
        Type::Id => "an id",
        Type::Numbers => "a list of numbers",
        Type::Texts | Type::Endpoints | Type::Ranges => "a list of texts",
        Type::Ids => "a list of ids",
    }
}

impl Operand {
    /// Normalizes a literal compared with this operand: Kafka's id -1 becomes null, and the value of an enumeration gets
    /// its usual case. Fails for a value that the field can never have.
    fn normalize(&self, value: Value, span: &Range<usize>) -> Result<Value, Wrong> {
        match (self, value) {
            (Self::Field(field), Value::Int(-1)) if field.unit.ends_with(" id") => Ok(Value::Null),
            (Self::Field(field), Value::Text(text)) => known_value(field, text, span).map(Value::Text),
            (_, value) => Ok(value),
        }
    }

    /// This operand, normalized for comparison with `other`.
    fn beside(self, other: &Self, span: &Range<usize>) -> Result<Self, Wrong> {
        match self {
            Self::Literal(value) => other.normalize(value, span).map(Self::Literal),
            operand => Ok(operand),
        }
    }
}

fn known_value(field: &Field, text: String, span: &Range<usize>) -> Result<String, Wrong> {
    let values = field.values();
    match values.iter().find(|value| value.eq_ignore_ascii_case(&text)) {
        Some(value) => Ok((*value).to_owned()),
        None if values.is_empty() || text.starts_with("unknown (") => Ok(text),
        None => Err(Wrong::new(span.clone(), format!("{} is never {text}", field.name))
            .hint(format!("it is one of {}", values.join(", ")))),
    }
}

/// Whether a word means null. The displayed forms `none` and `-` also do, except for text.
fn is_null(word: &str, kind: Type) -> bool {
    let is_text = kind == Type::Text;
    word.eq_ignore_ascii_case("null") || !is_text && (word.eq_ignore_ascii_case("none") || word == "-")
}

/// Parses a literal of type `kind`.
fn literal(word: &str, kind: Type) -> Option<Value> {
    match kind {
        Type::Number | Type::Real => number(word),
        Type::Size => number(word).or_else(|| size(word)),
        Type::Text => Some(word.into()),
        Type::Bool => match word.to_ascii_lowercase().as_str() {
            "true" | "yes" => Some(true.into()),
            "false" | "no" => Some(false.into()),
            _ => None,
        },
        Type::Time => match word.parse::<i64>() {
            Ok(ms) => Some(Timestamp(ms).into()),
            Err(_) => parse_time(word).ok().map(Value::Time),
        },
        Type::Id => match word.parse::<Uuid>() {
            Ok(id) => Some(id.into()),
            Err(_) => [Uuid::ZERO, Uuid::UNASSIGNED, Uuid::LOST]
                .into_iter()
                .find(|id| directory_name(*id) == Some(word))
                .map(Value::Uuid),
        },
        _ => None,
    }
}

fn number(word: &str) -> Option<Value> {
    if let Ok(whole) = word.parse::<i64>() {
        return Some(whole.into());
    }
    if let Ok(count) = word.parse::<u64>() {
        return Some(count.into());
    }
    let begins = |c: char| c.is_ascii_digit() || matches!(c, '-' | '+' | '.');
    let named = matches!(word, "NaN" | "Infinity" | "-Infinity");
    if word.starts_with(begins) || named {
        return word.parse::<f64>().ok().map(Value::Real);
    }
    None
}

/// Digits, then K, M, G or T, each 1024 times the one before: `1.5M`, `2GiB`.
fn size(word: &str) -> Option<Value> {
    let digits = word.trim_end_matches(|c: char| !c.is_ascii_digit());
    let factor = match word.strip_prefix(digits)?.to_ascii_lowercase().as_str() {
        "b" => 1.0,
        "k" | "kb" | "kib" => 1024.0,
        "m" | "mb" | "mib" => 1_048_576.0,
        "g" | "gb" | "gib" => 1_073_741_824.0,
        "t" | "tb" | "tib" => 1_099_511_627_776.0,
        _ => return None,
    };
    let count: f64 = digits.parse().ok().filter(|n: &f64| *n >= 0.0)?;
    Some(Value::Real(count * factor))
}
