//! A minimal WebDriver client for Chromium.
//!
//! WebDriver is JSON over HTTP: <https://www.w3.org/TR/webdriver/>.

use std::fs;
use std::io::{self, BufRead, BufReader};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use nix::unistd::Uid;
use serde_json::{Value, json};
use socket2::{Domain, Socket, Type};
use testkit::{Studio, TIMEOUT, require};

/// Chromium's engine without the browser around it, which takes most of the CPU time of a short test. Not every system has it.
///
/// Debian's command of that name is a script. The driver would kill only the script, and leave the browser running.
const HEADLESS_SHELL: &str = "/usr/lib/chromium/chromium-headless-shell";
/// Chromium's flags. The browser must make no requests to the internet.
const CHROMIUM_FLAGS: [&str; 9] = [
    "--headless",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--window-size=1000,900",
    "--force-prefers-reduced-motion", // or a click could miss a sheet that is sliding in
];
/// The key of an element reference in WebDriver's JSON.
const ELEMENT: &str = "element-6066-11e4-a52e-4f735466cecf";
/// Defines `$` and `$$`, which find one and all elements by a CSS selector.
const SELECTORS: &str =
    "const $ = css => document.querySelector(css), $$ = css => [...document.querySelectorAll(css)]";

/// A Chromium with its own profile, and the driver that controls it. Both exit on drop.
pub(crate) struct Browser {
    driver: Child,
    /// The URL of the WebDriver session.
    session: String,
}

impl Browser {
    /// Opens `url` on a screen of 360 × 740 pixels.
    pub(crate) fn open(dir: &Path, url: &str) -> Browser {
        Browser::open_with(Command::new("chromedriver"), dir, url)
    }

    /// Like `open`, but starts `driver`, so that the caller can set its environment.
    pub(crate) fn open_with(driver: Command, dir: &Path, url: &str) -> Browser {
        let shell = Some(Path::new(HEADLESS_SHELL)).filter(|path| path.exists());
        Browser::start(driver, shell, dir, url)
    }

    /// Like `open_with`, but always in the whole Chromium, which has real tabs and plays on a sound server.
    pub(crate) fn open_whole(driver: Command, dir: &Path, url: &str) -> Browser {
        Browser::start(driver, None, dir, url)
    }

    /// Starts `program`, or else the driver's default, which is the whole Chromium.
    fn start(mut driver: Command, program: Option<&Path>, dir: &Path, url: &str) -> Browser {
        require("chromium");
        // The driver makes the browser's profile there, so it is removed with the test's folder.
        driver.env("TMPDIR", dir);
        let (driver, port) = start_driver(driver);
        let mut args: Vec<String> = CHROMIUM_FLAGS.map(String::from).into();
        if Uid::effective().is_root() {
            args.push("--no-sandbox".into());
        }
        let mut browser = Browser {
            driver,
            session: format!("http://127.0.0.1:{port}/session"),
        };
        let mut options = json!({ "args": args });
        if let Some(program) = program {
            options["binary"] = json!(program);
        }
        let wanted = json!({ "goog:chromeOptions": options });
        let begun = browser.ask("", &json!({ "capabilities": { "alwaysMatch": wanted } }));
        browser.session += &format!("/{}", begun["sessionId"].as_str().unwrap());
        let phone = json!({ "width": 360, "height": 740, "deviceScaleFactor": 1, "mobile": true });
        browser.devtools("Emulation.setDeviceMetricsOverride", &phone);
        browser.visit(url);
        browser
    }

    pub(crate) fn visit(&self, url: &str) {
        self.ask("/url", &json!({ "url": url }));
    }

    /// Presses the browser's Back button.
    pub(crate) fn back(&self) {
        self.ask("/back", &json!({}));
    }

    /// Sends a command of the Chrome DevTools Protocol.
    pub(crate) fn devtools(&self, command: &str, parameters: &Value) {
        self.ask(
            "/goog/cdp/execute",
            &json!({ "cmd": command, "params": parameters }),
        );
    }

    #[track_caller]
    fn ask(&self, command: &str, about: &Value) -> Value {
        self.try_ask(command, about).unwrap()
    }

    fn try_ask(&self, command: &str, about: &Value) -> Result<Value, String> {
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
        if answer["value"]["error"].is_null() {
            Ok(answer["value"].clone())
        } else {
            Err(format!("{command} {about}: {text}"))
        }
    }

    /// Runs `script` as the body of a function, and returns its result.
    pub(crate) fn run(&self, script: &str) -> Value {
        self.ask("/execute/sync", &json!({ "script": script, "args": [] }))
    }

