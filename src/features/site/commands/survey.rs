//! The site's report for the commands that judge its health.
//!
//! An empty list of problems means that all is well only if a node has sent it, so a survey records how its list came about.

use crate::api::endpoint::Timeout;
use crate::base::error::AppError;
use crate::features::site::report::Report;
use crate::features::site::routes::SITE;
use crate::network::client::{ClientError, CommandClient};

/// What a command has learnt about the site.
pub(crate) struct Survey {
    /// It is empty if no node has answered.
    pub(crate) report: Report,
    pub(crate) list: List,
}

/// What has become of the request for the list of problems.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum List {
    Received,
    /// No node of a site was found.
    NoNode,
    /// The request has failed, for this reason.
    Failed(String),
}

impl Survey {
    /// Asks any node of the site.
    pub(crate) fn take(client: &mut CommandClient<'_>, timeout: Timeout) -> Survey {
        match client.ask_site(SITE.within(timeout), &()) {
            Ok(response) => Survey::parse(&response.into_bytes())
                .unwrap_or_else(|error| Survey::empty(List::Failed(error.to_string()))),
            Err(ClientError::NoNode(_)) => Survey::empty(List::NoNode),
            Err(error) => Survey::empty(List::Failed(AppError::from(error).to_string())),
        }
    }

    fn parse(body: &[u8]) -> serde_json::Result<Survey> {
        let report = serde_json::from_slice(body)?;
        let list = List::Received;
        Ok(Survey { report, list })
    }

    fn empty(list: List) -> Survey {
        let report = Report::default();
        Survey { report, list }
    }
}
