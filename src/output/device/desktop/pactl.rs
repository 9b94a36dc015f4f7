//! Parser for the output of `pactl`. Its JSON form is not used, because that fails on names that are not ASCII.

use super::{Desktop, Sink, Stream};

/// Reads the outputs of `pactl info` and `pactl list`, for the process with this id.
pub(super) fn parse(info: &str, list: &str, process_id: u32) -> Option<Desktop> {
    let sections = |heading: &'static str| {
        list.split("\n\n")
            .filter_map(move |section| section.trim_start().strip_prefix(heading))
    };
    let own_id = format!("\"{process_id}\"");
    let is_own = |stream: &&str| field(stream, "application.process.id =") == Some(&own_id);
    Some(Desktop {
        is_pipewire: field(info, "Server Name:")?.contains("PipeWire")
            && field(info, "Is Local:") == Some("yes"),
        sinks: sections("Sink #").filter_map(sink).collect(),
        default_sink: field(info, "Default Sink:").unwrap_or_default().into(),
        stream: sections("Sink Input #").find(is_own).map(|stream| Stream {
            sink_id: field(stream, "Sink:").and_then(|id| id.parse().ok()),
            is_muted: is_muted(stream),
        }),
    })
}

fn sink(section: &str) -> Option<Sink> {
    Some(Sink {
        id: section.lines().next()?.parse().ok()?,
        name: field(section, "Name:")?.into(),
        description: field(section, "Description:")?.into(),
        is_muted: is_muted(section),
    })
}

fn is_muted(section: &str) -> bool {
    let is_zero = |volume: &str| volume.split(',').all(|channel| channel.contains(" 0%"));
    // PipeWire gives a volume of zero for a sink that has never played.
    let volume =
        field(section, "Volume:").filter(|_| field(section, "State:") != Some("SUSPENDED"));
    field(section, "Mute:") == Some("yes") || volume.is_some_and(is_zero)
}

fn field<'a>(section: &'a str, label: &str) -> Option<&'a str> {
    section
        .lines()
        .find_map(|line| Some(line.trim_start().strip_prefix(label)?.trim()))
}
