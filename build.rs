//! Links the optimised program on Linux so that the functions in `packaging/function-order.txt` lie side by side.
//!
//! The order only saves memory (`docs/performance.md`), so it is left out unless lld is available and the user has no flags for the
//! linker. lld matches the patterns in seconds, while GNU ld 2.40 takes many minutes.

use std::env::var;
use std::process::Command;
use std::{fs, io};

const ORDER: &str = "packaging/function-order.txt";

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    let is_linux_release =
        variable("CARGO_CFG_TARGET_OS") == "linux" && variable("PROFILE") == "release";
    if !is_linux_release || !flags_allow_ordering() {
        return Ok(());
    }
    println!("cargo::rerun-if-changed={ORDER}");
    let path = format!("{}/order.ld", variable("OUT_DIR"));
    fs::write(&path, linker_script(&fs::read_to_string(ORDER)?))?;
    let arguments = [
        format!("-B{}", bundled_lld_folder()?),
        "-fuse-ld=lld".into(),
        format!("-T{path}"),
    ];
    if linker_accepts(&arguments) {
        for argument in arguments {
            println!("cargo::rustc-link-arg-bins={argument}");
        }
    }
    Ok(())
}

/// Each paragraph of `order` becomes one group of sections. The compiler gives every function a section that is named after it.
fn linker_script(order: &str) -> String {
    let mut groups = String::new();
    for paragraph in order.split("\n\n") {
        let names = paragraph.lines().filter(|line| !line.starts_with('#'));
        let sections =
            Vec::from_iter(names.map(|name| format!(".text.{name} .text.unlikely.{name}")));
        if !sections.is_empty() {
            groups += &format!("*({})\n", sections.join("\n"));
        }
    }
    format!("SECTIONS {{ .text.nodes : {{\n{groups}}} }} INSERT BEFORE .text;\n")
}

/// Whether the names are mangled as in the list, and no flags call for another linker. lld cannot read GCC's LTO objects.
fn flags_allow_ordering() -> bool {
    println!("cargo::rerun-if-env-changed=CFLAGS");
    let flags = variable("CARGO_ENCODED_RUSTFLAGS");
    flags.contains("symbol-mangling-version=v0")
        && !flags.contains("link")
        && !variable("CFLAGS").contains("-flto")
}

fn variable(name: &str) -> String {
    var(name).unwrap_or_default()
}

/// Where rustup's toolchains have lld. The C compiler looks for the system's if this folder is missing.
fn bundled_lld_folder() -> io::Result<String> {
    let output = Command::new(variable("RUSTC"))
        .arg("--print=sysroot")
        .output()?;
    let sysroot = String::from_utf8_lossy(&output.stdout);
    Ok(format!(
        "{}/lib/rustlib/{}/bin/gcc-ld",
        sysroot.trim_end(),
        variable("HOST")
    ))
}

/// Whether an empty library links with these arguments.
fn linker_accepts(arguments: &[String]) -> bool {
    Command::new(var("RUSTC_LINKER").unwrap_or_else(|_| "cc".into()))
        .args(arguments)
        .args(["-shared", "-nostdlib", "-xc", "/dev/null", "-o"])
        .arg(format!("{}/probe.so", variable("OUT_DIR")))
        .output()
        .is_ok_and(|output| output.status.success())
}
