//! Parser for the output of `pw-dump`.

use serde_json::Value;

use super::{Desktop, Sink, Stream};

/// Reads a dump for the process with this id. A PipeWire without any sink serves only video, and does not count.
pub(super) fn parse(dump: &str, process_id: u32) -> Option<Desktop> {
    // Changes during the dump follow it as further arrays.
    let mut arrays = serde_json::Deserializer::from_str(dump).into_iter::<Vec<Value>>();
    let objects = arrays.next()?.ok()?;
    let nodes = |class: &'static str| {
        objects.iter().filter(move |object| {
            object["type"] == "PipeWire:Interface:Node" && property(object, "media.class") == class
        })
    };
    let own = nodes("Stream/Output/Audio")
        .find(|node| property(node, "application.process.id") == process_id);
    let stream = own.map(|node| {
        let link = objects
            .iter()
            .find(|link| link["info"]["output-node-id"] == node["id"]);
        Stream {
            sink_id: link.and_then(|link| link["info"]["input-node-id"].as_u64()),
            is_muted: is_muted(node),
        }
    });
    let mut metadata = objects
        .iter()
        .filter_map(|object| object["metadata"].as_array())
        .flatten();
    let default = metadata.find(|entry| entry["key"] == "default.audio.sink");
    let default_sink = default.and_then(|entry| entry["value"]["name"].as_str());
    let sinks: Vec<Sink> = nodes("Audio/Sink").filter_map(sink).collect();
    (!sinks.is_empty()).then(|| Desktop {
        is_pipewire: true,
        sinks,
        default_sink: default_sink.unwrap_or_default().into(),
        stream,
    })
}

fn sink(node: &Value) -> Option<Sink> {
    let name = property(node, "node.name").as_str()?;
    Some(Sink {
        id: node["id"].as_u64()?,
        name: name.into(),
        description: property(node, "node.description")
            .as_str()
            .unwrap_or(name)
            .into(),
        is_muted: is_muted(node),
    })
}

fn is_muted(node: &Value) -> bool {
    let controls = &node["info"]["params"]["Props"][0];
    let volumes = controls["channelVolumes"].as_array().into_iter().flatten();
    controls["mute"] == true || volumes.filter_map(Value::as_f64).reduce(f64::max) == Some(0.0)
}

fn property<'a>(object: &'a Value, name: &str) -> &'a Value {
    &object["info"]["props"][name]
}
