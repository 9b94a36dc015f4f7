//! Messages and events about covering, takeover and handover.

use serde_json::json;

use crate::console::Console;
use crate::monitor::events::term_json;
use crate::node::session::Session;
use lanradio_core::station::node::Event;

/// Tells of who leads and who covers; what is not about that is the owner's to tell.
pub(super) fn tell_succession(
    event: Event,
    session: &mut Session,
    console: &mut dyn Console,
) -> Option<Event> {
    let events = &mut session.events;
    match event {
        Event::Covering { frame } => {
            events.write("covering", json!({ "frame": frame.0 }));
            console.detail(&format!(
                "the sender is silent: covering for it from frame {frame}"
            ));
        }
        Event::CoverEnd { frame, sent } => {
            events.write("cover_end", json!({ "frame": frame.0, "sent": sent }));
            console.detail(&format!(
                "covered {sent} frames for the sender, up to frame {frame}"
            ));
        }
        Event::TookOver {
            term,
            frame,
            silence,
        } => {
            let silence_ms = silence.as_millis() as u64;
            let fields =
                json!({ "term": term_json(term), "frame": frame.0, "silence_ms": silence_ms });
            events.write("took_over", fields);
            console.note("this computer sends the music now");
        }
        Event::Solo { frame } => {
            events.write("solo", json!({ "frame": frame.0 }));
            console.note("no other computer is left; continuing alone");
        }
        Event::SteppedDown { reason } => {
            events.write("stepped_down", json!({ "reason": reason }));
            console.note("this computer no longer sends the music");
            console.detail(reason);
        }
        Event::HandedOver { to, frame } => {
            let fields = json!({ "to": to.to_string(), "frame": frame.0 });
            events.write("handed_over", fields);
            console.note(
                "another computer has taken over, and the music continues (lanradio stop ends it for everybody)",
            );
        }
        other => return Some(other),
    }
    None
}
