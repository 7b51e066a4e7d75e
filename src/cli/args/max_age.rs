//! `--max-age`, which the commands that judge a cluster share.

use crate::base::text::parse_duration_ms;
use clap::Args;

#[derive(Debug, Default, Args)]
pub(crate) struct MaxAgeArg {
    /// Report an error if a node's last record is older than this, such as 30s or 26h
    #[arg(long, value_name = "DURATION", value_parser = parse_max_age)]
    max_age: Option<i64>,
}

impl MaxAgeArg {
    pub(crate) fn millis(&self) -> Option<i64> {
        self.max_age
    }
}

fn parse_max_age(text: &str) -> Result<i64, &'static str> {
    parse_duration_ms(text).map_err(|_| "expected a duration like 30s, 10m or 1d2h")
}
