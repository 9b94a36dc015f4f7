//! Workbooks for the `timetable` fuzz target.
//!
//! A ZIP archive has checksums, so almost no mutation of a whole workbook reaches its XML. This packs mutated parts into a valid archive.

const RELATIONSHIPS: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
/// The parts that the input supplies, in its order.
const PARTS: [&str; 4] = [
    "xl/workbook.xml",
    "xl/styles.xml",
    "xl/sharedStrings.xml",
    "xl/worksheets/sheet1.xml",
];

/// The workbook whose parts are in `input`, with zero bytes between them.
pub(crate) fn pack(input: &[u8]) -> Vec<u8> {
    let link = |kind: &str, target: &str| {
        format!(
            r#"<Relationships><Relationship Id="r1" Type="{RELATIONSHIPS}/{kind}" Target="{target}"/></Relationships>"#
        )
    };
    let root = link("officeDocument", PARTS[0]);
    let sheet = link("worksheet", "worksheets/sheet1.xml");
    let links = [
        ("_rels/.rels", root.as_bytes()),
        ("xl/_rels/workbook.xml.rels", sheet.as_bytes()),
    ];
    let parts = PARTS.into_iter().zip(input.split(|byte| *byte == 0));
    zip(links.into_iter().chain(parts))
}

/// An input for [`pack`], with a heading and then `rows`. Style 1 is a time, and style 2 a date.
pub(crate) fn seed(rows: &str) -> String {
    let sheets = r#"<sheets><sheet name="Bells" sheetId="1" r:id="r1"/></sheets>"#;
    let formats = r#"<numFmts><numFmt numFmtId="164" formatCode="yyyy-mm-dd"/></numFmts>"#;
    let styles = r#"<cellXfs><xf numFmtId="0"/><xf numFmtId="20"/><xf numFmtId="164"/></cellXfs>"#;
    let heading = r#"<row r="1"><c r="A1" t="s"><v>0</v></c><c r="B1" t="inlineStr"><is><t>Days</t></is></c></row>"#;
    [
        format!(
            r#"<workbook xmlns:r="{RELATIONSHIPS}"><workbookPr date1904="0"/>{sheets}</workbook>"#
        ),
        format!("<styleSheet>{formats}{styles}</styleSheet>"),
        r#"<sst uniqueCount="1"><si><t>Start</t></si></sst>"#.into(),
        format!("<worksheet><sheetData>{heading}{rows}</sheetData></worksheet>"),
    ]
    .join("\0")
}

/// An archive without compression (PKWARE's APPNOTE, section 4.3).
fn zip<'a>(files: impl Iterator<Item = (&'a str, &'a [u8])>) -> Vec<u8> {
    let long = |number: usize| (number as u32).to_le_bytes();
    let mut archive = Vec::new();
    let mut directory = Vec::new();
    let mut count: u16 = 0;
    for (name, bytes) in files {
        // The version, no flags, no compression, and 1980-01-01.
        let mut header = vec![10, 0, 0, 0, 0, 0, 0, 0, 0x21, 0];
        header.extend(crc_32(bytes).to_le_bytes());
        header.extend([long(bytes.len()); 2].concat());
        // The lengths of the name and of the extra fields have two bytes each.
        header.extend(long(name.len()));
        let offset = long(archive.len());
        let name = name.as_bytes();
        directory.extend([b"PK\x01\x02\x0a\0", &header[..], &[0; 10], &offset, name].concat());
        archive.extend([b"PK\x03\x04", &header[..], name, bytes].concat());
        count += 1;
    }
    let counts = [count.to_le_bytes(); 2].concat();
    let place = [long(directory.len()), long(archive.len())].concat();
    [
        &archive[..],
        &directory,
        b"PK\x05\x06\0\0\0\0",
        &counts,
        &place,
        &[0; 2],
    ]
    .concat()
}

fn crc_32(bytes: &[u8]) -> u32 {
    let step = |crc: u32, _| (crc >> 1) ^ (0xedb8_8320 * (crc & 1));
    let add = |crc: u32, byte: &u8| (0..8).fold(crc ^ u32::from(*byte), step);
    !bytes.iter().fold(!0, add)
}
