//! The documents that people mistake for a spreadsheet that can be imported, each with its remedy.
//!
//! calamine could read xls and ods too, but it lays out their sheets as full rectangles, so that a small file can take any amount of memory.

use super::grid;
use crate::refusal::Refusal;
use lanradio_core::wording::Wording;

const SAVE_AS: &str = "in your spreadsheet program, choose Save As and then .xlsx or CSV";
const COPY: &str = "copy its table into a spreadsheet, and save that as .xlsx or CSV";
/// The start of Microsoft's compound files: xls, doc, and any workbook with a password.
const COMPOUND_FILE: &[u8] = b"\xd0\xcf\x11\xe0";
const PICTURES: [&[u8]; 2] = [b"\x89PNG", b"\xff\xd8\xff"];
/// The starts of web pages and of XML, which some programs export under the name of a workbook.
const MARKUP: [&str; 4] = ["<?xml", "<!doctype", "<html", "<table"];

/// Refuses a file that is not a text.
pub(super) fn check_bytes(file: &[u8]) -> Result<(), Refusal> {
    if file.starts_with(COMPOUND_FILE) {
        refuse(
            "an old Office file (.xls), or has a password",
            &format!("{SAVE_AS}, without a password"),
        )
    } else if file.starts_with(b"%PDF-") {
        refuse("a PDF file", COPY)
    } else if PICTURES.iter().any(|start| file.starts_with(start)) {
        refuse(
            "a picture",
            "type its times into a spreadsheet, and save that as .xlsx or CSV",
        )
    } else {
        check_zeros(file)
    }
}

/// Refuses a zero byte, unless a byte order mark announces UTF-16.
fn check_zeros(file: &[u8]) -> Result<(), Refusal> {
    let has_mark = matches!(file, [0xFF, 0xFE, ..] | [0xFE, 0xFF, ..]);
    match file.iter().position(|byte| *byte == 0) {
        Some(at) if !has_mark => Err(grid::refuse(
            file[..at].split(|byte| *byte == b'\n').count(),
            format_args!(
                "there is a zero byte, so the file is damaged, is not a text, or is UTF-16 without a byte order mark; {SAVE_AS}"
            ),
        )),
        _ => Ok(()),
    }
}

/// Refuses a ZIP archive by the name of a file in it.
pub(super) fn check_part(name: &str) -> Result<(), Refusal> {
    match name {
        "content.xml" => refuse("an OpenDocument file (.ods)", SAVE_AS),
        "xl/workbook.bin" => refuse("a binary workbook (.xlsb)", SAVE_AS),
        "Index/Document.iwa" => refuse(
            "a Numbers file",
            "in Numbers, choose File, Export To, and then Excel or CSV",
        ),
        "word/document.xml" => refuse("a Word document", COPY),
        _ => Ok(()),
    }
}

/// Refuses a text by its first characters.
pub(super) fn check_text(text: &str) -> Result<(), Refusal> {
    let starts_with = |start: &str| {
        let first = text.trim_start().get(..start.len());
        first.is_some_and(|first| first.eq_ignore_ascii_case(start))
    };
    if starts_with("BEGIN:VCALENDAR") {
        Err(Refusal::invalid(Wording::with_command(
            "this is a calendar, not a spreadsheet; import it as holidays",
            ", with lanradio schedule holidays FILE",
        )))
    } else if MARKUP.into_iter().any(starts_with) {
        refuse("a web page or an XML file", SAVE_AS)
    } else if starts_with("{\\rtf") {
        refuse("a text document (.rtf)", COPY)
    } else {
        Ok(())
    }
}

/// The refusal of an archive that cannot be read as a workbook.
pub(super) fn damaged() -> Refusal {
    Refusal::invalid(format!(
        "this file is damaged, or is not an Excel workbook; {SAVE_AS}"
    ))
}

fn refuse(what: &str, remedy: &str) -> Result<(), Refusal> {
    Err(Refusal::invalid(format!("this is {what}; {remedy}")))
}
