//! A minimal WebDriver client for Chromium.
//!
//! WebDriver is JSON over HTTP: <https://www.w3.org/TR/webdriver/>.

use std::fs;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use nix::unistd::Uid;
use serde_json::{Value, json};
use testkit::{TIMEOUT, require};

/// It must not ask anybody on the internet for anything.
const ALONE: [&str; 8] = [
    "--headless",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--window-size=1000,900",
];
/// What an element is called in WebDriver's JSON.
const ELEMENT: &str = "element-6066-11e4-a52e-4f735466cecf";

/// A Chromium with a profile of its own, and the driver that holds its strings. Both end with this.
pub(crate) struct Browser {
    driver: Child,
    /// The address of its session.
    session: String,
    profile: PathBuf,
}

impl Browser {
    /// Opens this address.
    pub(crate) fn open(dir: &Path, url: &str) -> Browser {
        Browser::open_with(Command::new("chromedriver"), dir, url)
    }

    /// The same by a driver with an environment of its own.
    pub(crate) fn open_with(mut driver: Command, dir: &Path, url: &str) -> Browser {
        require("chromium");
        require("chromedriver");
        let mut driver = driver
            .arg("--port=0")
            .env("LC_ALL", "C.UTF-8") // or it finds no file with an umlaut
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        let port = port_of(&mut driver);
        let profile = dir.join(format!("chromium-{port}"));
        fs::create_dir(&profile).unwrap();
        let mut args: Vec<String> = ALONE.map(String::from).into();
        args.push(format!("--user-data-dir={}", profile.display()));
        if Uid::effective().is_root() {
            args.push("--no-sandbox".into());
        }
        let mut browser = Browser {
            driver,
            session: format!("http://127.0.0.1:{port}/session"),
            profile,
        };
        let options = json!({ "args": args });
        let wanted = json!({ "browserName": "chrome", "goog:chromeOptions": options });
        let begun = browser.ask("", &json!({ "capabilities": { "alwaysMatch": wanted } }));
        browser.session += &format!("/{}", begun["sessionId"].as_str().unwrap());
        browser.ask("/url", &json!({ "url": url }));
        browser
    }

    fn ask(&self, command: &str, about: &Value) -> Value {
        let config = ureq::Agent::config_builder()
            .timeout_global(Some(TIMEOUT))
            .http_status_as_error(false)
            .proxy(None)
            .build();
        let url = format!("{}{command}", self.session);
        let request = ureq::Agent::new_with_config(config).post(&url);
        let answer = request.send(about.to_string().as_bytes());
        let text = answer.unwrap().body_mut().read_to_string().unwrap();
        let answer: Value = serde_json::from_str(&text).unwrap();
        let error = &answer["value"]["error"];
        assert!(error.is_null(), "{command} {about}: {text}");
        answer["value"].clone()
    }

    /// What a function with this body returns.
    pub(crate) fn run(&self, script: &str) -> Value {
        self.ask("/execute/sync", &json!({ "script": script, "args": [] }))
    }

    /// Waits until this expression is true.
    #[track_caller]
    pub(crate) fn wait(&self, expression: &str) {
        let until = Instant::now() + TIMEOUT;
        // A page that is just being left has no script to ask.
        let script = format!("try {{ return Boolean({expression}) }} catch {{ return false }}");
        while self.run(&script) != true {
            let text = || self.run("return location.href + '\\n' + document.body.innerText");
            assert!(Instant::now() < until, "never {expression}: {}", text());
            thread::sleep(Duration::from_millis(50));
        }
    }

    /// What stands in the first element that `css` selects.
    pub(crate) fn text(&self, css: &str) -> String {
        let text = self.run(&format!(
            "return document.querySelector({css:?}).textContent"
        ));
        text.as_str().unwrap().to_owned()
    }

    fn element(&self, css: &str) -> String {
        let found = self.ask(
            "/element",
            &json!({ "using": "css selector", "value": css }),
        );
        found[ELEMENT].as_str().unwrap().to_owned()
    }

    pub(crate) fn click(&self, css: &str) {
        let element = self.element(css);
        self.ask(&format!("/element/{element}/click"), &json!({}));
    }

    /// Types into a field, or chooses a file there.
    pub(crate) fn enter(&self, css: &str, text: &str) {
        let element = self.element(css);
        self.ask(
            &format!("/element/{element}/value"),
            &json!({ "text": text }),
        );
    }

    /// Takes an element in its middle and moves it by so many pixels to the right.
    pub(crate) fn drag(&self, css: &str, by: i32) {
        let origin = json!({ ELEMENT: self.element(css) });
        let to = |x: i32, ms: u32| json!({ "type": "pointerMove", "origin": origin, "x": x, "y": 0, "duration": ms });
        let steps = json!([
            to(0, 0), { "type": "pointerDown", "button": 0 }, to(by / 2, 50), to(by, 50), { "type": "pointerUp", "button": 0 },
        ]);
        let finger = json!({ "type": "pointer", "id": "finger", "actions": steps });
        self.ask("/actions", &json!({ "actions": [finger] }));
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        // The driver ends its browser when it is told to, not when it dies.
        let _ = ureq::delete(&self.session).call();
        let _ = self.driver.kill();
        let _ = self.driver.wait();
        let _ = fs::remove_dir_all(&self.profile);
    }
}

/// The port that the driver says it has taken. Its pipe stays open, in case it says more.
fn port_of(driver: &mut Child) -> u16 {
    let lines = BufReader::new(driver.stdout.as_mut().unwrap()).lines();
    let port = |line: String| {
        let (_, port) = line.split_once("successfully on port ")?;
        port.trim_end_matches('.').parse().ok()
    };
    lines.map_while(Result::ok).find_map(port).unwrap()
}
