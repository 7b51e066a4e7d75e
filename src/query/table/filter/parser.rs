//! The filter parser and type checker.

use super::error::{FilterError, ParseError};
use super::lexer::{Token, TokenKind, tokenize};
use super::{Comparison, Expression, Matcher, Operand, Predicate};
use crate::base::ids::{Timestamp, Uuid};
use crate::base::text::{Pattern, parse_time};
use crate::model::{Field, FieldType, Kind, Value, directory_name};
use std::ops::Range;

/// The maximum nesting depth. Parsing and evaluation are recursive.
const MAX_DEPTH: usize = 100;
/// The maximum size of a compiled regular expression, in bytes.
const MAX_REGEX_BYTES: usize = 1 << 20;

pub(super) fn parse(text: &str, kind: Kind) -> Result<Expression, FilterError> {
    let read = || {
        let mut parser = Parser { kind, tokens: tokenize(text)?, position: 0, depth: 0 };
        let expression = parser.parse_or()?;
        let token = parser.peek();
        match token.kind {
            TokenKind::End => Ok(expression),
            _ => Err(ParseError::new(token.span, "unexpected text after the condition")
                .hint("join conditions with `and` or `or`; quote values that contain spaces or operators")),
        }
    };
    read().map_err(|error: ParseError| error.into_filter_error(text))
}

struct Parser {
    kind: Kind,
    tokens: Vec<Token>,
    position: usize,
    depth: usize,
}

