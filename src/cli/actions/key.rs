//! The actions of `key`.

use super::Action;

const CHANGING: &str = "Changing the passphrase takes four steps: `lanradio key next` on one computer, `key enter-next` on the others, \
                        `key switch` on every computer, and then `key retire` on every computer.";

pub(super) fn actions() -> Vec<Action> {
    let step = |name, place| Action::new(name).details(CHANGING).example("", place);
    vec![
        Action::new("show").example("", "the words to enter on other computers"),
        Action::new("enter")
            .details(
                "It asks for the six words, because other users of this computer could see an argument. Restart `send` and `listen` \
                 afterwards.",
            )
            .example("", "then type the six words"),
        Action::new("page")
            .details("The QR code of `lanradio qr` includes this password, so a phone that scans it needs no typing.")
            .example("", "to sign in as staff"),
        Action::new("mpd").example("", "to enter in the app's settings"),
        Action::new("api").example("", "for calls of the HTTP API"),
        Action::new("metrics").example("", "it gives access to the metrics only"),
        step("next", "on one computer"),
        step("enter-next", "on each of the other computers"),
        step("switch", "once on every computer"),
        step("retire", "everywhere, once all have switched"),
    ]
}
