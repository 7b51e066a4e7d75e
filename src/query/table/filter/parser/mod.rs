//! The filter parser and type checker.

mod time;

use super::amount::{Amount, HOW_TO_WRITE_AMOUNTS};
use super::clause::{Clause, Test};
use super::error::FilterError;
use super::lexer::{Token, TokenKind, tokenize};
use super::literal::{
    describe_type, element_type, is_null_literal, parse_literal, parse_number, type_in_filters,
};
use super::names::NameCheck;
use super::surroundings::Surroundings;
use super::{Comparison, Matcher, Operand, Predicate};
use crate::base::text::GlobPattern;
use crate::kafka::configs::{Scope, exact_definition};
use crate::model::{Field, FieldType, Kind, Value};
use crate::query::table::schema::Schema;
use itertools::Itertools;
use std::ops::Range;

/// The maximum nesting depth. Parsing and evaluation are recursive.
const MAX_DEPTH: usize = 100;
/// The maximum size of a compiled regular expression, in bytes.
const MAX_REGEX_BYTES: usize = 1 << 20;

type Result<T> = std::result::Result<T, FilterError>;

pub(super) fn parse<'t>(
    text: &'t str,
    schema: Schema,
    surroundings: &Surroundings<'_>,
) -> Result<Clause<'t>> {
    let parsed = tokenize(text).and_then(|tokens| {
        Parser { text, schema, surroundings, tokens, position: 0, depth: 0 }.parse_all()
    });
    parsed.map_err(|error| FilterError { filter_text: text.to_owned(), ..error })
}

struct Parser<'t, 's> {
    text: &'t str,
    schema: Schema,
    surroundings: &'s Surroundings<'s>,
    tokens: Vec<Token>,
    position: usize,
    depth: usize,
}

/// An operand whose type is not checked yet.
struct Term {
    kind: TermKind,
    span: Range<usize>,
}

enum TermKind {
    Field(&'static Field),
    Length(&'static Field),
    Word(String),
    Quoted(String),
}

impl Term {
    /// `None` for a literal, which takes the type of the other side.
    fn value_type(&self) -> Option<FieldType> {
        match self.kind {
            TermKind::Field(field) => Some(type_in_filters(field)),
            TermKind::Length(_) => Some(FieldType::Number),
            TermKind::Word(_) | TermKind::Quoted(_) => None,
        }
    }

    fn is_quoted(&self) -> bool {
        matches!(self.kind, TermKind::Quoted(_))
    }
}

impl<'t> Parser<'t, '_> {
    /// The next token. The last one, `End`, repeats.
    fn peek(&self) -> &Token {
        &self.tokens[self.position.min(self.tokens.len() - 1)]
    }

    fn next(&mut self) -> Token {
        let token = self.peek().clone();
        self.position += 1;
        token
    }

    fn peek_is_word(&self, ahead: usize, word: &str) -> bool {
        let kind = self.tokens.get(self.position + ahead).map(|token| &token.kind);
        matches!(kind, Some(TokenKind::Word(found)) if found.eq_ignore_ascii_case(word))
    }

    fn peek_is_symbol(&self, symbol: &'static str) -> bool {
        self.peek().kind == TokenKind::Symbol(symbol)
    }

    fn eat_word(&mut self, word: &str) -> bool {
        let found = self.peek_is_word(0, word);
        self.position += usize::from(found);
        found
    }

    fn eat_symbol(&mut self, symbol: &'static str) -> bool {
        let found = self.peek_is_symbol(symbol);
        self.position += usize::from(found);
        found
    }

    /// Takes the `)` that matches `open`, and returns where it ends.
    fn expect_close(&mut self, open: &Range<usize>) -> Result<usize> {
        match self.next() {
            Token { kind: TokenKind::Symbol(")"), span } => Ok(span.end),
            Token { kind: TokenKind::End, .. } => {
                Err(FilterError::new(open, "unclosed parenthesis"))
            }
            token => Err(expected_here_error(&token.span, "a closing parenthesis")),
        }
    }

    fn parse_all(mut self) -> Result<Clause<'t>> {
        let clause = self.parse_or()?;
        if self.peek().kind != TokenKind::End {
            return Err(FilterError::new(&self.peek().span, "unexpected text after the condition")
                .with_hint(
                    "join conditions with `and` or `or`; quote values that contain spaces or \
                     operators",
                ));
        }
        Ok(clause)
    }

