//! GitHub-flavored Markdown, for tickets and pull requests. All texts are given raw, and none of
//! them can become markup.

use crate::base::text::escape;
use crate::render::{Block, Page};
use std::io::{self, Write};

/// Begins a table. Its rows follow with [`write_row`], and an empty line ends it.
pub(crate) fn write_header(names: &[impl AsRef<str>], out: &mut dyn Write) -> io::Result<()> {
    write_row(names, out)?;
    writeln!(out, "|{}", "---|".repeat(names.len()))
}

/// Writes one row of a table.
pub(crate) fn write_row(cells: &[impl AsRef<str>], out: &mut dyn Write) -> io::Result<()> {
    for cell in cells {
        write!(out, "| {} ", escape_inline(cell.as_ref()))?;
    }
    writeln!(out, "|")
}

/// Writes sentences as paragraphs, rows as a list and tables as tables, each with an empty line
/// after it.
pub(crate) fn write_page(page: &Page, out: &mut dyn Write) -> io::Result<()> {
    for block in &page.blocks {
        match block {
            Block::Text(text, _) if text.is_empty() => continue,
            Block::Text(text, _) => writeln!(out, "{}", escape_line(text))?,
            Block::LinkedText(row) => writeln!(out, "{}", escape_line(&row.text))?,
            Block::ProblemHeading(row) => {
                writeln!(out, "{}", escape_line(&format!("{} {}", row.label, row.text)))?;
            }
            Block::Rows(_, rows) => {
                for row in rows {
                    let colon = match row.prose_indent {
                        _ if row.label.is_empty() => "",
                        Some(_) => " ",
                        None => ": ",
                    };
                    let item = format!("{}{colon}{}", row.label, row.text);
                    writeln!(out, "- {}", escape_line(&item))?;
                }
            }
            Block::Note(_) | Block::Line(_) | Block::Lanes(_) | Block::Section(_) => {
                for line in block.plain_lines() {
                    writeln!(out, "    {line}")?;
                }
            }
            Block::Table(table) => {
                let Some((names, rows)) = table.rows.split_first() else { continue };
                write_header(names, out)?;
                for row in rows {
                    write_row(row, out)?;
                }
            }
        }
        writeln!(out)?;
    }
    Ok(())
}

/// Also keeps the start of a line from making it a heading or a list.
fn escape_line(text: &str) -> String {
    let mut line = escape_inline(text.trim_start());
    let digits = line.bytes().take_while(u8::is_ascii_digit).count();
    let marks: &[char] = if digits == 0 { &['#', '>', '-', '+', '='] } else { &['.', ')'] };
    if line[digits..].starts_with(marks) {
        line.insert(digits, '\\');
    }
    line
}

fn escape_inline(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    let mut previous = ' ';
    let text = escape(text);
    for (index, character) in text.char_indices() {
        let is_markup = match character {
            '\\' | '`' | '*' | '[' | ']' | '<' | '|' | '~' | '&' | '$' => true,
            // After a letter it cannot begin an emphasis.
            '_' => !previous.is_alphanumeric(),
            // GitHub turns `www.` and `https://` into links.
            '.' => text[..index].get(index.saturating_sub(3)..).is_some_and(is_www),
            ':' => text[index..].starts_with("://"),
            _ => false,
        };
        if is_markup {
            escaped.push('\\');
        }
        escaped.push(character);
        // Mentions and email addresses are found after backslashes have been removed.
        if character == '@' {
            escaped.push_str("<!-- -->");
        }
        previous = character;
    }
    escaped
}

fn is_www(text: &str) -> bool {
    text.eq_ignore_ascii_case("www")
}

#[cfg(test)]
mod tests {
    use super::escape_inline;

    #[test]
    fn names_become_neither_links_nor_mentions() {
        assert_eq!(escape_inline("www.shop.example"), r"www\.shop.example");
        assert_eq!(escape_inline("https://shop.example"), r"https\://shop.example");
        assert_eq!(escape_inline("User:@ops"), "User:@<!-- -->ops");
        assert_eq!(escape_inline("日本.orders.dlq"), "日本.orders.dlq");
    }
}
