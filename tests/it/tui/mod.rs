//! The browser as its users have it: the built program on a real terminal.

mod clipboard_and_color;
mod overview;
mod pager;
mod session;
mod terminal;
mod tour;