    fn parse_or(&mut self) -> Result<Clause<'t>> {
        self.parse_joined("or", Clause::Any, |parser| {
            parser.parse_joined("and", Clause::All, Self::parse_not)
        })
    }

    fn parse_joined(
        &mut self,
        keyword: &str,
        join: fn(Vec<Clause<'t>>) -> Clause<'t>,
        parse_part: fn(&mut Self) -> Result<Clause<'t>>,
    ) -> Result<Clause<'t>> {
        let mut parts = vec![parse_part(self)?];
        while self.eat_word(keyword) {
            parts.push(parse_part(self)?);
        }
        Ok(if parts.len() == 1 { parts.remove(0) } else { join(parts) })
    }

    fn parse_not(&mut self) -> Result<Clause<'t>> {
        let start = self.peek().span.clone();
        self.depth += 1;
        if self.depth > MAX_DEPTH {
            return Err(FilterError::new(&start, format!("nested more than {MAX_DEPTH} deep")));
        }
        let clause = if self.eat_word("not") {
            self.parse_not()?.negated()
        } else if self.eat_symbol("(") {
            let inner = self.parse_or()?;
            self.expect_close(&start)?;
            inner
        } else {
            self.parse_predicate()?
        };
        self.depth -= 1;
        Ok(clause)
    }

    fn parse_predicate(&mut self) -> Result<Clause<'t>> {
        let left = self.parse_term()?;
        let is_negated = (self.peek_is_word(1, "in") || self.peek_is_word(1, "contains"))
            && self.eat_word("not")
            || self.peek_is_symbol("!~");
        let test = if self.eat_word("in") {
            self.parse_in(&left, is_negated)?
        } else {
            self.parse_operation(&left)?
        };
        Ok(if is_negated { test.negated() } else { test })
    }

    fn test(&self, predicate: Predicate, span: &Range<usize>) -> Clause<'t> {
        Clause::Test(Test { predicate, text: self.text, span: span.clone() })
    }

    /// Parses any operator but `in`, and what follows it.
    fn parse_operation(&mut self, left: &Term) -> Result<Clause<'t>> {
        match self.peek().kind.clone() {
            TokenKind::Symbol("~" | "!~" | "=~") => self.parse_match(left),
            TokenKind::Symbol("=" | "==") => self.parse_comparison(left, Comparison::Equal),
            TokenKind::Symbol("!=" | "<>") => self.parse_comparison(left, Comparison::NotEqual),
            TokenKind::Symbol("<") => self.parse_comparison(left, Comparison::Less),
            TokenKind::Symbol("<=") => self.parse_comparison(left, Comparison::LessOrEqual),
            TokenKind::Symbol(">") => self.parse_comparison(left, Comparison::Greater),
            TokenKind::Symbol(">=") => self.parse_comparison(left, Comparison::GreaterOrEqual),
            _ if self.eat_word("contains") => self.parse_contains(left),
            _ if self.eat_word("is") => self.parse_is_null(left),
            _ => Ok(self.test(self.parse_bare_field(left)?, &left.span)),
        }
    }

    /// Handles an operand without an operator, which is valid only for a boolean field.
    fn parse_bare_field(&self, left: &Term) -> Result<Predicate> {
        if matches!(left.kind, TermKind::Length(_) | TermKind::Quoted(_)) {
            return Err(FilterError::new(&left.span, "a comparison is missing"));
        }
        let field = self.expect_field(left)?;
        let is_flag = field.value_type == FieldType::Bool;
        let is_joined = is_flag && (self.peek_is_word(0, "and") || self.peek_is_word(0, "or"));
        if matches!(self.peek().kind, TokenKind::Word(_) | TokenKind::Quoted(_)) && !is_joined {
            return Err(expected_here_error(&self.peek().span, "an operator").with_hint(
                "= != < <= > >= ~ !~ =~ in, not in, contains, is null; join conditions with \
                 `and` or `or`; quote values with spaces",
            ));
        }
        if is_flag {
            return Ok(Predicate::IsTrue(field));
        }
        let name = field.name;
        let hint = if field.value_type.is_numeric() {
            format!("{name} > 0")
        } else {
            format!("for example {name} != null")
        };
        Err(wrong_type_error(field, &left.span, ": a comparison is missing").with_hint(hint))
    }

    fn parse_term(&mut self) -> Result<Term> {
        let Token { kind, mut span } = self.next();
        let kind = match kind {
            TokenKind::Word(word)
                if word.eq_ignore_ascii_case("len") && self.peek_is_symbol("(") =>
            {
                let open = self.next().span;
                let name = self.next();
                let TokenKind::Word(word) = name.kind else {
                    return Err(FilterError::new(&name.span, "len() needs a list field"));
                };
                let (field, _) =
                    self.expect_list(&Term { kind: self.field_or_word(word), span: name.span })?;
                span.end = self.expect_close(&open)?;
                TermKind::Length(field)
            }
            TokenKind::Word(word) => self.field_or_word(word),
            TokenKind::Quoted(value) => TermKind::Quoted(value),
            TokenKind::End => return Err(expected_here_error(&span, "a field or value")),
            TokenKind::Symbol(symbol) => {
                return Err(FilterError::new(
                    &span,
                    format!("a field or value was expected here, not {symbol}"),
                ));
            }
        };
        Ok(Term { kind, span })
    }

    /// Parses the right-hand side. For text and ids a bare word is always a literal, so
    /// `state = fenced` works even though there is a `fenced` field. Only `before` and `after` are
    /// still columns.
    fn parse_right_term(&mut self, left_type: Option<FieldType>) -> Result<Term> {
        if let (TokenKind::Word(word), Some(FieldType::Text | FieldType::Uuid)) =
            (&self.peek().kind, left_type)
            && !self.schema.field(word).is_ok_and(|field| field.has_any_type)
        {
            return Ok(Term { kind: TermKind::Word(word.clone()), span: self.next().span });
        }
        self.parse_term()
    }

    fn field_or_word(&self, word: String) -> TermKind {
        self.schema.field(&word).map_or(TermKind::Word(word), TermKind::Field)
    }

    fn expect_field(&self, term: &Term) -> Result<&'static Field> {
        if let TermKind::Field(field) = term.kind {
            Ok(field)
        } else {
            Err(self.not_a_field_error(term))
        }
    }

    fn not_a_field_error(&self, term: &Term) -> FilterError {
        let TermKind::Word(word) = &term.kind else {
            return expected_here_error(&term.span, "a field");
        };
        let all =
            || format!("they have {}", self.schema.fields().map(|field| field.name).format(", "));
        let hint = self.suggest_config(word).or_else(|| self.suggest_field(word));
        let message = format!("{} have no field {word}", self.schema.plural());
        FilterError { is_unknown_column: true, ..FilterError::new(&term.span, message) }
            .with_hint(hint.unwrap_or_else(all))
    }

    /// How to find the rows that have a config, if the word is the key of one.
    fn suggest_config(&self, word: &str) -> Option<String> {
        exact_definition(Scope::Topic, word).or_else(|| exact_definition(Scope::Broker, word))?;

        let condition = format!("`name = {word} and value = VALUE`");
        let Schema::Objects(kind) = self.schema else { return None };
        Some(match kind {
            Kind::Config | Kind::StaticConfig | Kind::EffectiveConfig => {
                format!("for that config, write {condition}")
            }
            Kind::Topic | Kind::Partition => {
                format!("to see which topics set that config, filter `list configs` by {condition}")
            }
            _ => format!("for that config, filter `list effective-configs` by {condition}"),
        })
    }

    fn suggest_field(&self, word: &str) -> Option<String> {
        Some(format!("did you mean {}?", self.schema.field(word).err()?.nearest?))
    }

    /// A list field, and the type of its elements.
    fn expect_list(&self, term: &Term) -> Result<(&'static Field, FieldType)> {
        let field = self.expect_field(term)?;
        element_type(field).map(|element| (field, element)).ok_or_else(|| {
            let lists = self.schema.fields().filter(|field| element_type(field).is_some());
            let hint = match lists.map(|field| field.name).join(", ").as_str() {
                "" => format!("{} have no list fields", self.schema.plural()),
                names => format!("the list fields are {names}"),
            };
            wrong_type_error(field, &term.span, ", not a list").with_hint(hint)
        })
    }

    fn parse_match(&mut self, left: &Term) -> Result<Clause<'t>> {
        let field = self.expect_field(left)?;
        let operator = self.next();
        if !matches!(
            field.value_type.element_type().unwrap_or(type_in_filters(field)),
            FieldType::Text | FieldType::Uuid
        ) {
            return Err(wrong_type_error(field, &operator.span, ", but patterns match only text"));
        }
        let Token { kind, span } = self.next();
        let is_quoted = matches!(kind, TokenKind::Quoted(_));
        let (TokenKind::Word(pattern) | TokenKind::Quoted(pattern)) = kind else {
            return Err(expected_here_error(&span, "a pattern"));
        };

        let names = self.name_check(field, &span, is_quoted);
        let matcher = if operator.kind == TokenKind::Symbol("=~") {
            Matcher::Regex(compile_regex(&pattern, &span)?)
        } else if let Some(glob) = GlobPattern::new(&pattern) {
            Matcher::Glob(glob)
        } else {
            let matcher = Matcher::Exact(names.check_value(pattern)?);
            return Ok(self.test(Predicate::Matches(field, matcher), &span));
        };
        names.check_pattern(&pattern, &matcher)?;
        Ok(self.test(Predicate::Matches(field, matcher), &span))
    }

    fn name_check<'a>(
        &self,
        field: &'static Field,
        span: &'a Range<usize>,
        is_quoted: bool,
    ) -> NameCheck<'a> {
        NameCheck::new(field, (self.schema, self.surroundings), span, is_quoted)
    }

    fn parse_comparison(&mut self, left: &Term, comparison: Comparison) -> Result<Clause<'t>> {
        let operator = self.next();
        if let Some(value_type) = left.value_type() {
            check_order(value_type, comparison, &operator.span)?;
        }

        // A list of values: replicas = (1, 2, 3).
        if let TermKind::Field(field) = left.kind
            && let Some(element) = element_type(field)
            && self.peek_is_symbol("(")
        {
            let open = self.peek().span.clone();
            let list = Operand::Literal(Value::List(self.parse_values(field, element)?));
            return Ok(
                self.test(Predicate::Compare(Operand::Field(field), comparison, list), &open)
            );
        }

        let right = if self.peek_is_other_value_of_key(left) {
            self.parse_term()?
        } else {
            self.parse_right_term(left.value_type())?
        };
        if left.value_type().is_some() {
            return self.compare(left, comparison, &right);
        }
        let value_type = self.type_beside_value(left, &right)?;
        check_order(value_type, comparison, &operator.span)?;
        self.compare(&right, comparison.mirrored(), left)
    }

    /// Whether the next word is a column, as in `value != default`. Its case must fit, because
    /// `DEFAULT` is a value of some configs.
    fn peek_is_other_value_of_key(&self, left: &Term) -> bool {
        let (TermKind::Field(field), TokenKind::Word(word)) = (&left.kind, &self.peek().kind)
        else {
            return false;
        };
        field.has_unit_of_key
            && self.schema.field(word).is_ok_and(|it| it.has_unit_of_key && it.name == word)
    }

    /// The type of a comparison that begins with a value. Fails if that is more likely to be a
    /// misspelled column, as in `type = topic`.
    fn type_beside_value(&self, left: &Term, right: &Term) -> Result<FieldType> {
        let value_type = right.value_type().ok_or_else(|| self.not_a_field_error(left))?;
        let TermKind::Word(word) = &left.kind else { return Ok(value_type) };
        let is_value = match (&right.kind, value_type) {
            _ if !word.starts_with(char::is_alphabetic) => true,
            (TermKind::Field(field), FieldType::Text) => {
                field.allowed_values().iter().any(|value| value.eq_ignore_ascii_case(word))
            }
            (_, FieldType::Time) => self.suggest_field(word).is_none(),
            _ => parse_literal(word, value_type).is_some(),
        };
        if is_value { Ok(value_type) } else { Err(self.not_a_field_error(left)) }
    }

    /// Compares a column, or its length, with any term.
    fn compare(&self, left: &Term, comparison: Comparison, right: &Term) -> Result<Clause<'t>> {
        let value_type = left.value_type().ok_or_else(|| self.not_a_field_error(left))?;
        if let (TermKind::Field(field), TermKind::Word(word) | TermKind::Quoted(word)) =
            (&left.kind, &right.kind)
        {
            if is_time(field, comparison, word) {
                return self.compare_with_time(field, comparison, word, &right.span);
            }
            // A config's value is text, but quotes do not make `"7d"` anything but a duration.
            let is_config_value = field.has_unit_of_key && value_type == FieldType::Text;
            if (is_config_value || !right.is_quoted())
                && let Some(predicate) = compare_with_amount(field, comparison, word, &right.span)?
            {
                return Ok(self.test(predicate, &right.span));
            }
        }

        let mut other = self.type_check_term(right, value_type)?;
        let column = self.type_check_term(left, value_type)?;
        if let Operand::Field(field) = column {
            other = self.normalize(field, other, right)?;
        }
        Ok(self.test(Predicate::Compare(column, comparison, other), &right.span))
    }

    fn compare_with_time(
        &self,
        field: &'static Field,
        comparison: Comparison,
        word: &str,
        span: &Range<usize>,
    ) -> Result<Clause<'t>> {
        let mut tests = Vec::new();
        for (bound, time) in time::parse_bounds(word, comparison, self.surroundings.clock, span)? {
            let time = Operand::Literal(Value::Time(time));
            tests.push(self.test(Predicate::Compare(Operand::Field(field), bound, time), span));
        }
        let all = Clause::All(tests);
        Ok(if comparison == Comparison::NotEqual { all.negated() } else { all })
    }

    /// Normalizes what a field, or an element of it, is compared with: Kafka's id -1 becomes null,
    /// a config value may be a number, and the value of an enumeration gets its usual case.
    fn normalize(&self, field: &'static Field, operand: Operand, term: &Term) -> Result<Operand> {
        let value = match operand {
            Operand::Literal(Value::Int(-1)) if field.unit.ends_with(" ID") => Value::Null,
            Operand::Literal(Value::Text(text)) => {
                let text =
                    self.name_check(field, &term.span, term.is_quoted()).check_value(text)?;
                // Each row decides how a column of any type reads it.
                if field.has_unit_of_key && !field.has_any_type {
                    parse_number(&text).unwrap_or(Value::Text(text))
                } else {
                    Value::Text(text)
                }
            }
            operand => return Ok(operand),
        };
        Ok(Operand::Literal(value))
    }

    /// Checks that a term has type `wanted`, or parses it as a literal of that type.
    fn type_check_term(&self, term: &Term, wanted: FieldType) -> Result<Operand> {
        let fits = term
            .value_type()
            .is_some_and(|actual| actual == wanted || actual.is_numeric() && wanted.is_numeric());
        let mismatch = format!(", but the other side is {}", describe_type(wanted));
        match &term.kind {
            TermKind::Field(field) if fits || field.has_any_type => Ok(Operand::Field(field)),
            TermKind::Field(field) => Err(wrong_type_error(field, &term.span, &mismatch)),
            TermKind::Length(field) if fits => Ok(Operand::Length(field)),
            TermKind::Length(_) => {
                Err(FilterError::new(&term.span, format!("len() gives a number{mismatch}")))
            }
            TermKind::Word(word) if is_null_literal(word, wanted) => {
                Ok(Operand::Literal(Value::Null))
            }
            TermKind::Word(word) | TermKind::Quoted(word) => {
                self.literal(word, &term.span, wanted).map(Operand::Literal)
            }
        }
    }

    fn literal(&self, word: &str, span: &Range<usize>, wanted: FieldType) -> Result<Value> {
        parse_literal(word, wanted).ok_or_else(|| {
            let hint = match wanted {
                FieldType::Size => {
                    Some("write sizes as 1467392, 10K, 1.4M or 2GiB; units are powers of 1024")
                }
                FieldType::Bool => Some("use true, false, yes or no"),
                FieldType::Uuid => Some(
                    "IDs have 22 base64url characters; LOST, MIGRATING and UNASSIGNED are IDs too",
                ),
                _ => wanted
                    .element_type()
                    .map(|_| "write a list as (1, 2, 3); `contains` searches one"),
            };
            let hint = hint.map(str::to_owned).or_else(|| self.suggest_field(word));
            FilterError {
                hint,
                ..FilterError::new(span, format!("{word} is not {}", describe_type(wanted)))
            }
        })
    }

    /// Parses `(value, ...)`, which the list `field` is compared with.
    fn parse_values(&mut self, field: &'static Field, wanted: FieldType) -> Result<Vec<Value>> {
        let open = self.next().span;
        let mut values = Vec::new();
        while !self.peek_is_symbol(")") {
            let Token { kind, span } = self.next();
            let is_quoted = matches!(kind, TokenKind::Quoted(_));
            values.push(match kind {
                TokenKind::Word(word) if is_null_literal(&word, wanted) => Value::Null,
                TokenKind::Word(word) | TokenKind::Quoted(word) if wanted == FieldType::Text => {
                    self.name_check(field, &span, is_quoted).check_value(word)?.into()
                }
                TokenKind::Word(word) | TokenKind::Quoted(word) => {
                    self.literal(&word, &span, wanted)?
                }
                TokenKind::End => return Err(FilterError::new(&open, "unclosed list")),
                TokenKind::Symbol(symbol) => {
                    return Err(FilterError::new(
                        &span,
                        format!("a value was expected here, not {symbol}"),
                    ));
                }
            });
            if !self.eat_symbol(",") {
                break;
            }
        }
        self.expect_close(&open)?;
        Ok(values)
    }

    fn parse_in(&mut self, left: &Term, is_negated: bool) -> Result<Clause<'t>> {
        if !self.peek_is_symbol("(") {
            let list = self.parse_term()?;
            let (field, element) = self.expect_list(&list)?;
            let wanted = match left.value_type() {
                Some(left_type) if field.has_any_type => left_type,
                _ => element,
            };
            return self.test_for_element(field, left, wanted);
        }
        let value_type = left.value_type().ok_or_else(|| self.not_a_field_error(left))?;
        if value_type.element_type().is_some() {
            return Err(FilterError::new(
                &left.span,
                format!("this is {}", describe_type(value_type)),
            )
            .with_hint("`contains` searches a list; `=` compares two lists"));
        }

        // `a in (b, c)` means `a = b or a = c`.
        let open = self.next().span;
        let mut alternatives = Vec::new();
        while !self.peek_is_symbol(")") && self.peek().kind != TokenKind::End {
            let right = self.parse_right_term(Some(value_type))?;
            alternatives.push(self.compare(left, Comparison::Equal, &right)?);
            if !self.eat_symbol(",") {
                break;
            }
        }
        let end = self.expect_close(&open)?;

        // A script may have nothing to exclude.
        if alternatives.is_empty() && !is_negated {
            return Err(FilterError::new(&(open.start..end), "nothing is in an empty list")
                .with_hint("list the values, as in (a, b)"));
        }
        Ok(Clause::Any(alternatives))
    }

    fn test_for_element(
        &self,
        list: &'static Field,
        element: &Term,
        wanted: FieldType,
    ) -> Result<Clause<'t>> {
        let operand = self.normalize(list, self.type_check_term(element, wanted)?, element)?;
        Ok(self.test(Predicate::Contains(list, operand), &element.span))
    }

    fn parse_contains(&mut self, left: &Term) -> Result<Clause<'t>> {
        let field = self.expect_field(left)?;
        if let Some(element) = field.value_type.element_type() {
            let right = self.parse_right_term(Some(element))?;
            return self.test_for_element(field, &right, element);
        }
        if left.value_type() != Some(FieldType::Text) {
            return Err(wrong_type_error(field, &left.span, ", neither list nor text"));
        }

        let right = self.parse_right_term(Some(FieldType::Text))?;
        let part = self.type_check_term(&right, FieldType::Text)?;
        if let Operand::Literal(Value::Text(text)) = &part {
            self.name_check(field, &right.span, right.is_quoted()).check_part(text)?;
        }
        Ok(self.test(Predicate::Contains(field, part), &right.span))
    }

    fn parse_is_null(&mut self, left: &Term) -> Result<Clause<'t>> {
        let field = self.expect_field(left)?;
        let comparison =
            if self.eat_word("not") { Comparison::NotEqual } else { Comparison::Equal };
        let span = self.peek().span.clone();
        if !["null", "none", "-"].iter().any(|null| self.eat_word(null)) {
            return Err(expected_here_error(&span, "null")
                .with_hint("`is null`, `is not null`; values are compared with ="));
        }
        let null = Operand::Literal(Value::Null);
        Ok(self.test(Predicate::Compare(Operand::Field(field), comparison, null), &span))
    }
}

