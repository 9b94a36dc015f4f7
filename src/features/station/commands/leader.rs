//! The `status`, `dismiss` and `stop` commands.

use super::audience;
use crate::api::endpoint::Timeout;
use crate::base::console::Console;
use crate::base::error::AppError;
use crate::features::station::routes::reading::{DISMISS, DismissQuery, STOP};
use crate::network::client::CommandClient;
use crate::network::target::Target;
use crate::network::transport::{NetworkConfig, Transport};
use crate::reporting::monitor::problem::Problem;
use crate::reporting::monitor::status::{Missing, NodeStatus, StationStatus};
use crate::reporting::monitor::status::{STATUS, StatusQuery};
use crate::reporting::monitor::table::{TITLES, table};
use lanradio_sys::sockets::Join;

/// The output format of `status`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// A table, with details below each listener that has a problem.
    Table,
    /// The table, with all details below every listener.
    AllFigures,
    /// The leader's own JSON.
    Json,
}

/// A station's status, as its leader reports it.
#[derive(Clone, Debug)]
pub struct Status {
    json: String,
    station: StationStatus,
}

impl Status {
    /// Fetches the status with only as many upcoming songs as `form` shows.
    pub(crate) fn for_form(
        client: &mut CommandClient<'_>,
        form: Form,
    ) -> Result<Option<Status>, AppError> {
        let (limit, timeout) = match form {
            Form::Table => (Some(TITLES), Timeout::Ordinary),
            Form::AllFigures | Form::Json => (None, Timeout::List),
        };
        let Some(response) = client.ask_leader(STATUS.within(timeout), &StatusQuery { limit })?
        else {
            return Ok(None);
        };
        Ok(Some(Status {
            station: response.parse()?,
            json: response.verbatim(),
        }))
    }

    /// Formats the status for printing. A table includes the site's `problems`, which are `None` if they are unknown.
    pub(crate) fn text_with(&self, problems: Option<&[Problem]>, form: Form) -> String {
        match form {
            Form::Json => self.json.clone(),
            _ => table(&self.station, problems, form == Form::AllFigures),
        }
    }

    /// This status without the missing listeners whose names `is_back` accepts. Its JSON form stays the leader's.
    pub(crate) fn without_missing(mut self, is_back: impl Fn(&str) -> bool) -> Status {
        self.station.missing.retain(|one| !is_back(&one.name));
        self
    }

    /// Checks that at least `expected` listeners have sound.
    ///
    /// # Errors
    /// If fewer do. The error gives their number and names the missing listeners.
    pub fn expect(&self, expected: usize) -> Result<(), AppError> {
        // A new leader knows volumes before it has reports.
        let has_sound = |node: &&NodeStatus| {
            (node.health.listens == Some(true) || node.volume_percent.is_some())
                && node.health.silent != Some(true)
        };
        let count = self.station.nodes.iter().filter(has_sound).count();
        if count >= expected {
            return Ok(());
        }
        let mut parts = vec![format!("rooms with sound: {count} of {expected} expected")];
        parts.extend(self.station.missing.iter().map(Missing::in_words));
        Err(AppError::TooFew(parts.join("; ")))
    }
}

/// Removes the listener called `name` from the list of missing listeners. Without a name, clears the list.
///
/// # Errors
/// If no station is heard, its leader does not answer, or no listener with that name is missing.
pub fn dismiss(
    config: &NetworkConfig,
    target: &Target,
    name: Option<&str>,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let mut transport = Transport::begin(config, target, Join::CONTROL, console)?;
    let client = &mut CommandClient::new(&mut transport, console);
    let query = DismissQuery {
        name: name.map(Into::into),
    };
    if client.ask_leader(DISMISS, &query)?.is_some() {
        console.note(
            &name.map_or("cleared the list of missing rooms".into(), |name| {
                format!("removed {name} from the list of missing rooms")
            }),
        );
    }
    Ok(())
}

/// Stops the music in every room of `target`, a station that may have a name or a passphrase.
///
/// # Errors
/// If no station is heard, or its leader refuses or does not answer.
pub fn stop_at(
    config: &NetworkConfig,
    target: &Target,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let mut transport = Transport::begin(config, target, Join::CONTROL, console)?;
    let client = &mut CommandClient::new(&mut transport, console);
    if client.ask_leader(STOP, &())?.is_some() {
        let rooms = audience::fetch(client).unwrap_or("in every room of the station".into());
        client.note(&format!("stopped the music {rooms}"));
    }
    Ok(())
}