    /// Repeats `attempt` until it succeeds. The page may be loading, redrawing, or moving to another node.
    #[track_caller]
    fn retry<T>(&self, attempt: impl Fn() -> Result<T, String>) -> T {
        let until = Instant::now() + TIMEOUT;
        loop {
            match attempt() {
                Ok(value) => return value,
                Err(why) if Instant::now() >= until => {
                    let text = self.run("return location.href + '\\n' + document.body.innerText");
                    panic!("{why}; the page: {text}")
                }
                Err(_) => thread::sleep(Duration::from_millis(50)),
            }
        }
    }

    /// Waits until this expression is truthy, and returns its value. In it, `$` and `$$` find one and all elements by a CSS selector.
    #[track_caller]
    pub(crate) fn wait(&self, expression: &str) -> Value {
        let script = format!("{SELECTORS}; return ({expression}) || null");
        self.retry(|| {
            match self.try_ask("/execute/sync", &json!({ "script": script, "args": [] }))? {
                Value::Null => Err(format!("never {expression}")),
                value => Ok(value),
            }
        })
    }

    /// Waits until the elements that `css` selects have exactly these texts.
    #[track_caller]
    pub(crate) fn shows(&self, css: &str, texts: &[&str]) {
        let texts = json!(texts);
        self.wait(&format!(
            "JSON.stringify($$({css:?}).map(element => element.textContent)) === JSON.stringify({texts})"
        ));
    }

    /// The text of the first element that `css` selects.
    #[track_caller]
    pub(crate) fn text(&self, css: &str) -> String {
        let text = self.wait(&format!("[$({css:?}).textContent]"));
        text[0].as_str().unwrap().to_owned()
    }

    /// Waits for the element that `expression` finds, and scrolls it clear of the fixed bars.
    #[track_caller]
    fn element(&self, expression: &str) -> String {
        let found = self.wait(&format!(
            "(found => (found.scrollIntoView({{ block: 'center' }}), !found.disabled && found))({expression})"
        ));
        found[ELEMENT].as_str().unwrap().to_owned()
    }

    /// Clicks the element that `expression` finds.
    ///
    /// The driver clicks at a position, and the page may move or reuse a row in the meantime. A guard therefore looks the element up
    /// again when the click arrives, and keeps a click on anything else from the page.
    #[track_caller]
    pub(crate) fn click_on(&self, expression: &str) {
        let guard = format!(
            "{SELECTORS};
            removeEventListener('click', window.clickGuard, true);
            window.clickGuard = event => {{
                let isHit = false;
                try {{ isHit = ({expression}).contains(event.target) }} catch {{ /* The element is gone. */ }}
                if (isHit) {{
                    delete window.clickGuard;
                }} else {{
                    event.preventDefault();
                    event.stopImmediatePropagation();
                }}
            }};
            addEventListener('click', window.clickGuard, {{ capture: true, once: true }});"
        );
        self.retry(|| {
            let element = self.element(expression);
            self.try_ask("/execute/sync", &json!({ "script": guard, "args": [] }))?;
            self.try_ask(&format!("/element/{element}/click"), &json!({}))?;
            if self.wait("['clickGuard' in window]")[0] == true {
                return Err(format!("the click missed {expression}"));
            }
            Ok(())
        });
    }

    #[track_caller]
    pub(crate) fn click(&self, css: &str) {
        self.click_on(&format!("$({css:?})"));
    }

    /// Clicks the button, link or checkbox with this label, text or title line. While a sheet is open, only its controls count.
    #[track_caller]
    pub(crate) fn tap(&self, label: &str) {
        self.click_on(&format!(
            "[...($('dialog[open]') ?? document).querySelectorAll('button, a, label:has([type=checkbox])')]\
             .find(control => [control.ariaLabel, control.textContent, control.querySelector('b')?.textContent].includes({label:?}))"
        ));
    }

    /// Types into a field, or chooses a file there.
    #[track_caller]
    pub(crate) fn enter(&self, css: &str, text: &str) {
        let element = self.element(&format!("$({css:?})"));
        self.ask(
            &format!("/element/{element}/value"),
            &json!({ "text": text }),
        );
    }

    /// Sets the value of a list, or of a field whose keys depend on the locale, such as a time.
    #[track_caller]
    pub(crate) fn set(&self, css: &str, value: &str) {
        self.wait(&format!(
            "(field => (field.value = {value:?}, ['input', 'change'].map(name => field.dispatchEvent(new Event(name))), field.value === {value:?}))($({css:?}))"
        ));
    }

    /// Presses a `pointer`, which is `mouse` or `touch`, on the middle of an element, and drags it right and down by the given pixels.
    #[track_caller]
    pub(crate) fn drag(&self, css: &str, pointer: &str, (right, down): (i32, i32)) {
        let origin = json!({ ELEMENT: self.element(&format!("$({css:?})")) });
        let half = json!({ "type": "pointerMove", "origin": "pointer", "x": right / 2, "y": down / 2, "duration": 50 });
        let steps = json!([
            { "type": "pointerMove", "origin": origin, "x": 0, "y": 0 }, { "type": "pointerDown", "button": 0 }, half, half, { "type": "pointerUp", "button": 0 },
        ]);
        let source = json!({ "type": "pointer", "id": pointer, "parameters": { "pointerType": pointer }, "actions": steps });
        self.ask("/actions", &json!({ "actions": [source] }));
    }

