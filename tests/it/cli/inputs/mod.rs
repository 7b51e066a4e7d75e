//! Kinds of input: archives, stdin, several copies, files without read permission.

pub(crate) mod archives;
mod attachments;
pub(crate) mod blind_gates;
mod copies;
mod described_configs;
mod files_of_other_nodes;
mod in_transit;
mod joins;
mod loose_files;
mod ordinary_archives;
mod parts;
pub(crate) mod permissions;
mod single_files;
mod spellings;
pub(crate) mod stdin;
pub(crate) mod truncated_while_mapped;
pub(crate) mod unstartable_nodes;
mod whose_file;