/// Whether a word is to be read as a time. In a column of any type, only a date is one.
fn is_time(field: &Field, comparison: Comparison, word: &str) -> bool {
    if field.value_type == FieldType::Time {
        return !is_null_literal(word, FieldType::Time);
    }
    field.has_any_type
        && !comparison.is_equality()
        && parse_number(word).is_none()
        && parse_literal(word, FieldType::Time).is_some()
}

fn check_order(
    value_type: FieldType,
    comparison: Comparison,
    operator: &Range<usize>,
) -> Result<()> {
    let is_ordered = value_type != FieldType::Bool && value_type.element_type().is_none();
    if is_ordered || comparison.is_equality() {
        return Ok(());
    }
    Err(FilterError::new(operator, format!("{} has no order", describe_type(value_type)))
        .with_hint("= and != compare it; len() gives the length of a list"))
}

/// The comparison of a field with a number that has a unit. `None` if `word` is to be read as any
/// other literal. Fails for a unit that the field cannot have.
fn compare_with_amount(
    field: &'static Field,
    comparison: Comparison,
    word: &str,
    span: &Range<usize>,
) -> Result<Option<Predicate>> {
    if !Amount::has_unit(word) {
        return Ok(None);
    }

    let name = field.name;
    let is_text = field.value_type == FieldType::Text;
    let amount = Amount::parse(word);
    let hint = match amount {
        Some(amount) if field.has_unit_of_key && amount.fits(field) => {
            return Ok(Some(Predicate::CompareAmount(field, comparison, amount)));
        }
        // A rack may be called 1a.
        _ if is_text && comparison.is_equality() => return Ok(None),
        _ if field.has_unit_of_key && is_text => HOW_TO_WRITE_AMOUNTS.to_owned(),
        _ if field.has_unit_of_key && field.unit == "ms" => {
            "write a duration such as 30s, 12h or 7d".to_owned()
        }
        _ if field.has_unit_of_key => "write a plain number, or bytes as 10K or 1.4M".to_owned(),
        Some(_) if is_text => format!("{name} is text; to compare it as text, write \"{word}\""),
        Some(_) if field.value_type == FieldType::Number => "write a plain number".to_owned(),
        _ => return Ok(None),
    };
    Err(FilterError::new(span, format!("{name} cannot have the unit of {word}")).with_hint(hint))
}

fn compile_regex(pattern: &str, span: &Range<usize>) -> Result<regex::Regex> {
    regex::RegexBuilder::new(pattern).size_limit(MAX_REGEX_BYTES).build().map_err(|error| {
        let regex::Error::Syntax(report) = error else {
            return FilterError::new(span, "the regular expression is too large");
        };
        // The last line is the message; earlier lines point at the position.
        let reason = report.lines().last().unwrap_or_default().trim().trim_start_matches("error: ");
        FilterError::new(span, format!("not a regular expression: {reason}"))
            .with_hint("~ matches with ? * and {a,b} instead")
    })
}

fn expected_here_error(span: &Range<usize>, what: &str) -> FilterError {
    FilterError::new(span, format!("{what} was expected here"))
}

/// `leader is a number`, followed by `complaint`.
fn wrong_type_error(field: &Field, span: &Range<usize>, complaint: &str) -> FilterError {
    FilterError::new(
        span,
        format!("{} is {}{complaint}", field.name, describe_type(field.value_type)),
    )
}