    /// Sends the form of the open sheet, and waits until it has been accepted.
    #[track_caller]
    pub(crate) fn save(&self) {
        self.click("dialog footer button");
        self.wait("!$('dialog[open]')");
    }

    /// Opens the setting with this title, and saves a new value.
    #[track_caller]
    pub(crate) fn answer(&self, title: &str, value: &str) {
        self.tap(title);
        self.set("dialog [name=value]", value);
        self.save();
    }

    /// Taps the control with this label, and waits for the JSON file that it downloads into a new folder in `dir`.
    #[track_caller]
    pub(crate) fn download(&self, dir: &Path, label: &str) -> PathBuf {
        let folder = dir.join("downloads");
        fs::create_dir(&folder).unwrap();
        let behavior = json!({ "behavior": "allow", "downloadPath": folder });
        self.devtools("Browser.setDownloadBehavior", &behavior);
        self.tap(label);
        self.retry(|| {
            fs::read_dir(&folder)
                .unwrap()
                .map(|entry| entry.unwrap().path())
                .filter(|file| file.extension().is_some_and(|ending| ending == "json"))
                .find(|file| fs::metadata(file).is_ok_and(|metadata| metadata.len() > 0))
                .ok_or_else(|| "no file was downloaded".to_owned())
        })
    }

    /// Loads the page again, and waits until the old one is gone.
    #[track_caller]
    pub(crate) fn reload(&self) {
        self.ask("/refresh", &json!({}));
    }

    /// Forgets the password, and loads the page again.
    pub(crate) fn sign_out(&self) {
        self.run("localStorage.clear(); sessionStorage.clear()");
        self.reload();
    }

    /// Waits until the node has confirmed every command. Not every pending command is visible, so this also reads the page's state.
    #[track_caller]
    pub(crate) fn settle(&self) {
        let store = "await import(new URL('model/store.js', $('#main').src))";
        self.wait(&format!(
            "!({store}).state.pending.length && !$('.pending')"
        ));
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        // The driver closes its browser when the session is deleted, but not when it is killed.
        let _ = ureq::delete(&self.session).call();
        let _ = self.driver.kill();
        let _ = self.driver.wait();
    }
}

/// Starts ChromeDriver, and returns it with its port once it listens.
///
/// The driver cannot be left to choose the port: with `--port=0`, it takes one that is free on `::1`, and exits if another test is using
/// that port on `127.0.0.1`.
fn start_driver(mut command: Command) -> (Child, u16) {
    require("chromedriver");
    let reservation = reserve_port(Ipv6Addr::UNSPECIFIED.into())
        .or_else(|_no_ipv6| reserve_port(Ipv4Addr::LOCALHOST.into()))
        .unwrap();
    let address = reservation.local_addr().unwrap();
    let port = address.as_socket().unwrap().port();
    let mut driver = command
        .arg(format!("--port={port}"))
        .env("LC_ALL", "C.UTF-8") // or it finds no file with an umlaut
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();

    // The pipe stays open in case the driver prints more.
    let mut stdout = BufReader::new(driver.stdout.as_mut().unwrap());
    let mut output = String::new();
    while !output.contains("started successfully") {
        let bytes = stdout.read_line(&mut output).unwrap();
        assert!(bytes > 0, "chromedriver did not start:\n{output}");
    }
    (driver, port)
}

/// Binds a free TCP port without listening on it. The address `::` covers IPv4 too.
///
/// While the socket is open, Linux assigns the port to no other socket, but a server that sets `SO_REUSEADDR` can bind it by number.
fn reserve_port(ip: IpAddr) -> io::Result<Socket> {
    let address = SocketAddr::new(ip, 0);
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, None)?;
    if ip.is_ipv6() {
        socket.set_only_v6(false)?;
    }
    socket.set_reuse_address(true)?;
    socket.bind(&address.into())?;
    Ok(socket)
}

#[test]
fn tap_hits_its_row_although_the_list_moves() {
    let studio = Studio::new();
    let browser = Browser::open(&studio.dir, "about:blank");
    browser.run(
        "const row = name => `<button style='display: block; width: 200px; height: 50px'>${name}</button>`;
        document.body.innerHTML = row('first') + row('second');
        window.tapped = [];
        document.body.onclick = event => tapped.push(event.target.textContent);
        addEventListener('mousemove', () => document.body.insertAdjacentHTML('afterbegin', row('new')), { once: true });",
    );
    browser.tap("second");
    browser.shows("button", &["new", "first", "second"]);
    assert_eq!(browser.run("return tapped"), json!(["second"]));
}
