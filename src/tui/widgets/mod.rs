//! Building blocks of the views: tables, pages, cursors and text filters.

pub(crate) mod canvas;
pub(crate) mod cursor;
pub(crate) mod grid;
pub(crate) mod layout;
pub(crate) mod page_view;
pub(crate) mod text_filter;
