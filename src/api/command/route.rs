//! The route of a command: it reads the body, refuses the fields that the command does not take, and calls the handler.
//!
//! A route hides its command's type, so that this code and axum's are compiled once and not for every command.

use std::marker::PhantomData;
use std::sync::Arc;

use axum::Router;
use axum::extract::{Path, Request};
use axum::http::Extensions;
use axum::routing::post;
use futures_util::future::BoxFuture;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use super::{Command, Context, Group, Ignored};
#[cfg(test)]
use crate::api::description::Description;
use crate::api::endpoint::at_any_station;
use crate::api::error::RequestError;
use crate::api::guard::GuardFields;
use crate::api::http::arguments::{check_query, fields_of, refusal};
use crate::api::http::body::{command_number, json_body};
use crate::api::http::client::RouteClient;
use crate::api::http::response::{HttpResult, json};
use lanradio_core::site::Guard;

type Handler = Arc<dyn Fn(Received) -> BoxFuture<'static, HttpResult> + Send + Sync>;

/// The route of one command.
#[derive(Clone)]
pub(crate) struct Route {
    pub(crate) path: String,
    group: Group,
    fields: Vec<&'static str>,
    ignored: &'static [Ignored],
    refused: &'static [&'static str],
    /// It also takes the [`GuardFields`].
    is_guarded: bool,
    handler: Handler,
    /// Adds the command to the OpenAPI description, under a path.
    #[cfg(test)]
    pub(crate) describe: Option<fn(&mut Description, &str)>,
}

/// A request that has no field but those of its command.
pub(crate) struct Received {
    pub(crate) client: RouteClient,
    /// Identifies the command across retries.
    pub(crate) number: u64,
    /// The conditions of an edit of the site.
    pub(crate) guard: Guard,
    /// The station that the path names, as it is written there.
    pub(crate) station: Option<String>,
    /// A JSON object.
    pub(crate) body: Vec<u8>,
    extensions: Extensions,
}

/// The body of any command.
#[derive(Deserialize)]
#[serde(expecting = "a JSON object")]
struct AnyBody {
    id: Option<String>,
    #[serde(flatten)]
    fields: Map<String, Value>,
}

/// Serves these routes.
pub(crate) fn router(routes: Vec<Route>) -> Router {
    routes.into_iter().fold(Router::new(), |router, route| {
        let path = route.path.clone();
        router.route(
            &path,
            post(|client, station, request| route.serve(client, station, request)),
        )
    })
}

impl Route {
    /// The route of the command `C`.
    pub(crate) fn of<C: Command>() -> Route {
        let handler = |received: Received| async {
            let command: C = received.parse()?;
            Ok(json(&command.handle(received.into_context()).await?))
        };
        Route {
            ignored: C::IGNORED,
            refused: C::REFUSED,
            is_guarded: <C::Request as crate::api::request::Request>::IS_GUARDED,
            #[cfg(test)]
            describe: Some(Description::command::<C>),
            ..Route::new(C::PATH.into(), C::GROUP, C::fields(), handler)
        }
    }

    /// The route of a command whose path and fields come from a table.
    pub(crate) fn new<F: Future<Output = HttpResult> + Send + 'static>(
        path: String,
        group: Group,
        fields: Vec<&'static str>,
        handler: impl Fn(Received) -> F + Send + Sync + 'static,
    ) -> Route {
        Route {
            path,
            group,
            fields,
            ignored: &[],
            refused: &[],
            is_guarded: false,
            handler: Arc::new(move |received| Box::pin(handler(received))),
            #[cfg(test)]
            describe: None,
        }
    }

    /// The same command, for the station that the path names.
    pub(crate) fn at_any_station(&self) -> Route {
        Route {
            path: at_any_station(&self.path),
            ..self.clone()
        }
    }

    /// The same command, with the [`GuardFields`].
    pub(crate) fn guarded(self) -> Route {
        Route {
            is_guarded: true,
            ..self
        }
    }

    async fn serve(
        self,
        client: RouteClient,
        station: Option<Path<String>>,
        request: Request,
    ) -> HttpResult {
        let (head, body) = request.into_parts();
        let limit_bytes = self
            .group
            .max_bytes
            .unwrap_or(client.shared.limits.body_bytes);
        let mut body = json_body(&client, &head.headers, body, limit_bytes).await?;
        if body.is_empty() {
            body = b"{}".into();
        }
        check_query(&head.uri, &[], &self.fields)?;
        let AnyBody { id, fields } = parse(&body)?;
        if let Some((name, _)) = fields
            .iter()
            .find(|(name, value)| !self.accepts(name, value))
        {
            return Err(refusal(
                &head.uri,
                &format!("field `{name}`"),
                &[],
                &self.fields,
            ));
        }
        let received = Received {
            client,
            guard: parse::<GuardFields>(&body)?.into(),
            number: command_number(id.as_deref())?,
            station: station.map(|Path(name)| name),
            body,
            extensions: head.extensions,
        };
        (self.handler)(received).await
    }

    /// Whether the command takes this field, or does what was asked without it.
    fn accepts(&self, name: &str, value: &Value) -> bool {
        let is_unset = value.is_null() || value.as_array().is_some_and(Vec::is_empty);
        let is_ignored =
            self.ignored
                .iter()
                .chain(self.group.ignored)
                .any(|ignored| match *ignored {
                    Ignored::Any(fields) => fields.contains(&name) && !self.refused.contains(&name),
                    Ignored::If(field, harmless) => field == name && *value == harmless,
                });
        let is_guard = self.is_guarded && fields_of::<GuardFields>().contains(&name);
        self.fields.contains(&name) || is_guard || is_unset || is_ignored
    }
}

impl Received {
    /// Reads the body as a `T`.
    pub(crate) fn parse<T: DeserializeOwned>(&self) -> HttpResult<T> {
        parse(&self.body)
    }

    fn into_context<R>(self) -> Context<R> {
        Context {
            client: self.client,
            number: self.number,
            guard: self.guard,
            station: self.station,
            extensions: self.extensions,
            request: PhantomData,
        }
    }
}

fn parse<T: DeserializeOwned>(body: &[u8]) -> HttpResult<T> {
    serde_json::from_slice(body).map_err(|error| {
        RequestError::Invalid(format!(
            "{error}; /api/v1/openapi.json describes each command's body"
        ))
    })
}
