//! Single-line formatting of values.

use super::value::{Sink, Value, directory_name, version_range};
use crate::kafka::{codes, secrets};
use crate::record::Array;
use crate::text::{Append as _, ByteSize, JavaDouble, Thousands, escape, is_plain};

/// The style in which a value is formatted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// Beside its name: `none`, `12,345`, `1, 2`.
    Line,
    /// In a column of a table: `-`, `12,345`, `1,2`.
    Cell,
    /// Machine-readable: an empty string, `12345`, `1,2`.
    Plain,
    /// `null`, `12345`, `[1,2]`: the same as [`Value`] serializes to.
    Json,
}

/// Writes values on one line of text, escaped for a terminal.
#[derive(Debug)]
pub struct Line<'t> {
    out: &'t mut String,
    form: Form,
    reveal: bool,
    raw: bool,
    // Bit stacks with one bit per open collection, innermost in the lowest bit. Nesting never reaches 64.
    /// Whether the collection has any elements yet.
    begun: u64,
    /// Whether a name was just written.
    named: u64,
    /// Whether the collection holds named values.
    fields: u64,
}

impl<'t> Line<'t> {
    /// Creates a writer that appends to `out`.
    pub fn new(out: &'t mut String, form: Form, reveal: bool) -> Self {
        Self { out, form, reveal, raw: false, begun: 0, named: 0, fields: 0 }
    }

    /// Disables escaping.
    pub(super) fn raw(self) -> Self {
        Self { raw: true, ..self }
    }

    #[inline(always)]
    fn join(&mut self) {
        // No comma between a name and its value.
        if self.named & 1 == 0 && self.begun & 1 == 1 {
            self.out.push(',');
            if self.form == Form::Line {
                self.out.push(' ');
            }
        }
        self.named &= !1;
        self.begun |= 1;
    }

    fn push(&mut self, text: &str) {
        if self.form == Form::Json {
            let plain = |byte: u8| byte >= b' ' && byte != b'"' && byte != b'\\';
            if text.bytes().all(plain) {
                self.out.push('"');
                self.out.push_str(text);
                self.out.push('"');
            } else {
                self.json(text);
            }
        } else if self.raw || is_plain(text) {
            self.out.push_str(text);
        } else {
            self.out.push_str(&escape(text));
        }
    }

    fn json(&mut self, value: impl serde::Serialize) {
        // Serializing a value or string cannot fail.
        self.out.push_str(&serde_json::to_string(&value).unwrap_or_default());
    }

    fn open(&mut self, fields: bool) {
        self.join();
        self.begun <<= 1;
        self.named <<= 1;
        self.fields = self.fields << 1 | u64::from(fields);
        if self.form == Form::Json {
            self.out.push(if fields { '{' } else { '[' });
        }
    }
}

impl Sink for Line<'_> {
    fn scalar(&mut self, value: &Value) {
        self.join();
        let form = self.form;
        let exact = matches!(form, Form::Plain | Form::Json);
        let out = &mut *self.out;
        match value {
            Value::Int(number) => out.number(*number),
            Value::Bool(yes) => yes_or_no(*yes, exact, out),
            Value::Count(number) | Value::Size(number) if exact => out.number(*number),
            Value::Time(time) if time.0 >= 0 => quoted(form, out, |out| out.time(*time)),
            Value::Uuid(id) => quoted(form, out, |out| out.id(*id)),
            Value::Directory(id) => match directory_name(*id) {
                Some(name) if !exact => out.add(name),
                _ => quoted(form, out, |out| out.id(*id)),
            },
            Value::Before(time) if time.0 >= 0 && !exact => out.add("before ").time(*time),
            Value::Null | Value::Time(_) | Value::Before(_) => nothing(form, out),
            _ if form == Form::Json => {
                self.json(value);
                &mut *self.out
            }
            Value::Count(number) => out.add(&Thousands(*number).to_string()),
            Value::Size(bytes) if form == Form::Cell => out.add(&format!("{:#}", ByteSize(*bytes))),
            Value::Size(bytes) => out.add(&ByteSize(*bytes).to_string()),
            // Quotas are doubles, but people set whole numbers.
            Value::Real(number) if number.fract() == 0.0 && number.abs() < 1e15 && !exact => {
                out.add(&number.to_string())
            }
            Value::Real(number) => out.add(&JavaDouble(*number).to_string()),
            Value::Range(min, max) => out.add(&version_range(*min, *max)),
            Value::Endpoint(host, port, protocol) => {
                let (open, close) = if host.contains(':') { ("[", "]:") } else { ("", ":") };
                out.push_str(open);
                self.push(host);
                let out = self.out.add(close).number(*port);
                match protocol {
                    Some(code) => out.add(&format!(" {}", codes::SecurityProtocol(*code).readable())),
                    None => out,
                }
            }
            Value::Text(_) | Value::Secret(_) | Value::List(_) | Value::Fields(_) => nothing(form, out),
        };
    }

    fn null(&mut self) {
        self.join();
        nothing(self.form, self.out);
    }

    fn bool(&mut self, yes: bool) {
        self.join();
        yes_or_no(yes, matches!(self.form, Form::Plain | Form::Json), self.out);
    }

    fn int(&mut self, number: i64) {
        self.join();
        self.out.number(number);
    }

    fn ints(&mut self, numbers: Array<'_, i32>) {
        self.join();
        let is_json = self.form == Form::Json;
        if numbers.is_empty() && !is_json {
            nothing(self.form, self.out);
            return;
        }
        if is_json {
            self.out.push('[');
        }
        for (n, number) in numbers.iter().enumerate() {
            if n > 0 {
                self.out.push(',');
            }
            if n > 0 && self.form == Form::Line {
                self.out.push(' ');
            }
            self.out.number(number);
        }
        if is_json {
            self.out.push(']');
        }
    }

    fn text(&mut self, text: &str) {
        self.join();
        self.push(text);
    }

    fn secret(&mut self, text: &str) {
        self.text(if self.reveal { text } else { secrets::REDACTED });
    }

    fn list(&mut self) {
        self.open(false);
    }

    fn fields(&mut self) {
        self.open(true);
    }

    fn name(&mut self, name: &str) {
        self.join();
        self.push(name);
        self.out.push(if self.form == Form::Json { ':' } else { ' ' });
        self.named |= 1;
    }

    fn end(&mut self) {
        if self.form == Form::Json {
            self.out.push(if self.fields & 1 == 1 { '}' } else { ']' });
        } else if self.begun & 1 == 0 {
            nothing(self.form, self.out);
        }
        self.begun >>= 1;
        self.named >>= 1;
        self.fields >>= 1;
    }
}

/// Calls `write`, and quotes its output if the form is JSON.
fn quoted(form: Form, out: &mut String, write: impl FnOnce(&mut String) -> &mut String) -> &mut String {
    if form != Form::Json {
        return write(out);
    }
    out.push('"');
    write(out).push('"');
    out
}

#[inline]
fn yes_or_no(yes: bool, exact: bool, out: &mut String) -> &mut String {
    match (exact, yes) {
        (true, true) => out.add("true"),
        (true, false) => out.add("false"),
        (false, true) => out.add("yes"),
        (false, false) => out.add("no"),
    }
}

#[inline]
fn nothing(form: Form, out: &mut String) -> &mut String {
    match form {
        Form::Line => out.add("none"),
        Form::Cell => out.add("-"),
        Form::Plain => out,
        Form::Json => out.add("null"),
    }
}
