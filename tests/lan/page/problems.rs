//! The site's problems on the web page.

use testkit::Studio;

use super::browser::Browser;

#[test]
fn problem_shows_on_every_tab_and_at_its_room_until_it_is_solved() {
    let studio = Studio::new();
    let flags = "listen --resident --page 127.0.0.1:0";
    let counter = studio.listener(&format!("{flags} --output null --name counter"));
    let phone = Browser::open(&studio.dir, &counter.page());
    phone.shows("#now .where", &["counter"]);
    phone.wait("!$('#problems')");

    let porch = studio.listener(&format!("{flags} --output no-such-device --name <i>porch"));
    let listed = "(await (await fetch('/api/v1/problems')).json()).problems";
    let problem = phone.wait(&format!(
        "{listed}.find(({{ code }}) => code === 'no_device')"
    ));
    let [text, remedy] = ["text", "remedy"].map(|field| problem[field].as_str().unwrap());
    assert!(text.contains("<i>porch"), "{text}");
    for tab in ["Library", "Timetable", "Settings", "Playing", "Rooms"] {
        phone.tap(tab);
        phone.shows("#tabs [aria-current]", &[tab]);
        phone.shows("#problems li", &[&format!("{text} {remedy}")]);
    }
    phone.shows(".room:has(.problem) :is(b, .problem)", &["<i>porch", text]);
    phone.tap("Details");
    phone.shows("#problem-list :is(b, span)", &[text, remedy]);
    phone.wait("/^Since .*\\d:\\d\\d$/.test($('#problem-list small').textContent) && !$('#app i')");
    // Back closes the list, and stays on the tab.
    phone.back();
    phone.wait("!$('dialog[open]') && location.hash === '#/rooms' && $('.room')");

    porch.kill();
    phone.wait("$('#problems').textContent.includes('<i>porch is offline')");
    for label in ["Settings", "<i>porch", "Remove this room", "Remove it"] {
        phone.tap(label);
    }
    phone.wait("!$('#problems') && $('h1').textContent === 'Settings'");
}