/// One side of a test before its type is known.
enum RawOperand {
    Field(&'static Field),
    Length(&'static Field),
    Word(String),
    Quoted(String),
}

impl Parser {
    fn peek(&self) -> Token {
        self.peek_at(0)
    }

    fn peek_at(&self, by: usize) -> Token {
        let token = self.tokens.get(self.position.saturating_add(by));
        token.or(self.tokens.last()).cloned().unwrap_or(Token { kind: TokenKind::End, span: 0..0 })
    }

    fn next(&mut self) -> Token {
        let token = self.peek();
        self.position = self.position.saturating_add(1);
        token
    }

    fn is_word(&self, by: usize, word: &str) -> bool {
        matches!(self.peek_at(by).kind, TokenKind::Word(w) if w.eq_ignore_ascii_case(word))
    }

    fn eat_word(&mut self, word: &str) -> bool {
        let found = self.is_word(0, word);
        self.position = self.position.saturating_add(usize::from(found));
        found
    }

    fn eat_symbol(&mut self, symbol: &str) -> bool {
        let found = self.peek().is_symbol(symbol);
        self.position = self.position.saturating_add(usize::from(found));
        found
    }

    fn expect_close(&mut self, open: &Range<usize>) -> Result<(), ParseError> {
        if self.eat_symbol(")") {
            return Ok(());
        }
        let token = self.peek();
        Err(match token.kind {
            TokenKind::End => ParseError::new(open.clone(), "unclosed parenthesis"),
            _ => ParseError::new(token.span, "a closing parenthesis was expected here"),
        })
    }

    fn parse_or(&mut self) -> Result<Expression, ParseError> {
        let mut parts = vec![self.parse_and()?];
        while self.eat_word("or") {
            parts.push(self.parse_and()?);
        }
        Ok(joined(parts, Expression::Any))
    }

    fn parse_and(&mut self) -> Result<Expression, ParseError> {
        let mut parts = vec![self.parse_not()?];
        while self.eat_word("and") {
            parts.push(self.parse_not()?);
        }
        Ok(joined(parts, Expression::All))
    }

    fn parse_not(&mut self) -> Result<Expression, ParseError> {
        let start = self.peek().span;
        self.depth = self.depth.saturating_add(1);
        if self.depth > MAX_DEPTH {
            let message = format!("nested more than {MAX_DEPTH} deep");
            return Err(ParseError::new(start, message));
        }
        let expression = if self.eat_word("not") {
            Expression::Not(Box::new(self.parse_not()?))
        } else if self.eat_symbol("(") {
            let inner = self.parse_or()?;
            self.expect_close(&start)?;
            inner
        } else {
            self.parse_predicate()?
        };
        self.depth = self.depth.saturating_sub(1);
        Ok(expression)
    }

    fn parse_predicate(&mut self) -> Result<Expression, ParseError> {
        let (left, span) = self.parse_operand()?;
        let operator = self.peek();
        let negated = self.is_word(0, "not") && (self.is_word(1, "in") || self.is_word(1, "contains"));
        if negated {
            self.next();
        }
        let test = match operator.kind {
            TokenKind::Symbol("~" | "!~" | "=~") => self.parse_match(left, &span)?,
            TokenKind::Symbol("=" | "==" | "!=" | "<>" | "<" | "<=" | ">" | ">=") => {
                self.parse_comparison(left, &span)?
            }
            _ if self.eat_word("in") => self.parse_in(left, &span)?,
            _ if self.eat_word("contains") => self.parse_contains(left, &span)?,
            _ if self.eat_word("is") => self.parse_is_null(left, &span)?,
            _ => return self.parse_bare_field(left, span),
        };
        let negated = negated || operator.kind == TokenKind::Symbol("!~");
        Ok(if negated { Expression::Not(Box::new(test)) } else { test })
    }

    /// Handles an operand without an operator, which is valid only for a boolean field.
    fn parse_bare_field(&self, left: RawOperand, span: Range<usize>) -> Result<Expression, ParseError> {
        let after = self.peek();
        match left {
            RawOperand::Field(field) if filter_type(field) == FieldType::Bool => match after.kind {
                TokenKind::Word(w) if !["and", "or"].iter().any(|k| w.eq_ignore_ascii_case(k)) => {
                    Err(missing_operator(after.span))
                }
                TokenKind::Quoted(_) => Err(missing_operator(after.span)),
                _ => Ok(Expression::Predicate(Predicate::IsTrue(field))),
            },
            RawOperand::Word(word) => Err(self.unknown_field(&word, span)),
            RawOperand::Field(field) => {
                let message =
                    format!("{} is {}: a comparison is missing", field.name, describe_type(filter_type(field)));
                Err(match after.kind {
                    TokenKind::Word(_) | TokenKind::Quoted(_) => missing_operator(after.span),
                    _ if is_number(field.value_type) => {
                        ParseError::new(span, message).hint(format!("{} > 0", field.name))
                    }
                    _ => ParseError::new(span, message).hint(format!("for example {} != null", field.name)),
                })
            }
            RawOperand::Length(_) | RawOperand::Quoted(_) => Err(ParseError::new(span, "a comparison is missing")),
        }
    }

    fn parse_operand(&mut self) -> Result<(RawOperand, Range<usize>), ParseError> {
        let token = self.next();
        let side = match token.kind {
            TokenKind::Quoted(value) => RawOperand::Quoted(value),
            TokenKind::Word(word) if word.eq_ignore_ascii_case("len") && self.peek().is_symbol("(") => {
                let open = self.next().span;
                let name = self.next();
                let TokenKind::Word(word) = name.kind else {
                    return Err(ParseError::new(name.span, "len() needs a list field"));
                };
                let field = self.field(&word, name.span.clone())?;
                if filter_type(field).element().is_none() {
                    let message = format!("{} is {}, not a list", field.name, describe_type(filter_type(field)));
                    return Err(ParseError::new(name.span, message).hint(self.list_fields_hint()));
                }
                self.expect_close(&open)?;
                let end = self.tokens.get(self.position.saturating_sub(1));
                let end = end.map_or(open.end, |t| t.span.end);
                return Ok((RawOperand::Length(field), token.span.start..end));
            }
            TokenKind::Word(word) => match self.kind.field(&word) {
                Ok(field) => RawOperand::Field(field),
                Err(_) => RawOperand::Word(word),
            },
            TokenKind::End => {
                return Err(ParseError::new(token.span, "a field or value was expected here"));
            }
            TokenKind::Symbol(symbol) => {
                let message = format!("a field or value was expected here, not {symbol}");
                return Err(ParseError::new(token.span, message));
            }
        };
        Ok((side, token.span))
    }

    fn field(&self, name: &str, span: Range<usize>) -> Result<&'static Field, ParseError> {
        self.kind.field(name).map_err(|_| self.unknown_field(name, span))
    }

    fn unknown_field(&self, name: &str, span: Range<usize>) -> ParseError {
        let nearest = self.kind.field(name).err().and_then(|e| e.nearest);
        let error = ParseError::new(span, format!("{} have no field {name}", self.kind.plural()));
        match nearest {
            Some(name) => error.hint(format!("did you mean {name}")),
            None => {
                let names: Vec<_> = self.kind.fields().map(|c| c.name).collect();
                error.hint(format!("they have {}", names.join(", ")))
            }
        }
    }

    fn list_fields_hint(&self) -> String {
        let lists = self.kind.fields().filter(|c| c.value_type.element().is_some());
        let names: Vec<_> = lists.map(|c| c.name).collect();
        if names.is_empty() {
            format!("{} have no list fields", self.kind.plural())
        } else {
            format!("the list fields are {}", names.join(", "))
        }
    }

    fn expect_field(&self, side: RawOperand, span: &Range<usize>) -> Result<&'static Field, ParseError> {
        match side {
            RawOperand::Field(field) => Ok(field),
            RawOperand::Word(word) => Err(self.unknown_field(&word, span.clone())),
            _ => Err(ParseError::new(span.clone(), "a field was expected here")),
        }
    }

