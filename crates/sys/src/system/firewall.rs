//! Advice on opening the firewall. Nothing here reads or changes a rule.
//!
//! The firewalls of Linux admit ports, whereas those of Windows and macOS admit programs. The wording of all three is compiled on every
//! system, so that it can be tested anywhere.

use crate::sockets::ports;
use lanradio_wire::mdns::PORT as MDNS;

/// How to open this computer's firewall for the stations whose media port is `media`, as a clause.
pub fn advice(media: u16) -> String {
    let program = std::env::current_exe().unwrap_or_else(|_| "lanradio".into());
    let program = program.to_string_lossy();
    let commands = if cfg!(windows) {
        on_windows(&program)
    } else if cfg!(target_os = "macos") {
        on_macos(&program)
    } else {
        on_linux(media)
    };
    format!("open this computer's firewall: {commands}")
}

/// The same for another computer. Its program's path is unknown, so only Linux has a command to pass on.
pub fn advice_for_another(media: u16) -> String {
    let last = ports::last(media);
    let advice = format!("allow UDP and TCP ports {media} to {last} in that computer's firewall");
    if cfg!(target_os = "linux") {
        format!("{advice}; on Linux, {}", on_linux(media))
    } else {
        advice
    }
}

fn on_linux(media: u16) -> String {
    let last = ports::last(media);
    let page = ports::OF_PEOPLE.start();
    format!(
        "run `sudo ufw allow {media}:{last},{MDNS}/udp && sudo ufw allow {media}:{last},{page}/tcp`, or with firewalld `sudo firewall-cmd \
         --permanent --add-port={media}-{last}/udp --add-port={media}-{last}/tcp --add-port={page}/tcp --add-port={MDNS}/udp && sudo \
         firewall-cmd --reload`"
    )
}

/// How to let `program` through the firewall of Windows, as a clause.
pub fn on_windows(program: &str) -> String {
    let [delete, add] = netsh_commands(program);
    format!("in a Command Prompt as administrator, run `{delete}`, and then `{add}`")
}

/// The commands that let `program` through the firewall of Windows. The first fails if the program has no rules yet.
///
/// Windows adds rules that block the program if its user is no administrator. They beat any rule that allows it, so they must go first.
pub fn netsh_commands(program: &str) -> [String; 2] {
    [
        "delete rule name=all dir=in",
        "add rule name=lanradio dir=in action=allow",
    ]
    .map(|change| format!("netsh advfirewall firewall {change} program=\"{program}\""))
}

fn on_macos(program: &str) -> String {
    let tool = "sudo /usr/libexec/ApplicationFirewall/socketfilterfw";
    let program = program.replace('\'', r"'\''");
    format!("run `{tool} --add '{program}'`, and then `{tool} --unblockapp '{program}'`")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn linux_opens_the_ports_of_the_station_and_the_web_page() {
        let advice = on_linux(6_000);
        assert!(advice.contains("ufw allow 6000:6031,7777/tcp`"), "{advice}");
        assert!(advice.contains(" --add-port=6000-6031/udp "), "{advice}");
    }

    #[test]
    fn manual_opens_the_same_ports_on_linux() {
        let manual = include_str!("../../../../docs/operate/networks.md");
        let advice = on_linux(5_004);
        let commands = Vec::from_iter(advice.split('`').skip(1).step_by(2));
        for command in commands[0].split(" && ") {
            let rule = command.strip_prefix("sudo ufw allow ").unwrap();
            let rule = format!("port {}\n", rule.replace('/', " proto "));
            assert!(manual.contains(&rule), "{rule}");
        }
        let firewalld = commands[1].replace(" && ", "\n    ");
        assert!(manual.contains(&firewalld), "{firewalld}");
    }

    #[test]
    fn manual_has_the_commands_for_windows() {
        let manual = include_str!("../../../../docs/start/windows.md");
        let advice = on_windows(r"C:\lanradio\lanradio.exe");
        let commands = Vec::from_iter(advice.split('`').skip(1).step_by(2));
        assert_eq!(commands.len(), 2);
        assert!(manual.contains(&commands.join("\n    ")), "{commands:#?}");
    }

    #[test]
    fn path_on_macos_is_one_word_for_the_shell() {
        let advice = on_macos("/Users/Ann's Mac/lanradio");
        assert!(advice.contains(r"--add '/Users/Ann'\''s Mac/lanradio'`"));
    }
}
