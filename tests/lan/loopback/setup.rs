//! `sudo lanradio setup` with real users, files and services, on the mock computer of `setup.sh`.

use testkit::{Studio, binary, run};

/// Runs `script` on a new mock computer. Each of its commands must succeed.
#[track_caller]
fn on_mock_computer(script: &str) {
    let studio = Studio::new();
    let script = [include_str!("setup.sh"), script].concat();
    run(studio
        .program("unshare")
        .args(["--net", "--pid", "--mount-proc", "--kill-child"])
        .args(["bash", "-c", &script, "bash", binary()]));
}

#[test]
fn user_gets_a_private_copy_of_the_passphrase_that_follows_a_change() {
    on_mock_computer(
        r#"
        sudo lanradio setup --first-box yes --name Kitchen
        [ "$(stat -c '%U %a' .config/lanradio.key)" = 'pi 600' ]
        says Kitchen pi lanradio rooms
        for step in next switch retire; do
            sudo lanradio key $step
            cmp /etc/lanradio.key .config/lanradio.key
        done
        says 'with sudo' pi lanradio key next
        "#,
    );
}

#[test]
fn copy_replaces_no_other_passphrase_and_follows_no_link_as_root() {
    on_mock_computer(
        r#"
        mkdir -m 775 /srv/system
        pi ln -s /srv/system .config
        says 'Permission denied' sudo lanradio setup --first-box yes
        rmdir /srv/system
        rm .config
        pi lanradio key enter --force <<<'my own words'
        says 'a different passphrase' sudo lanradio setup
        says 'is unchanged' sudo lanradio key next
        [ "$(cat .config/lanradio.key)" = 'my own words' ]
        "#,
    );
}

#[test]
fn user_service_replaces_the_system_service_and_continues_its_site() {
    on_mock_computer(
        r#"
        pi touch /run/user/4321/pipewire-0
        sudo lanradio setup --first-box yes --name Kitchen
        pi lanradio schedule add 'mon-fri 08:00' --announce bell
        touch /run/user/4321/broken
        says 'has failed' answering y
        [ -e /run/service.pid ]
        rm /run/user/4321/broken
        says 'name [Kitchen]' answering y
        sudo lanradio setup --name Terrace
        [ ! -e /run/service.pid ]
        [ -z "$(find . ! -user pi)" ]
        [ "$(pi lanradio rooms | grep -cE 'online|offline')" = 1 ]
        says 08:00 pi lanradio schedule
        rm /etc/lanradio.key
        sudo lanradio setup --first-box yes --name Bar
        says Bar pi lanradio rooms
        "#,
    );
}

#[test]
fn skipped_device_is_shown_with_its_own_error() {
    on_mock_computer(
        r#"
        echo 'pcm.dac { type hw card 31 hint { show on description "Acme" } }' >>/etc/asound.conf
        says 'Skipping Acme: the sound device dac' answering y n ''
        "#,
    );
}
