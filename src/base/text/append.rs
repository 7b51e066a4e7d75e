//! Fast string building.

use crate::base::ids::Uuid;
use std::fmt::{Display, NumBuffer, Write as _};

/// Appends to a string without the overhead of `write!`, which matters over millions of lines.
pub(crate) trait Append {
    fn add(&mut self, text: &str) -> &mut Self;
    fn add_number(&mut self, number: impl Integer) -> &mut Self;
    fn add_display(&mut self, value: impl Display) -> &mut Self;
    fn add_bool(&mut self, value: bool) -> &mut Self;
    fn add_uuid(&mut self, id: Uuid) -> &mut Self;
    fn add_blanks(&mut self, count: usize) -> &mut Self;
}

pub(crate) trait Integer: TryInto<usize> + TryInto<i64> + Display + Copy {}

impl<T: TryInto<usize> + TryInto<i64> + Display + Copy> Integer for T {}

/// Looks up a number from 0 to 2047 (most ids and epochs). Returns it padded to four characters,
/// with its digit count.
#[inline(always)]
pub(crate) fn lookup_padded_digits(number: impl TryInto<usize>) -> Option<(&'static str, usize)> {
    const COUNT: usize = 2048;
    const fn digits(n: usize) -> usize {
        1 + (n >= 10) as usize + (n >= 100) as usize + (n >= 1000) as usize
    }
    const TABLE: [u8; 4 * COUNT] = {
        let mut table = [b' '; 4 * COUNT];
        let mut index = 0;
        while index < table.len() {
            if let Some(power) = digits(index / 4).checked_sub(index % 4 + 1) {
                table[index] = b'0' + (index / 4 / 10usize.pow(power as u32) % 10) as u8;
            }
            index += 1;
        }
        table
    };
    const TEXT: Result<&str, std::str::Utf8Error> = str::from_utf8(&TABLE);
    let n = number.try_into().ok().filter(|n| *n < COUNT)?;
    Some((TEXT.ok()?.get(4 * n..4 * n + 4)?, digits(n)))
}

impl Append for String {
    #[inline]
    fn add(&mut self, text: &str) -> &mut Self {
        self.push_str(text);
        self
    }

    #[inline(always)]
    fn add_number(&mut self, number: impl Integer) -> &mut Self {
        let Some((padded, digits)) = lookup_padded_digits(number) else {
            return append_large_number(self, number);
        };
        let end = self.len() + digits;
        self.add(padded).truncate(end);
        self
    }

    fn add_display(&mut self, value: impl Display) -> &mut Self {
        // Writing to a string cannot fail.
        let _ = write!(self, "{value}");
        self
    }

    #[inline]
    fn add_bool(&mut self, value: bool) -> &mut Self {
        if value { self.add("true") } else { self.add("false") }
    }

    fn add_blanks(&mut self, count: usize) -> &mut Self {
        const BLANKS: &str = "                                ";
        for _ in 0..count / BLANKS.len() {
            self.push_str(BLANKS);
        }
        self.add(&BLANKS[..count % BLANKS.len()])
    }

    fn add_uuid(&mut self, id: Uuid) -> &mut Self {
        // UTF-8 is checked much faster in whole words.
        let mut padded = [0; 32];
        let end = self.len() + 22;
        let [text @ .., _, _, _, _, _, _, _, _, _, _] = &mut padded;
        id.write_base64(text);
        self.add(str::from_utf8(&padded).unwrap_or_default()).truncate(end);
        self
    }
}

#[inline(never)]
fn append_large_number(out: &mut String, number: impl Integer) -> &mut String {
    match TryInto::<i64>::try_into(number) {
        Ok(number) => out.add(number.format_into(&mut NumBuffer::new())),
        Err(_) => out.add_display(number),
    }
}

#[test]
fn appended_numbers_match_display() {
    for number in (-20..3000).chain([i64::MIN, i64::MAX]) {
        assert_eq!(*String::from("é").add_number(number), format!("é{number}"));
    }
}
