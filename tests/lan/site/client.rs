//! A client of one computer's HTTP API, which signs in with the site's password.

use serde_json::Value;
use testkit::{Host, Lan, TIMEOUT, wait_until};

pub(super) struct Client {
    host: Host,
    password: String,
}

impl Client {
    /// A client that runs on `host`, and asks the node there.
    pub(super) fn new(lan: &Lan, host: usize) -> Client {
        // Without a passphrase, the password is empty.
        let password = String::from_utf8(lan.run(host, "key api").stdout).unwrap();
        Client {
            host: lan.hosts[host].clone(),
            password: password.trim().into(),
        }
    }

    /// Returns the status and the body; `None` if the node does not answer. A relative path is below `/api/v1`.
    pub(super) fn request(
        &self,
        method: &str,
        path: &str,
        body: Vec<u8>,
    ) -> Option<(u16, Vec<u8>)> {
        let prefix = if path.starts_with('/') {
            ""
        } else {
            "/api/v1/"
        };
        let mut request = ureq::http::Request::builder()
            .method(method)
            .uri(format!("http://{}:7777{prefix}{path}", self.host.ip));
        if !self.password.is_empty() {
            request = request.header("Authorization", format!("Bearer {}", self.password));
        }
        self.host.enter(move || {
            let config = ureq::Agent::config_builder()
                .http_status_as_error(false)
                .timeout_global(Some(TIMEOUT));
            let agent: ureq::Agent = config.proxy(None).build().into();
            let mut response = agent.run(request.body(body).unwrap()).ok()?;
            Some((
                response.status().as_u16(),
                response.body_mut().read_to_vec().ok()?,
            ))
        })
    }

    /// The JSON at `path`; null if the node does not answer.
    pub(super) fn get(&self, path: &str) -> Value {
        let (_, body) = self.request("GET", path, Vec::new()).unwrap_or_default();
        serde_json::from_slice(&body).unwrap_or_default()
    }

    /// Sends a request that must succeed, and returns the response if that is one JSON value.
    #[track_caller]
    pub(super) fn post(&self, path: &str, body: Vec<u8>) -> Value {
        let (status, response) = self.request("POST", path, body).expect(path);
        assert_eq!(
            status,
            200,
            "{path}: {}",
            String::from_utf8_lossy(&response)
        );
        serde_json::from_slice(&response).unwrap_or_default()
    }

    /// Waits until the JSON at `path` satisfies `condition`, and returns it.
    #[track_caller]
    pub(super) fn wait(&self, path: &str, condition: impl Fn(&Value) -> bool) -> Value {
        let mut last = LastSeen(Value::Null);
        wait_until(&format!("the expected response to {path}"), || {
            last.0 = self.get(path);
            !last.0.is_null() && condition(&last.0)
        });
        last.0.take()
    }

    /// Waits until the node lists the speaker that runs on its own computer, and returns that speaker.
    #[track_caller]
    pub(super) fn own_speaker(&self) -> Value {
        let address = self.host.ip.to_string();
        let find = |site: &Value| {
            let mut speakers = items(&site["rooms"])
                .iter()
                .flat_map(|room| items(&room["speakers"]));
            speakers
                .find(|speaker| speaker["address"] == address && speaker["online"] == true)
                .cloned()
        };
        find(&self.wait("site", |site| {
            site["id"].is_string() && find(site).is_some()
        }))
        .unwrap()
    }
}

/// A value that is printed if the test fails while it exists.
pub(super) struct LastSeen(pub(super) Value);

impl Drop for LastSeen {
    fn drop(&mut self) {
        if std::thread::panicking() {
            println!("last seen: {:#}", self.0);
        }
    }
}

/// The items of a JSON array. Any other value has none.
pub(super) fn items(array: &Value) -> &[Value] {
    array.as_array().map_or(&[], Vec::as_slice)
}

/// One field of each object in a JSON array.
pub(super) fn column(array: &Value, field: &str) -> Vec<Value> {
    items(array)
        .iter()
        .map(|item| item[field].clone())
        .collect()
}
