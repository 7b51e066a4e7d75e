//! End-to-end tests of the browser: the built binary on a pseudo-terminal.

mod busy_cluster;
mod clipboard_and_color;
mod counts;
mod moments;
mod overview;
mod pager;
mod queries;
mod same_as_commands;
mod session;
mod terminal;
mod tour;
mod unknowns;
