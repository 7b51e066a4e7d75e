//! Single-line formatting of values.

use super::{Value, ValueSink, WriteValue as _, format_version_range, reserved_directory_name};
use crate::base::text::{Append as _, ByteSize, JavaDouble, Thousands, escape, is_plain_ascii};
use crate::base::text::{HumanTime, JsonTime};
use crate::kafka::{codes, secrets};
use crate::record::Array;

/// The style in which a value is formatted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ValueFormat {
    /// Beside its name: `none`, `12,345`, `1, 2`.
    Inline,
    /// In a column of a table: `-`, `12,345`, `1,2`.
    Cell,
    /// Machine-readable: an empty string, `12345`, `1,2`.
    MachineReadable,
    /// `null`, `12345`, `[1,2]`: the same as [`Value`] serializes to.
    Json,
}

/// Writes values on one line of text, escaped for a terminal.
#[derive(Debug)]
pub(crate) struct ValueWriter<'t> {
    out: &'t mut String,
    format: ValueFormat,
    reveal: bool,
    /// Whether text is written without escaping.
    skips_escaping: bool,
    // Bit stacks with one bit per open collection, innermost in the lowest bit. Nesting never
    // reaches 64.
    /// Whether the collection has any elements yet.
    has_elements_bits: u64,
    /// Whether a name was just written.
    after_name_bits: u64,
    /// Whether the collection holds named values.
    is_map_bits: u64,
}

impl<'t> ValueWriter<'t> {
    /// Creates a writer that appends to `out`.
    pub(crate) fn new(out: &'t mut String, format: ValueFormat, reveal: bool) -> Self {
        Self {
            out,
            format,
            reveal,
            skips_escaping: false,
            has_elements_bits: 0,
            after_name_bits: 0,
            is_map_bits: 0,
        }
    }

    #[inline(always)]
    fn write_separator(&mut self) {
        // No comma between a name and its value.
        if self.after_name_bits & 1 == 0 && self.has_elements_bits & 1 == 1 {
            self.out.push(',');
            if self.format == ValueFormat::Inline {
                self.out.push(' ');
            }
        }
        self.after_name_bits &= !1;
        self.has_elements_bits |= 1;
    }

    #[inline]
    fn push_text(&mut self, text: &str) {
        if self.format == ValueFormat::Json {
            let plain = |byte: u8| byte >= b' ' && byte != b'"' && byte != b'\\';
            if text.bytes().all(plain) {
                self.out.push('"');
                self.out.add(text).push('"');
            } else {
                self.push_json(text);
            }
        } else if self.skips_escaping || is_plain_ascii(text) {
            self.out.push_str(text);
        } else {
            self.out.push_str(&escape(text));
        }
    }

    fn push_json(&mut self, value: impl serde::Serialize) {
        // Serializing a value or string cannot fail.
        self.out.push_str(&serde_json::to_string(&value).unwrap_or_default());
    }

    fn open_collection(&mut self, is_map: bool) {
        self.write_separator();
        self.has_elements_bits <<= 1;
        self.after_name_bits <<= 1;
        self.is_map_bits = self.is_map_bits << 1 | u64::from(is_map);
        if self.format == ValueFormat::Json {
            self.out.push(if is_map { '{' } else { '[' });
        }
    }
}

impl Value {
    /// Formats the value on one line, unescaped and with secrets masked.
    pub fn to_line(&self) -> String {
        let mut out = String::new();
        self.put(&mut ValueWriter {
            skips_escaping: true,
            ..ValueWriter::new(&mut out, ValueFormat::Inline, false)
        });
        out
    }

    /// Formats the value on one line in `format`, escaped for a terminal and with secrets masked.
    pub(crate) fn format(&self, format: ValueFormat) -> String {
        let mut out = String::new();
        self.put(&mut ValueWriter::new(&mut out, format, false));
        out
    }
}

