//! The readable backup of a site: JSON, with one object for each table and each row.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use lanradio_core::site::{self, Document, Saved, TIMETABLE_TABLES};
use lanradio_timetable::Timetable;
use lanradio_wire::site::{Key, MAX_KEY_BYTES, MAX_VALUE_BYTES, Value};

const FORMAT: u32 = 3;

type Table = BTreeMap<String, BTreeMap<String, Scalar>>;

/// The version of the format, and the tables of the site.
#[derive(Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct Backup {
    /// The version of the format.
    lanradio_site: u32,
    #[serde(flatten)]
    tables: BTreeMap<String, Table>,
}

/// Only the version of a backup, so that it can be read whatever else the file holds.
#[derive(Deserialize)]
struct Version {
    lanradio_site: u32,
}

#[derive(Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "BackupValue"))]
#[serde(untagged, expecting = "expected a text, a whole number, true or false")]
enum Scalar {
    Flag(bool),
    Number(i64),
    Text(String),
}

/// Why a backup cannot be restored.
#[derive(Debug, thiserror::Error)]
pub(crate) enum BackupError {
    #[error("this is not a backup of a site: {0}; use a file from lanradio site export")]
    Malformed(#[from] serde_json::Error),
    #[error("this backup comes from a newer lanradio; update this computer")]
    Newer,
    #[error(
        "a name or value in the table {0} is too long; compare it with the output of lanradio site export"
    )]
    TooLong(String),
    #[error(
        "the row {row} of the table {table} is invalid; compare it with the output of lanradio site export"
    )]
    Invalid { table: String, row: String },
}

/// The backup of a document.
pub(crate) fn write(document: &Document) -> String {
    let mut tables: BTreeMap<String, Table> = BTreeMap::new();
    for (key, value) in site::backup(document) {
        let row = tables
            .entry(key.table.clone())
            .or_default()
            .entry(key.row.clone());
        let scalar = match value {
            Value::Flag(flag) => Scalar::Flag(flag),
            Value::Number(number) => Scalar::Number(number),
            Value::Text(text) => Scalar::Text(text),
        };
        row.or_default().insert(key.column.clone(), scalar);
    }
    let backup = Backup {
        lanradio_site: FORMAT,
        tables,
    };
    serde_json::to_string_pretty(&backup).unwrap_or_default() + "\n"
}

/// The values in a backup.
pub(crate) fn parse(text: &[u8]) -> Result<Vec<(Key, Value)>, BackupError> {
    if serde_json::from_slice::<Version>(text)?.lanradio_site > FORMAT {
        return Err(BackupError::Newer);
    }
    let mut values = Vec::new();
    for (table, rows) in serde_json::from_slice::<Backup>(text)?.tables {
        for (row, columns) in rows {
            for (column, scalar) in columns {
                let key = Key::new(&table, &row, &column);
                // Playlists and radios take several fields, and have limits of their own.
                let is_too_long = !Saved::has_key(&key)
                    && matches!(&scalar, Scalar::Text(text) if text.len() > MAX_VALUE_BYTES);
                if is_too_long || table.len() + row.len() + column.len() > MAX_KEY_BYTES {
                    return Err(BackupError::TooLong(
                        lanradio_wire::clip(&table, MAX_KEY_BYTES).into(),
                    ));
                }
                let value = match scalar {
                    Scalar::Flag(flag) => Value::Flag(flag),
                    Scalar::Number(number) => Value::Number(number),
                    Scalar::Text(text) => Value::Text(text),
                };
                if TIMETABLE_TABLES.contains(&table.as_str()) && !Timetable::is_valid(&key, &value)
                {
                    return Err(BackupError::Invalid { table, row });
                }
                values.push((key, value));
            }
        }
    }
    Ok(values)
}

#[cfg(test)]
mod tests {
    use lanradio_wire::NodeId;

    use super::*;

    const BACKUP: &str = r#"{
  "lanradio_site": 3,
  "speakers": {
    "00000000000000ab": {
      "name": "Café \"Nord\"",
      "resident": true,
      "volume": 40
    }
  }
}
"#;

    #[test]
    fn backup_is_read_and_written_back_the_same() {
        let changes = parse(BACKUP.as_bytes())
            .unwrap()
            .into_iter()
            .map(|(key, value)| (key, Some(value)));
        let mut document = Document::default();
        for (key, field) in document.stamp(changes.collect(), NodeId(1), None).unwrap() {
            document.merge(&key, &field);
        }
        assert_eq!(write(&document), BACKUP);
    }

    #[test]
    fn backup_has_the_timetable_but_not_the_alarm() {
        let rule = r#"{"when":"mon-fri 08:00","do":{"announce":"bell"}}"#;
        let values = [
            ("rules", "00a1b2", "rule", rule),
            ("timetable", "site", "zone", "Europe/Berlin"),
            ("alarm", "site", "alarm", "{}"),
        ]
        .map(|(table, row, column, text)| (Key::new(table, row, column), Value::Text(text.into())));
        let changes = values.clone().map(|(key, value)| (key, Some(value)));
        let mut document = Document::default();
        for (key, field) in document.stamp(changes.into(), NodeId(1), None).unwrap() {
            document.merge(&key, &field);
        }
        let backup = write(&document);
        assert_eq!(parse(backup.as_bytes()).unwrap(), values[..2]);
        let error = parse(backup.replace("08:00", "28:00").as_bytes()).unwrap_err();
        assert!(error.to_string().contains("row 00a1b2 of the table rules"));
    }

    #[test]
    fn other_files_are_refused_with_a_reason() {
        for (text, reason) in [
            (String::new(), "not a backup"),
            ("{}".into(), "not a backup"),
            (BACKUP[..60].into(), "line 4"),
            (BACKUP.replace("40", "4.5"), "whole number"),
            (
                BACKUP.replace("Nord", &"x".repeat(MAX_VALUE_BYTES)),
                "too long",
            ),
            (r#"{"lanradio_site": 4, "speakers": []}"#.into(), "newer"),
        ] {
            let error = parse(text.as_bytes()).unwrap_err().to_string();
            assert!(error.contains(reason), "{error}");
        }
    }
}
