//! The command `status`.

use super::args::StatusArgs;
use super::io::print_report;
use crate::base::error::AppError;
use crate::features::station::commands::leader::{Form, Status};
use crate::features::timetable::commands::status::with_site;
use crate::network::client::CommandClient;

/// Runs `status`.
pub(super) fn run(
    client: &mut CommandClient<'_>,
    args: &StatusArgs,
    verbose: bool,
) -> Result<(), AppError> {
    let form = match (args.json, verbose) {
        (true, _) => Form::Json,
        (false, true) => Form::AllFigures,
        (false, false) => Form::Table,
    };
    let Some(status) = Status::for_form(client, form)? else {
        return Ok(());
    };
    print_report(&with_site(client, &status, form), args.json)?;
    status.expect(args.expect.unwrap_or_default())
}
