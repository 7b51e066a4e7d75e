//! Doubles as Java prints them, for quota values.

use std::fmt::{self, Write as _};

/// A double in the layout of `java.lang.Double.toString`: plain from 1e-3 to below 1e7, else in the
/// form `1.0E10`; at least one digit after the point; `NaN`, `Infinity`, `-0.0`.
///
/// The digits are those of JDK 19 and later: the fewest that read back as the same double, and of
/// two-digit ones the nearest. Older JDKs sometimes print more (JDK-4511638).
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct JavaDouble(pub f64);

impl fmt::Display for JavaDouble {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let value = self.0;
        if value.is_nan() {
            return f.write_str("NaN");
        }
        if value.is_sign_negative() {
            f.write_char('-')?;
        }
        let magnitude = value.abs();
        if magnitude.is_infinite() {
            return f.write_str("Infinity");
        }
        if magnitude == 0.0 || (1e-3..1e7).contains(&magnitude) {
            return write!(f, "{magnitude:?}");
        }
        let shortest = format!("{magnitude:e}");
        // Kafka: Double.toString prints at least two digits. Among the shortest representations it
        // picks the nearest, ties to even: 4.9E-324 rather than 5.0E-324, and 1.4978982117220732E15
        // for the number that ends in .25.
        let digits = shortest.bytes().take_while(|b| *b != b'e').filter(u8::is_ascii_digit).count();
        let nearest = format!("{magnitude:.*e}", digits.saturating_sub(1).max(1));
        let text = match nearest.parse::<f64>() {
            Ok(parsed) if magnitude == parsed => nearest,
            _ if digits == 1 => shortest.replace('e', ".0e"),
            _ => shortest,
        };
        f.write_str(&text.replace('e', "E"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The fixture comes from Java 17, for values where it prints the shortest digits. Its header
    /// has the program.
    #[test]
    fn prints_as_java_does() {
        let mut seen = 0;
        for line in include_str!("java-doubles.tsv").lines().filter(|l| !l.starts_with('#')) {
            let (bits, text) = line.split_once('\t').unwrap();
            let value = f64::from_bits(u64::from_str_radix(bits, 16).unwrap());
            assert_eq!(JavaDouble(value).to_string(), text, "{bits}");
            seen += 1;
        }
        assert!(seen > 100, "{seen} lines");
    }

    // By the specification of Double.toString since JDK 19; 17 prints 1.9999999999999998E23,
    // 9.999999999999999E22, 1.0E-323, -2.49608758206759744E17 and, not the nearest, ...2716E25.
    #[test]
    fn prints_shortest_digits_like_jdk_19() {
        for (value, text) in [
            (2e23, "2.0E23"),
            (1e23, "1.0E23"),
            (f64::from_bits(2), "9.9E-324"),
            (f64::from_bits(0xc38b_b64e_bead_ec1a), "-2.4960875820675974E17"),
            (f64::from_bits(0xc53f_96d9_1488_5d09), "-3.8189059803482717E25"),
        ] {
            assert_eq!(JavaDouble(value).to_string(), text);
        }
    }

    // 1497898211722073.25: both neighbours with 17 digits are equally near, Java takes the even
    // one.
    #[test]
    fn ties_round_to_even() {
        let value = f64::from_bits(0x4315_4952_6b47_0d65);
        assert_eq!(JavaDouble(value).to_string(), "1.4978982117220732E15");
    }
}
