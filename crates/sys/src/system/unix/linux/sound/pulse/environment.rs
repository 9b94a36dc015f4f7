//! What PulseAudio's clients take from the environment: the server's socket, the cookie, and the sink and properties of a stream.

use std::env;
use std::ffi::{CStr, CString};
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use pulseaudio::protocol::{Prop, Props};

use crate::host;
use crate::system::files::settings_folders;

/// The socket of a server that runs for all users.
const SYSTEM_SOCKET: &str = "/var/run/pulse/native";
const COOKIE_BYTES: usize = 256;

/// The socket of `server`, or of the default server.
///
/// `pulseaudio::socket_path_from_env` would choose the local server although `PULSE_SERVER` names another computer.
pub(super) fn socket_path(server: Option<&CStr>) -> io::Result<PathBuf> {
    let server = server.map(|server| server.to_string_lossy().into_owned());
    if let Some(list) = server.or_else(|| variable("PULSE_SERVER")) {
        let address = list.split_whitespace().find_map(for_this_computer);
        let address = address.unwrap_or_default();
        let path = Path::new(address.strip_prefix("unix:").unwrap_or(address));
        return (path.is_absolute().then(|| path.into()))
            .ok_or_else(|| io::Error::other("the server is not a Unix socket"));
    }
    let folder = variable("PULSE_RUNTIME_PATH")
        .map(PathBuf::from)
        .or_else(|| variable("XDG_RUNTIME_DIR").map(|folder| Path::new(&folder).join("pulse")));
    let own = folder.map(|folder| folder.join("native"));
    Ok(own
        .filter(|socket| socket.exists())
        .unwrap_or_else(|| SYSTEM_SOCKET.into()))
}

/// The address in an entry of a list of servers. `None` if it begins with another computer's id or name in braces.
fn for_this_computer(entry: &str) -> Option<&str> {
    let Some((computer, address)) = entry
        .strip_prefix('{')
        .and_then(|rest| rest.split_once('}'))
    else {
        return Some(entry);
    };
    let own_id = fs::read_to_string("/etc/machine-id").unwrap_or_default();
    (computer == own_id.trim() || computer.to_lowercase() == host::full_name()).then_some(address)
}

/// The sink that replaces the server's default.
pub(super) fn sink() -> Option<CString> {
    CString::new(variable("PULSE_SINK")?).ok()
}

fn variable(name: &str) -> Option<String> {
    env::var(name).ok().filter(|value| !value.is_empty())
}

/// The user's cookie. `pulseaudio::cookie_path_from_env` alone would ignore `XDG_CONFIG_HOME`, and find nothing without a home folder.
pub(super) fn cookie() -> Vec<u8> {
    let [_, settings] = settings_folders();
    first_cookie([
        variable("PULSE_COOKIE").map(PathBuf::from),
        settings.map(|folder| folder.join("pulse/cookie")),
        pulseaudio::cookie_path_from_env(),
    ])
}

/// The cookie in the first file that exists. Without one it is all zeros, because the server insists on the length even if it needs none.
fn first_cookie(paths: [Option<PathBuf>; 3]) -> Vec<u8> {
    let mut cookie = vec![0; COOKIE_BYTES];
    if let Some(path) = paths.into_iter().flatten().find(|path| path.exists()) {
        // If the server needs the cookie, it refuses the connection.
        let _ = File::open(path).and_then(|mut file| file.read_exact(&mut cookie));
    }
    cookie
}

/// The properties of the client and its stream.
pub(super) fn properties() -> io::Result<Props> {
    let mut properties = Props::new();
    properties.set(Prop::ApplicationName, c"lanradio");
    properties.set(Prop::MediaName, c"lanradio");
    // A muted stream is found by this.
    let id = CString::new(std::process::id().to_string())?;
    properties.set(Prop::ApplicationProcessId, id);
    for list in ["PULSE_PROP", "PULSE_PROP_OVERRIDE"]
        .iter()
        .flat_map(env::var)
    {
        set_properties(&mut properties, &list)
            .ok_or_else(|| io::Error::other(format!("cannot read the properties {list:?}")))?;
    }
    Ok(properties)
}

/// Sets the properties in a `list` such as `media.role=music media.name='Back room'`.
fn set_properties(properties: &mut Props, list: &str) -> Option<()> {
    for word in shlex::split(list)? {
        let (key, value) = word.split_once('=')?;
        let value = CString::new(value).ok()?;
        properties.set_bytes(CString::new(key).ok()?, value.as_bytes_with_nul());
    }
    Some(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn server_on_another_computer_is_not_replaced_by_the_local_one() {
        let list = format!("{{{}}}unix:/tmp/sound tcp:attic:4713", host::full_name());
        let list = CString::new(list).unwrap();
        for server in [c"unix:/tmp/sound", c"/tmp/sound", &list] {
            assert_eq!(socket_path(Some(server)).unwrap(), Path::new("/tmp/sound"));
        }
        for server in [
            c"attic",
            c"tcp:attic:4713",
            c"{0f3a}unix:/tmp/sound tcp:attic:4713",
        ] {
            assert!(socket_path(Some(server)).is_err(), "{server:?}");
        }
    }

    #[test]
    fn cookie_comes_from_the_first_file_that_exists() {
        let path = env::temp_dir().join(format!("lanradio-{}.cookie", std::process::id()));
        let paths = [Some(path.with_extension("gone")), Some(path.clone()), None];
        assert_eq!(first_cookie(paths.clone()), [0; COOKIE_BYTES]);
        fs::write(&path, [7; COOKIE_BYTES]).unwrap();
        assert_eq!(first_cookie(paths), [7; COOKIE_BYTES]);
        fs::remove_file(path).unwrap();
    }

    #[test]
    fn properties_may_be_quoted() {
        let mut properties = Props::new();
        let list = r#"media.role=music media.name='Back room' application.name="Tom's = bar""#;
        set_properties(&mut properties, list).unwrap();
        for (property, value) in [
            (Prop::MediaRole, c"music"),
            (Prop::MediaName, c"Back room"),
            (Prop::ApplicationName, c"Tom's = bar"),
        ] {
            assert_eq!(properties.get(property), Some(value.to_bytes_with_nul()));
        }
        assert_eq!(set_properties(&mut properties, "media.name='open"), None);
    }
}
