//! A streaming reader of a backup's tables, rows and columns.
//!
//! A tree of JSON values can take sixty times the size of its text, so each value is handed over as it is read.

use std::fmt;

use serde::de::{DeserializeSeed, Deserializer, Error, IgnoredAny, MapAccess, Visitor};

use lanradio_wire::site::{Key, Value};

/// The most tables, rows and values together. The largest backup has about 400,000.
const MAX_ENTRIES: usize = 500_000;

/// Passes each value of `text` to `take`, until that fails.
pub(super) fn read<E: From<serde_json::Error>>(
    text: &[u8],
    mut take: impl FnMut(Key, Value) -> Result<(), E>,
) -> Result<(), E> {
    let mut failure = None;
    let mut reader = Reader {
        path: Vec::new(),
        entries: 0,
        take: &mut |key, value| {
            failure = take(key, value).err();
            failure.is_none()
        },
    };
    let read = reader.deserialize(&mut serde_json::Deserializer::from_slice(text));
    failure.map_or_else(|| Ok(read?), Err)
}

struct Reader<'a> {
    /// The table, the row and the column, as far as they have been entered.
    path: Vec<String>,
    entries: usize,
    /// Returns whether to continue.
    take: &'a mut dyn FnMut(Key, Value) -> bool,
}

impl Reader<'_> {
    fn is_at_column(&self) -> bool {
        self.path.len() == 3
    }

    fn visit<E: Error>(&mut self, value: Value) -> Result<(), E> {
        match &self.path[..] {
            [table, row, column] if (self.take)(Key::new(table, row, column), value) => Ok(()),
            _ => Err(E::custom("expected an object")),
        }
    }
}

impl<'de> DeserializeSeed<'de> for &mut Reader<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for &mut Reader<'_> {
    type Value = ();

    fn expecting(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(if self.is_at_column() {
            "a text, a whole number, true or false"
        } else {
            "an object"
        })
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        if self.is_at_column() {
            return Err(Error::invalid_type(serde::de::Unexpected::Map, &self));
        }
        while let Some(name) = map.next_key::<String>()? {
            self.entries += 1;
            if self.entries > MAX_ENTRIES {
                return Err(Error::custom("it has too many entries"));
            } else if self.path.is_empty() && name == "lanradio_site" {
                map.next_value::<IgnoredAny>()?;
            } else {
                self.path.push(name);
                map.next_value_seed(&mut *self)?;
                self.path.pop();
            }
        }
        Ok(())
    }

    fn visit_bool<E: Error>(self, flag: bool) -> Result<(), E> {
        self.visit(Value::Flag(flag))
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<(), E> {
        self.visit(Value::Number(number))
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<(), E> {
        self.visit(Value::Number(number.try_into().map_err(E::custom)?))
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<(), E> {
        self.visit(Value::Text(text.into()))
    }
}