    fn parse_match(&mut self, left: RawOperand, span: &Range<usize>) -> Result<Expression, ParseError> {
        let field = self.expect_field(left, span)?;
        let operator = self.next();
        let textual = |kind| matches!(kind, FieldType::Text | FieldType::Id);
        if !textual(filter_type(field).element().unwrap_or(filter_type(field))) {
            let message =
                format!("{} is {}, but patterns match only text", field.name, describe_type(filter_type(field)));
            return Err(ParseError::new(operator.span, message));
        }
        let token = self.next();
        let (TokenKind::Word(pattern) | TokenKind::Quoted(pattern)) = token.kind else {
            return Err(ParseError::new(token.span, "a pattern was expected here"));
        };
        let matcher = if operator.kind == TokenKind::Symbol("=~") {
            let built = regex::RegexBuilder::new(&pattern).size_limit(MAX_REGEX_BYTES).build();
            match built {
                Ok(regex) => Matcher::Regex(regex),
                Err(regex::Error::CompiledTooBig(_)) => {
                    return Err(ParseError::new(token.span, "the regular expression is too large"));
                }
                Err(error) => {
                    // The last line is the message; earlier lines point at the position.
                    let error = error.to_string();
                    let what = error.lines().last().unwrap_or_default();
                    let what = what.trim().trim_start_matches("error: ");
                    let message = format!("not a regular expression: {what}");
                    return Err(ParseError::new(token.span, message).hint("~ matches with ? * and {a,b} instead"));
                }
            }
        } else {
            match Pattern::new(&pattern) {
                Some(glob) => Matcher::Glob(glob),
                None => Matcher::Exact(canonical_enum_value(field, pattern, &token.span)?),
            }
        };
        Ok(Expression::Predicate(Predicate::Matches(field, matcher)))
    }

    fn parse_comparison(&mut self, left: RawOperand, left_span: &Range<usize>) -> Result<Expression, ParseError> {
        let operator = self.next();
        let comparison = match operator.kind {
            TokenKind::Symbol("!=" | "<>") => Comparison::NotEqual,
            TokenKind::Symbol("<") => Comparison::Less,
            TokenKind::Symbol("<=") => Comparison::LessOrEqual,
            TokenKind::Symbol(">") => Comparison::Greater,
            TokenKind::Symbol(">=") => Comparison::GreaterOrEqual,
            _ => Comparison::Equal,
        };
        let is_ordering = !matches!(comparison, Comparison::Equal | Comparison::NotEqual);
        if let Some(kind) = operand_type(&left)
            && is_ordering
            && (kind == FieldType::Bool || kind.element().is_some())
        {
            return Err(unordered_type(&operator, kind));
        }
        // A list of values: replicas = (1, 2, 3).
        if let RawOperand::Field(field) = left
            && let Some(element) = filter_type(field).element()
            && self.peek().is_symbol("(")
        {
            let values = self.parse_values(element)?;
            let list = Operand::Literal(Value::List(values));
            let test = Predicate::Compare(Operand::Field(field), comparison, list);
            return Ok(Expression::Predicate(test));
        }
        let (right, right_span) = match operand_type(&left) {
            Some(kind) => self.parse_right_operand(kind)?,
            None => self.parse_operand()?,
        };
        let (kind, left, right) = match (operand_type(&left), operand_type(&right)) {
            (Some(kind), _) => {
                let right = self.typed_operand(right, &right_span, kind)?;
                (kind, self.typed_operand(left, left_span, kind)?, right)
            }
            (None, Some(kind)) if !self.is_unknown_field(&left, kind) => {
                let right = self.typed_operand(right, &right_span, kind)?;
                (kind, self.typed_operand(left, left_span, kind)?, right)
            }
            _ => {
                return Err(self
                    .expect_field(left, left_span)
                    .map_or_else(|w| w, |_| ParseError::new(left_span.clone(), "a field was expected here")));
            }
        };
        if is_ordering && (kind == FieldType::Bool || kind.element().is_some()) {
            return Err(unordered_type(&operator, kind));
        }
        let left = left.normalized_for(&right, left_span)?;
        let right = right.normalized_for(&left, &right_span)?;
        Ok(Expression::Predicate(Predicate::Compare(left, comparison, right)))
    }

