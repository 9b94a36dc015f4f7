//! A virtual machine under QEMU's software emulation, without a network device.
//!
//! Its clock advances by a nanosecond for each instruction, and skips idle time. It is therefore as fast as a small board, however slow or
//! busy the host is. Its disk is mapped into memory, because that clock would run on during a wait for the host.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use testkit::sound::{raw_samples, wav};
use testkit::{Studio, require, require_root, run};

use super::recording::{Recording, test_signal};

const ROOT: &str = env!("CARGO_MANIFEST_DIR");

/// The hardware and the system of a box.
#[derive(Clone, Copy)]
pub(super) struct Machine {
    pub(super) debian: u32,
    /// The ids of its cards in `cards.c`, in the order of their numbers.
    pub(super) cards: &'static [&'static str],
    pub(super) has_screen: bool,
    /// The length of `/srv/song.wav`.
    pub(super) song_s: usize,
}

impl Machine {
    /// Boots, installs the package, and runs `guest/SCRIPT` as root. Returns what each card has played.
    #[track_caller]
    pub(super) fn run(self, script: &str) -> BTreeMap<String, Recording> {
        require_root("a network namespace around QEMU");
        require("qemu-system-x86_64");
        let studio = Studio::new();
        let shared = studio.path("shared");
        run(Command::new("cp")
            .args(["-r", &format!("{ROOT}/tests/lan/boxes/guest")])
            .arg(&shared));
        fs::copy(package(), shared.join("lanradio.deb")).unwrap();
        fs::copy(shared.join(script), shared.join("script.sh")).unwrap();
        let song = wav(48_000, &test_signal(self.song_s), &[]);
        fs::write(shared.join("song.wav"), song).unwrap();

        run(&mut self.qemu(&shared, &studio.path("console")));

        let text = |path: PathBuf| {
            String::from_utf8_lossy(&fs::read(path).unwrap_or_default()).into_owned()
        };
        let results = shared.join("results");
        println!("{}", text(results.join("output")));
        assert!(
            text(results.join("status")).trim() == "0",
            "{script} failed on Debian {}; the console:\n{}",
            self.debian,
            text(studio.path("console"))
        );
        let files = fs::read_dir(results.join("cards")).unwrap();
        files.map(|file| read_card(&file.unwrap().path())).collect()
    }

    fn qemu(self, shared: &Path, console: &Path) -> Command {
        let images = Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name("box");
        let (images, shared) = (images.display(), shared.display());
        let disk = format!("{images}/debian{}.disk", self.debian);
        let disk_bytes = fs::metadata(&disk)
            .expect("the disk of `make test-box`")
            .len();
        let kernel_line = format!(
            "console=ttyS0 quiet panic=-1 mitigations=off tsc=reliable CARDS={} SCREEN={}",
            self.cards.join(","),
            u8::from(self.has_screen)
        );
        // setpriv ends QEMU even if the test is killed.
        let mut qemu = Command::new("setpriv");
        qemu.args([
            "--pdeathsig",
            "KILL",
            "unshare",
            "--net",
            "qemu-system-x86_64",
        ])
        .args([
            "-accel",
            "tcg",
            "-icount",
            "shift=0,sleep=off",
            "-rtc",
            "clock=vm",
        ])
        // Without the hypervisor flag, lanradio takes the guest for real hardware.
        .args(["-cpu", "Nehalem,-hypervisor", "-machine", "pc,nvdimm=on"])
        .args([
            "-m",
            "512M,slots=1,maxmem=4G",
            "-nodefaults",
            "-nic",
            "none",
        ])
        .args(["-display", "none", "-no-reboot"])
        .args(["-serial", &format!("file:{}", console.display())])
        .args(["-kernel", &format!("{images}/vmlinuz")])
        .args([
            "-initrd",
            &format!("{images}/initrd"),
            "-append",
            &kernel_line,
        ])
        // A private mapping leaves the image unchanged.
        .arg("-object")
        .arg(format!(
            "memory-backend-file,id=disk,mem-path={disk},size={disk_bytes},share=off"
        ))
        .args(["-device", "nvdimm,memdev=disk", "-virtfs"])
        .arg(format!(
            "local,path={shared},mount_tag=host,security_model=none"
        ))
        .stdin(Stdio::null());
        qemu
    }
}

/// The package for amd64 in `dist/`.
fn package() -> PathBuf {
    let version = env!("CARGO_PKG_VERSION");
    let path = PathBuf::from(format!("{ROOT}/dist/lanradio_{version}_amd64.deb"));
    assert!(path.exists(), "{path:?} is missing: run `make test-box`");
    path
}

/// Reads a file of the driver, whose name is `CARD.RATE`.
fn read_card(path: &Path) -> (String, Recording) {
    let name = path.file_name().unwrap().to_str().unwrap();
    let (card, rate) = name.split_once('.').unwrap();
    let recording = Recording {
        rate_hz: rate.parse().unwrap(),
        samples: raw_samples(&fs::read(path).unwrap()),
    };
    (card.into(), recording)
}