impl ValueSink for ValueWriter<'_> {
    fn guess(&mut self, shown: &Value) {
        if matches!(self.format, ValueFormat::MachineReadable | ValueFormat::Json) {
            self.null();
        } else {
            self.scalar(shown);
        }
    }

    #[inline]
    fn scalar(&mut self, value: &Value) {
        self.write_separator();
        let format = self.format;
        let is_machine_readable =
            matches!(format, ValueFormat::MachineReadable | ValueFormat::Json);
        let out = &mut *self.out;
        match value {
            Value::Int(number) => out.add_number(*number),
            Value::Bool(flag) => write_bool(*flag, is_machine_readable, out),
            Value::Count(number) | Value::Size(number) if is_machine_readable => {
                out.add_number(*number)
            }
            Value::Time(time) if time.0 >= 0 && !is_machine_readable => {
                out.add_display(HumanTime(*time))
            }
            Value::Time(time) => match JsonTime(*time).write_into(&mut [0; 24]) {
                Some(text) => quote_if_json(format, out, |out| out.add(text)),
                None => write_null(format, out),
            },
            Value::Uuid(id) => quote_if_json(format, out, |out| out.add_uuid(*id)),
            Value::Directory(id) => match reserved_directory_name(*id) {
                Some(name) if !is_machine_readable => out.add(name),
                _ => quote_if_json(format, out, |out| out.add_uuid(*id)),
            },
            Value::TimeAtOrBefore(time, Some(after)) if time.0 >= 0 && !is_machine_readable => {
                out.add(&format!("between {} and {}", HumanTime(*after), HumanTime(*time)))
            }
            Value::TimeAtOrBefore(time, None) if time.0 >= 0 && !is_machine_readable => {
                out.add("before ").add_display(HumanTime(*time))
            }
            Value::SetAt(time) if time.0 >= 0 && !is_machine_readable => {
                out.add("set by ").add_display(HumanTime(*time))
            }
            Value::Null | Value::TimeAtOrBefore(..) | Value::SetAt(_) => write_null(format, out),
            _ if format == ValueFormat::Json => {
                self.push_json(value);
                &mut *self.out
            }
            Value::AtLeast(count) if !is_machine_readable => {
                out.add(&format!(">={}", Thousands(*count)))
            }
            Value::Unknown | Value::AtLeast(_) => out.add("?"),
            Value::Count(number) => out.add_display(Thousands(*number)),
            Value::Size(bytes) => out.add_display(ByteSize(*bytes)),
            // Quotas are doubles, but people set whole numbers.
            Value::Real(n) if n.fract() == 0.0 && n.abs() < 1e15 => out.add_display(n),
            Value::Real(number) => out.add_display(JavaDouble(*number)),
            Value::LevelRange(min, max) => out.add(&format_version_range(*min, *max)),
            Value::Endpoint(host, port, protocol) => {
                let (open, close) = if host.contains(':') { ("[", "]:") } else { ("", ":") };
                out.push_str(open);
                self.push_text(host);
                let out = self.out.add(close).add_number(*port);
                match protocol {
                    Some(code) => {
                        out.add(&format!(" {}", codes::SecurityProtocol(*code).display_name()))
                    }
                    None => out,
                }
            }
            Value::Command(command) => {
                self.push_text(&command.to_string());
                &mut *self.out
            }
            Value::Text(_) | Value::Secret(_) | Value::List(_) | Value::Fields(_) => {
                write_null(format, out)
            }
        };
    }

    fn null(&mut self) {
        self.write_separator();
        write_null(self.format, self.out);
    }

    #[inline]
    fn bool(&mut self, flag: bool) {
        self.write_separator();
        write_bool(
            flag,
            matches!(self.format, ValueFormat::MachineReadable | ValueFormat::Json),
            self.out,
        );
    }

    #[inline]
    fn int(&mut self, number: i64) {
        self.write_separator();
        self.out.add_number(number);
    }

    fn ints(&mut self, numbers: Array<'_, i32>) {
        self.write_separator();
        let is_json = self.format == ValueFormat::Json;
        if numbers.is_empty() && !is_json {
            write_null(self.format, self.out);
            return;
        }
        if is_json {
            self.out.push('[');
        }
        for (n, number) in numbers.iter().enumerate() {
            if n > 0 {
                self.out.push(',');
            }
            if n > 0 && self.format == ValueFormat::Inline {
                self.out.push(' ');
            }
            self.out.add_number(number);
        }
        if is_json {
            self.out.push(']');
        }
    }

    fn text(&mut self, text: &str) {
        self.write_separator();
        self.push_text(text);
    }

    fn secret(&mut self, text: &str) {
        self.text(if self.reveal { text } else { secrets::REDACTED });
    }

    fn begin_list(&mut self) {
        self.open_collection(false);
    }

    fn begin_fields(&mut self) {
        self.open_collection(true);
    }

    fn write_field_name(&mut self, name: &str) {
        self.write_separator();
        self.push_text(name);
        self.out.push(if self.format == ValueFormat::Json { ':' } else { ' ' });
        self.after_name_bits |= 1;
    }

    fn end_collection(&mut self) {
        if self.format == ValueFormat::Json {
            self.out.push(if self.is_map_bits & 1 == 1 { '}' } else { ']' });
        } else if self.has_elements_bits & 1 == 0 {
            write_null(self.format, self.out);
        }
        self.has_elements_bits >>= 1;
        self.after_name_bits >>= 1;
        self.is_map_bits >>= 1;
    }
}

/// Calls `write`, and quotes its output if the format is JSON.
fn quote_if_json(
    format: ValueFormat,
    out: &mut String,
    write: impl FnOnce(&mut String) -> &mut String,
) -> &mut String {
    if format != ValueFormat::Json {
        return write(out);
    }
    out.push('"');
    write(out).push('"');
    out
}

#[inline]
fn write_bool(flag: bool, is_machine_readable: bool, out: &mut String) -> &mut String {
    if is_machine_readable {
        return out.add(if flag { "true" } else { "false" });
    }
    out.add(if flag { "yes" } else { "no" })
}

#[inline]
fn write_null(format: ValueFormat, out: &mut String) -> &mut String {
    match format {
        ValueFormat::Inline => out.add("none"),
        ValueFormat::Cell => out.add("-"),
        ValueFormat::MachineReadable => out,
        ValueFormat::Json => out.add("null"),
    }
}