    /// Whether `left` is a bare word that is not a valid literal of type `kind`.
    fn is_unknown_field(&self, left: &RawOperand, kind: FieldType) -> bool {
        matches!(left, RawOperand::Word(word) if parse_literal(word, kind).is_none())
    }

    /// Converts `side` to an operand of type `kind`.
    fn typed_operand(&self, side: RawOperand, span: &Range<usize>, kind: FieldType) -> Result<Operand, ParseError> {
        match side {
            RawOperand::Length(field) => {
                check_types(FieldType::Number, kind, span, "len() gives a number")?;
                Ok(Operand::Length(field))
            }
            RawOperand::Field(field) => {
                let message = format!("{} is {}", field.name, describe_type(filter_type(field)));
                check_types(filter_type(field), kind, span, &message)?;
                Ok(Operand::Field(field))
            }
            RawOperand::Word(word) if is_null(&word, kind) => Ok(Operand::Literal(Value::Null)),
            RawOperand::Word(word) | RawOperand::Quoted(word) => match parse_literal(&word, kind) {
                Some(value) => Ok(Operand::Literal(value)),
                None => Err(self.invalid_value(&word, span, kind)),
            },
        }
    }

    fn invalid_value(&self, word: &str, span: &Range<usize>, kind: FieldType) -> ParseError {
        let error = ParseError::new(span.clone(), format!("{word} is not {}", describe_type(kind)));
        match kind {
            FieldType::Time => error.hint("write times as 2026-01-01T00:00:00Z"),
            FieldType::Size => error.hint("write sizes as 1467392, 10K, 1.4M or 2GiB; units are powers of 1024"),
            FieldType::Bool => error.hint("use true, false, yes or no"),
            FieldType::Id => error.hint("ids have 22 base64url characters; LOST, MIGRATING and UNASSIGNED are ids too"),
            FieldType::Numbers | FieldType::Texts | FieldType::Ids => {
                error.hint("write a list as (1, 2, 3); `contains` searches one")
            }
            _ => match self.kind.field(word).err().and_then(|e| e.nearest) {
                Some(name) => error.hint(format!("did you mean {name}")),
                None => error,
            },
        }
    }

    /// Parses `(value, ...)`.
    fn parse_values(&mut self, kind: FieldType) -> Result<Vec<Value>, ParseError> {
        let open = self.next().span;
        let mut values = Vec::new();
        while !self.peek().is_symbol(")") {
            let token = self.next();
            match token.kind {
                TokenKind::Word(word) if is_null(&word, kind) => values.push(Value::Null),
                TokenKind::Word(word) | TokenKind::Quoted(word) => match parse_literal(&word, kind) {
                    Some(value) => values.push(value),
                    None => return Err(self.invalid_value(&word, &token.span, kind)),
                },
                TokenKind::End => return Err(ParseError::new(open, "unclosed list")),
                TokenKind::Symbol(symbol) => {
                    return Err(ParseError::new(token.span, format!("a value was expected here, not {symbol}")));
                }
            }
            if !self.eat_symbol(",") {
                break;
            }
        }
        self.expect_close(&open)?;
        Ok(values)
    }

