//! Workbooks for tests, built from a short notation.

use std::collections::BTreeMap;
use std::io::{Cursor, Write};

use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use crate::spreadsheet::grid::column_letters;

pub(super) const SHEET: &str = "xl/worksheets/sheet1.xml";
pub(super) const STRINGS: &str = "xl/sharedStrings.xml";
pub(super) const STYLES: &str = "xl/styles.xml";
pub(super) const WORKBOOK: &str = "xl/workbook.xml";
const RELATIONSHIPS: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";

/// The parts of a workbook, by their names.
#[derive(Clone, Debug)]
pub(super) struct Xlsx(pub(super) BTreeMap<String, String>);

/// The texts and number formats that the sheets share.
#[derive(Default)]
struct Shared {
    texts: Vec<String>,
    formats: Vec<String>,
}

impl Xlsx {
    /// A workbook with the one sheet "Bells".
    pub(super) fn new(cells: &str) -> Xlsx {
        Xlsx::of(&[("Bells", "visible", cells)])
    }

    /// Each sheet has a name, a state, and rows of cells with commas between them. A cell is a text, a number, or a number with a format, as
    /// in `0.5@h:mm`. There, `12:00` stands for 0.5 too, and a format that is a number from 14 on is built in.
    pub(super) fn of(sheets: &[(&str, &str, &str)]) -> Xlsx {
        let link = |id: usize, kind: &str, target: &str| {
            format!(r#"<Relationship Id="r{id}" Type="{RELATIONSHIPS}/{kind}" Target="{target}"/>"#)
        };
        let mut shared = Shared::default();
        let mut parts = BTreeMap::new();
        let mut list = String::new();
        let mut links = String::new();
        for (id, (name, state, cells)) in (1..).zip(sheets) {
            let path = format!("worksheets/sheet{id}.xml");
            list += &format!(r#"<sheet name="{name}" state="{state}" r:id="r{id}"/>"#);
            links += &link(id, "worksheet", &path);
            parts.insert(format!("xl/{path}"), shared.sheet(cells));
        }
        let root = link(1, "officeDocument", WORKBOOK);
        let others = [
            (
                "_rels/.rels",
                format!("<Relationships>{root}</Relationships>"),
            ),
            (
                "xl/_rels/workbook.xml.rels",
                format!("<Relationships>{links}</Relationships>"),
            ),
            (
                WORKBOOK,
                format!(
                    r#"<workbook xmlns:r="{RELATIONSHIPS}"><workbookPr/><sheets>{list}</sheets></workbook>"#
                ),
            ),
            (STRINGS, format!("<sst>{}</sst>", shared.texts.concat())),
            (STYLES, shared.styles()),
        ];
        parts.extend(others.map(|(name, text)| (name.to_owned(), text)));
        Xlsx(parts)
    }

    /// Replaces the first `old` in a part.
    pub(super) fn edit(mut self, part: &str, old: &str, new: &str) -> Xlsx {
        let text = self.0.get_mut(part).unwrap();
        assert!(text.contains(old), "{text}");
        *text = text.replacen(old, new, 1);
        self
    }

    /// Adds to the rows of the first sheet.
    pub(super) fn with_rows(self, xml: &str) -> Xlsx {
        self.edit(SHEET, "</sheetData>", &format!("{xml}</sheetData>"))
    }

    pub(super) fn merged(self, ranges: &[&str]) -> Xlsx {
        let list = ranges
            .iter()
            .map(|range| format!(r#"<mergeCell ref="{range}"/>"#));
        let list = String::from_iter(list);
        self.edit(
            SHEET,
            "</worksheet>",
            &format!("<mergeCells>{list}</mergeCells></worksheet>"),
        )
    }

    pub(super) fn with_part(mut self, name: &str, text: &str) -> Xlsx {
        self.0.insert(name.into(), text.into());
        self
    }

    pub(super) fn file(&self) -> Vec<u8> {
        let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
        for (name, text) in &self.0 {
            zip.start_file(name, SimpleFileOptions::default()).unwrap();
            zip.write_all(text.as_bytes()).unwrap();
        }
        zip.finish().unwrap().into_inner()
    }
}

impl Shared {
    fn sheet(&mut self, cells: &str) -> String {
        let mut rows = String::new();
        for (line, row) in (1..).zip(cells.lines()) {
            rows += &format!(r#"<row r="{line}">"#);
            for (column, cell) in row
                .split(',')
                .enumerate()
                .filter(|(_, cell)| !cell.is_empty())
            {
                let (attribute, value) = self.cell(cell);
                rows += &format!(
                    r#"<c r="{}{line}"{attribute}><v>{value}</v></c>"#,
                    column_letters(column)
                );
            }
            rows += "</row>";
        }
        format!("<worksheet><sheetData>{rows}</sheetData></worksheet>")
    }

    /// The attribute and the value of a cell.
    fn cell(&mut self, cell: &str) -> (String, String) {
        if let Some((value, format)) = cell.split_once('@') {
            self.formats.push(format.replace('"', "&quot;"));
            let days = value.split_once(':').map(|(hours, minutes)| {
                (hours.parse::<f64>().unwrap() + minutes.parse::<f64>().unwrap() / 60.0) / 24.0
            });
            let value = days.map_or(value.into(), |days| days.to_string());
            (format!(r#" s="{}""#, self.formats.len()), value)
        } else if cell.parse::<f64>().is_ok() {
            (String::new(), cell.into())
        } else {
            self.texts.push(format!("<si><t>{cell}</t></si>"));
            (r#" t="s""#.into(), (self.texts.len() - 1).to_string())
        }
    }

    fn styles(&self) -> String {
        let mut formats = String::new();
        let mut styles = String::from(r#"<xf numFmtId="0"/>"#);
        for (own_id, code) in (164..).zip(&self.formats) {
            let built_in = code.parse().ok().filter(|id| *id >= 14);
            if built_in.is_none() {
                formats += &format!(r#"<numFmt numFmtId="{own_id}" formatCode="{code}"/>"#);
            }
            styles += &format!(r#"<xf numFmtId="{}"/>"#, built_in.unwrap_or(own_id));
        }
        format!(
            "<styleSheet><numFmts>{formats}</numFmts><fonts></fonts><cellXfs>{styles}</cellXfs></styleSheet>"
        )
    }
}
