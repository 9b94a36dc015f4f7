//! Stand-ins for the types in the API that have no JSON schema of their own, for use in `schemars(with = "…")`.
//!
//! They are ids that travel as text, and types of the pure crates, which do not depend on schemars.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};

/// Defines types that have only a schema.
macro_rules! stand_ins {
    ($($(#[$doc:meta])* $name:ident = $schema:tt;)+) => {$(
        $(#[$doc])*
        pub(crate) enum $name {}

        impl JsonSchema for $name {
            fn inline_schema() -> bool {
                true
            }

            fn schema_name() -> Cow<'static, str> {
                stringify!($name).into()
            }

            fn json_schema(_: &mut SchemaGenerator) -> Schema {
                json_schema!($schema)
            }
        }
    )+};
}

stand_ins! {
    /// The `id` of a command.
    CommandId = { "type": "string", "pattern": "^[0-9a-fA-F]{1,16}$" };
    /// The id of a node, or of a song or an album in the library.
    ShortId = { "type": "string", "pattern": "^[0-9a-f]{16}$" };
    /// The id of a song in a queue, an announcement or a sound.
    LongId = { "type": "string", "pattern": "^[0-9a-f]{32}$" };
    /// `lanradio_catalog::Years`.
    Years = { "type": ["string", "integer"], "examples": [1985, "1980s", "1975-1985"] };
    /// `jiff::civil::Date`.
    Date = { "type": "string", "format": "date" };
    /// `jiff::Timestamp`.
    Timestamp = { "type": "string", "format": "date-time" };
    /// `lanradio_wire::site::time::Source`.
    TimeSource = { "type": "string", "enum": ["untrusted", "battery", "staff", "ntp"] };
    /// The names of `lanradio_timetable::bells::Outcome` in the site's log.
    BellOutcome = { "type": "string", "enum": ["rang", "muted", "missed", "unknown"] };
    /// `lanradio_timetable::bells::Entry`, which only other nodes read.
    BellEntry = { "type": "object", "required": ["bell", "outcome"] };
}