    fn parse_in(&mut self, left: RawOperand, left_span: &Range<usize>) -> Result<Expression, ParseError> {
        if self.peek().is_symbol("(") {
            let kind = match operand_type(&left) {
                Some(kind) if kind.element().is_none() => kind,
                Some(kind) => {
                    let message = format!("this is {}", describe_type(kind));
                    return Err(ParseError::new(left_span.clone(), message)
                        .hint("`contains` searches a list; `=` compares two lists"));
                }
                None => {
                    let field = self.expect_field(left, left_span)?;
                    return Err(self.unknown_field(field.name, left_span.clone()));
                }
            };
            let span = self.peek().span;
            let values = self.parse_values(kind)?.into_iter();
            let operand = self.typed_operand(left, left_span, kind)?;
            let values = values.map(|value| operand.normalize(value, &span)).collect::<Result<_, _>>()?;
            return Ok(Expression::Predicate(Predicate::OneOf(operand, values)));
        }
        let (right, span) = self.parse_operand()?;
        let field = self.expect_field(right, &span)?;
        let Some(element) = filter_type(field).element() else {
            let message = format!("{} is {}, not a list", field.name, describe_type(filter_type(field)));
            return Err(ParseError::new(span, message).hint(self.list_fields_hint()));
        };
        let operand = self.typed_operand(left, left_span, element)?;
        Ok(Expression::Predicate(Predicate::Contains(field, operand)))
    }

    fn parse_contains(&mut self, left: RawOperand, left_span: &Range<usize>) -> Result<Expression, ParseError> {
        let field = self.expect_field(left, left_span)?;
        let element = match filter_type(field) {
            FieldType::Text => FieldType::Text,
            kind => kind.element().ok_or_else(|| {
                let message = format!("{} is {}, neither list nor text", field.name, describe_type(kind));
                ParseError::new(left_span.clone(), message)
            })?,
        };
        let (right, span) = self.parse_right_operand(element)?;
        let operand = self.typed_operand(right, &span, element)?;
        Ok(Expression::Predicate(Predicate::Contains(field, operand)))
    }

    /// Parses the right-hand side. For text and ids a bare word is always a literal, so `status = fenced` works even
    /// though there is a `fenced` field.
    fn parse_right_operand(&mut self, kind: FieldType) -> Result<(RawOperand, Range<usize>), ParseError> {
        let token = self.peek();
        if let TokenKind::Word(word) = &token.kind
            && matches!(kind, FieldType::Text | FieldType::Id)
        {
            self.next();
            return Ok((RawOperand::Word(word.clone()), token.span));
        }
        self.parse_operand()
    }

    fn parse_is_null(&mut self, left: RawOperand, span: &Range<usize>) -> Result<Expression, ParseError> {
        let field = self.expect_field(left, span)?;
        let comparison = if self.eat_word("not") { Comparison::NotEqual } else { Comparison::Equal };
        if !["null", "none", "-"].iter().any(|null| self.eat_word(null)) {
            let token = self.peek();
            return Err(ParseError::new(token.span, "null was expected here")
                .hint("`is null`, `is not null`; values are compared with ="));
        }
        let null = Operand::Literal(Value::Null);
        let test = Predicate::Compare(Operand::Field(field), comparison, null);
        Ok(Expression::Predicate(test))
    }
}

impl Token {
    fn is_symbol(&self, symbol: &str) -> bool {
        matches!(self.kind, TokenKind::Symbol(m) if m == symbol)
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

fn operand_type(side: &RawOperand) -> Option<FieldType> {
    match side {
        RawOperand::Field(field) => Some(filter_type(field)),
        RawOperand::Length(_) => Some(FieldType::Number),
        RawOperand::Word(_) | RawOperand::Quoted(_) => None,
    }
}

fn is_number(kind: FieldType) -> bool {
    matches!(kind, FieldType::Number | FieldType::Real | FieldType::Size)
}

fn check_types(found: FieldType, wanted: FieldType, span: &Range<usize>, what: &str) -> Result<(), ParseError> {
    if found == wanted || is_number(found) && is_number(wanted) {
        return Ok(());
    }
    let message = format!("{what}, but the other side is {}", describe_type(wanted));
    Err(ParseError::new(span.clone(), message))
}

fn unordered_type(operator: &Token, kind: FieldType) -> ParseError {
    ParseError::new(operator.span.clone(), format!("{} has no order", describe_type(kind)))
        .hint("= and != compare it; len() gives the length of a list")
}

fn missing_operator(span: Range<usize>) -> ParseError {
    ParseError::new(span, "an operator was expected here").hint(
        "= != < <= > >= ~ !~ =~ in, not in, contains, is null; join conditions with `and` or `or`; quote values \
               with spaces",
    )
}

/// The type that a field has in filters.
fn filter_type(field: &Field) -> FieldType {
    match field.value_type {
        FieldType::Range | FieldType::Fields => FieldType::Text,
        FieldType::Endpoints | FieldType::Ranges => FieldType::Texts,
        kind => kind,
    }
}

fn describe_type(kind: FieldType) -> &'static str {
    match kind {
        FieldType::Number | FieldType::Real => "a number",
        FieldType::Size => "a size",
        FieldType::Text | FieldType::Range | FieldType::Fields => "text",
        FieldType::Bool => "yes or no",
        FieldType::Time => "a time",
        FieldType::Id => "an id",
        FieldType::Numbers => "a list of numbers",
        FieldType::Texts | FieldType::Endpoints | FieldType::Ranges => "a list of texts",
        FieldType::Ids => "a list of ids",
    }
}

impl Operand {
    /// Normalizes a literal compared with this operand: Kafka's id -1 becomes null, and the value of an enumeration gets
    /// its usual case. Fails for a value that the field can never have.
    fn normalize(&self, value: Value, span: &Range<usize>) -> Result<Value, ParseError> {
        match (self, value) {
            (Self::Field(field), Value::Int(-1)) if field.unit.ends_with(" id") => Ok(Value::Null),
            (Self::Field(field), Value::Text(text)) => canonical_enum_value(field, text, span).map(Value::Text),
            (_, value) => Ok(value),
        }
    }

    /// This operand, normalized for comparison with `other`.
    fn normalized_for(self, other: &Self, span: &Range<usize>) -> Result<Self, ParseError> {
        match self {
            Self::Literal(value) => other.normalize(value, span).map(Self::Literal),
            operand => Ok(operand),
        }
    }
}

fn canonical_enum_value(field: &Field, text: String, span: &Range<usize>) -> Result<String, ParseError> {
    let values = field.values();
    match values.iter().find(|value| value.eq_ignore_ascii_case(&text)) {
        Some(value) => Ok((*value).to_owned()),
        None if values.is_empty() || text.starts_with("unknown (") => Ok(text),
        None => Err(ParseError::new(span.clone(), format!("{} is never {text}", field.name))
            .hint(format!("it is one of {}", values.join(", ")))),
    }
}

/// Whether a word means null. The displayed forms `none` and `-` also do, except for text.
fn is_null(word: &str, kind: FieldType) -> bool {
    let is_text = kind == FieldType::Text;
    word.eq_ignore_ascii_case("null") || !is_text && (word.eq_ignore_ascii_case("none") || word == "-")
}

/// Parses a literal of type `kind`.
fn parse_literal(word: &str, kind: FieldType) -> Option<Value> {
    match kind {
        FieldType::Number | FieldType::Real => parse_number(word),
        FieldType::Size => parse_number(word).or_else(|| parse_size(word)),
        FieldType::Text => Some(word.into()),
        FieldType::Bool => match word.to_ascii_lowercase().as_str() {
            "true" | "yes" => Some(true.into()),
            "false" | "no" => Some(false.into()),
            _ => None,
        },
        FieldType::Time => match word.parse::<i64>() {
            Ok(ms) => Some(Timestamp(ms).into()),
            Err(_) => parse_time(word).ok().map(Value::Time),
        },
        FieldType::Id => match word.parse::<Uuid>() {
            Ok(id) => Some(id.into()),
            Err(_) => [Uuid::ZERO, Uuid::UNASSIGNED, Uuid::LOST]
                .into_iter()
                .find(|id| directory_name(*id) == Some(word))
                .map(Value::Uuid),
        },
        _ => None,
    }
}

fn parse_number(word: &str) -> Option<Value> {
    if let Ok(integer) = word.parse::<i64>() {
        return Some(integer.into());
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
fn parse_size(word: &str) -> Option<Value> {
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
