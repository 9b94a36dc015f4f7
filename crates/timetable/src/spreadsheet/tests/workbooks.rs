//! Tests of Excel workbooks.

use proptest::prelude::*;

use super::xlsx::{SHEET, STRINGS, STYLES, WORKBOOK, Xlsx};
use super::{sheet, utf_8, whens};
use crate::refusal::Refusal;
use crate::rule::Action;
use crate::spreadsheet::{Defaults, Sheet, read};

const BELLS: &str = "Period,Start,End\n1,8:30@20,9:15@20";

fn import(workbook: &Xlsx) -> Result<Sheet, Refusal> {
    read(&workbook.file(), utf_8, &Defaults::default())
}

#[track_caller]
fn assert_read(workbook: &Xlsx, expected: &str) {
    let found = import(workbook).map(|sheet| whens(&sheet));
    assert_eq!(found.as_deref(), Ok(expected), "{workbook:?}");
}

#[track_caller]
fn assert_refused(workbook: &Xlsx, part: &str) {
    let found = import(workbook).map_or_else(|refusal| refusal.to_string(), |sheet| whens(&sheet));
    assert!(found.contains(part), "{found}");
}

#[test]
fn workbook_gives_the_rules_lines_and_warnings_of_its_csv() {
    let workbook = Xlsx::new(
        "Hill School\n\n,Period,Start,End\n,1,8:00@20,8:50@20\n\n,Lunch,12:25@20,1:15@20\nAsk the office",
    );
    let csv = sheet(
        "Hill School\n\n,Period,Start,End\n,1,8:00,8:50\n\n,Lunch,12:25,1:15\nAsk the office",
    )
    .unwrap();
    assert_eq!(
        whens(&csv),
        "mon-fri 08:00|mon-fri 08:50|mon-fri 12:25|mon-fri 13:15"
    );
    assert_eq!(import(&workbook), Ok(csv));
}

#[test]
fn times_are_read_as_their_formats_show_them() {
    for (cell, expected) in [
        ("8:05@20", "08:05"),
        ("13:15@18", "13:15"),
        ("1:15@18", "01:15"),
        ("0:00@19", "00:00"),
        ("8:05.5@21", "08:05:30"),
        ("8:05@32", "08:05"),
        ("8:05@46", "08:05"),
        ("0.33680555@hh:mm", "08:05"),
        ("0.374999999@h:mm", "09:00"),
        (r"13:15@[$-F400]h:mm:ss\ AM/PM", "13:15"),
        (r#"46447.5@[Red]hh:mm "daily";@"#, "12:00"),
        ("24:00@[h]:mm", "00:00"),
        ("25:15@h:mm", "01:15"),
        ("12:00@22", "12:00"),
        ("8.3@0.00", "08:30"),
        ("8.05", "08:05"),
        (r"805@0\:00", "08:05"),
        (r#"1315@00":"00"#, "13:15"),
        ("8:05 AM", "08:05"),
    ] {
        assert_read(
            &Xlsx::new(&format!("time\n{cell}")),
            &format!("mon-fri {expected}"),
        );
    }
    assert_read(
        &Xlsx::new("22:00@hh:mm\n2:00@hh:mm"),
        "mon-fri 22:00|mon-fri 02:00",
    );
}

#[test]
fn numbers_that_are_no_times_are_refused_with_sheet_and_line() {
    for cell in [
        "0.354", "8.5", "8.3@20", "830@20", "-0.5@20", "1e300@20", "NaN@20",
    ] {
        assert_refused(
            &Xlsx::new(&format!("time\n{cell}")),
            "sheet \"Bells\", line 2: the number",
        );
    }
}

#[test]
fn dates_are_read_in_any_format_and_either_epoch() {
    for (cells, expected) in [
        ("date,time\n46419@14,8:00@20", "2027-02-01 08:00"),
        ("date,time\n46419.7@dd/mm/yy,8:00@20", "2027-02-01 08:00"),
        ("date,time\n46419@22,8:00@20", "2027-02-01 08:00"),
        ("date,time\n46419@31,8:00@20", "2027-02-01 08:00"),
        ("day,time\n46419@dddd,8:00@20", "mon 08:00"),
        ("when\n46419.75@22", "2027-02-01 18:00"),
        ("period,46419@14\n1,8:00@20", "2027-02-01 08:00"),
    ] {
        assert_read(&Xlsx::new(cells), expected);
    }
    let mac = Xlsx::new("date,time\n44957@14,8:00@20");
    assert_read(
        &mac.edit(WORKBOOK, "<workbookPr", r#"<workbookPr date1904="1""#),
        "2027-02-01 08:00",
    );
}

#[test]
fn formulas_and_other_kinds_of_cell_give_their_values() {
    let with = |cell: &str| Xlsx::new("time\n8:00@20").with_rows(&format!("<row>{cell}</row>"));
    for cell in [
        r#"<c s="1"><f>A2+TIME(1,0,0)</f><v>0.37499999999999994</v></c>"#,
        r#"<c s="1"><f t="shared" si="4000000000" ref="A3:A9">A2+1/24</f><v>0.375</v></c>"#,
        r#"<c t="str"><f>"9"&amp;":00"</f><v>9:00</v></c><c t="str"><f>""</f><v></v></c>"#,
        r#"<c t="inlineStr"><is><r><t>9:</t></r><r><t>00</t></r></is></c>"#,
        r#"<c t="d" s="1"><v>08:59:59.99999</v></c>"#,
        r#"<c t="d"><v>1899-12-31T09:00:00.000Z</v></c>"#,
    ] {
        assert_read(&with(cell), "mon-fri 08:00|mon-fri 09:00");
    }
    assert_read(
        &with(r#"<c t="d"><v>2027-02-01T09:00:00</v></c>"#),
        "mon-fri 08:00|2027-02-01 09:00",
    );
    assert_refused(
        &with(r#"<c t="e"><f>B9</f><v>#REF!</v></c>"#),
        "line 3: \"#REF!\"",
    );
    assert_refused(
        &with(r#"<c s="1"><f>A2+1/24</f><v/></c>"#),
        "line 3: the formula in column A has no result",
    );

    assert_refused(
        &with(r#"<c s="1"><f>A2+1/24</f><v>0</v></c>"#),
        "has no result",
    );

    let ticks = Xlsx::new("time,mon,tue\n8:00@20,1,0").edit(SHEET, r#"r="B2""#, r#"r="B2" t="b""#);
    assert_read(&ticks, "mon 08:00");
    let volume = import(&Xlsx::new("time,volume\n8:00@20,0.3@0%"));
    for cell in ["30", "30.00", "3.0E+01", "30 %"] {
        assert_eq!(volume, sheet(&format!("time,volume\n8:00,{cell}")));
    }
    assert_eq!(volume.unwrap().rules[0].1.action, Action::Volume(30));
}

#[test]
fn the_visible_sheet_with_times_is_imported_and_the_others_are_named() {
    let workbook = Xlsx::of(&[
        ("Read me", "visible", "Ask the office"),
        ("Last year", "hidden", "time\n7:00@20"),
        ("Macros", "veryHidden", "time\n6:00@20"),
        ("Bells", "visible", "days,time\nmon,8:00@20"),
        ("Sheet3", "visible", ""),
    ]);
    // The limits for cells apply only to the sheet that is imported.
    let sheet = import(&workbook.with_rows(r#"<row r="9"><c r="ZZ9"><v>1</v></c></row>"#)).unwrap();
    assert_eq!(whens(&sheet), "mon 08:00");
    assert_eq!(
        sheet.warnings,
        [
            r#"Only the sheet "Bells" is imported. The others are hidden or have no times: "Read me", "Last year", "Macros"."#
        ]
    );
    assert_refused(&Xlsx::new(""), "no times");
    assert_refused(&Xlsx::of(&[]), "no times");
}

#[test]
fn hidden_rows_count_with_a_warning() {
    let with = |hidden: &str| {
        let row = format!(r#"<row r="2" hidden="{hidden}""#);
        import(&Xlsx::new("days,time\nmon,8:00@20").edit(SHEET, r#"<row r="2""#, &row)).unwrap()
    };
    assert_eq!(whens(&with("1")), "mon 08:00");
    assert!(with("1").warnings[0].contains("hidden rows"));
    assert_eq!(with("false").warnings, [""; 0]);
}

#[test]
fn merged_cells_apply_to_their_rows_and_days() {
    for (cells, ranges, expected) in [
        (
            "Hill School\nday,time\nfri,8:00\n,9:00\n\nsat,10:00",
            &["A1:B1", "A3:A5"][..],
            "fri 08:00|fri 09:00|sat 10:00",
        ),
        (
            "period,mon,tue,wed\n1,8:00,,8:30",
            &["B2:C2"],
            "mon 08:00|tue 08:00|wed 08:30",
        ),
        ("time,mon,tue,wed\n8:00,x", &["B2:C2"], "mon,tue 08:00"),
        (
            "period,start,end\n1,8:00-8:45",
            &["B2:C2"],
            "mon-fri 08:00|mon-fri 08:45",
        ),
        (
            "period,,time\n\n1,,8:00",
            &["A1:B2", "C1:C2", "A3:B4", "C3:C4"],
            "mon-fri 08:00",
        ),
        (
            "day,time\nfri,8:00\n,9:00",
            &["A2:A1048576", "C1:XFD1048576"],
            "fri 08:00|fri 09:00",
        ),
    ] {
        assert_read(&Xlsx::new(cells).merged(ranges), expected);
    }
}

#[test]
fn other_documents_are_named() {
    for (part, remedy) in [
        (
            "content.xml",
            "(.ods); in your spreadsheet program, choose Save As",
        ),
        (
            "xl/workbook.bin",
            "(.xlsb); in your spreadsheet program, choose Save As",
        ),
        ("Index/Document.iwa", "in Numbers, choose File, Export To"),
        ("word/document.xml", "Word document; copy its table"),
        ("song.mp3", "is not an Excel workbook"),
    ] {
        assert_refused(&Xlsx([(part.into(), "x".into())].into()), remedy);
    }
    for (file, remedy) in [
        (
            &b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1"[..],
            "without a password",
        ),
        (b"\x89PNG\r\n", "a picture"),
    ] {
        let refusal = read(file, utf_8, &Defaults::default()).unwrap_err();
        assert!(refusal.to_string().contains(remedy), "{refusal}");
    }
}

#[test]
fn values_that_would_overflow_in_calamine_are_refused() {
    let brackets = format!(
        r#"<numFmts><numFmt numFmtId="20" formatCode="{}"/>"#,
        "[".repeat(300)
    );
    for (part, old, new) in [
        (
            STRINGS,
            "<sst>",
            r#"<sst uniqueCount="18446744073709551615">"#,
        ),
        (
            STRINGS,
            "<sst>",
            r#"</x><x:sst uniqueCount="3" uniqueCount='4000000000'>"#,
        ),
        (SHEET, r#"r="A2""#, r#"r="AAAAAAAAAA2""#),
        (SHEET, r#"r="2""#, r#"r="99999999999""#),
        (
            SHEET,
            "<sheetData>",
            r#"<dimension ref="C2:A1"/><sheetData>"#,
        ),
        (
            SHEET,
            "</worksheet>",
            r#"<mergeCells><mergeCell ref="B1:A2"/></mergeCells>"#,
        ),
        (SHEET, "<v>", r#"<f t="shared" si="0" ref="A2:A1"/><v>"#),
        (STYLES, "<numFmts>", &brackets),
    ] {
        assert_refused(&Xlsx::new(BELLS).edit(part, old, new), "damaged");
    }
}

#[test]
fn truncated_workbook_is_refused() {
    let file = Xlsx::new(BELLS).file();
    for length in 4..file.len() - 2 {
        let refusal = read(&file[..length], utf_8, &Defaults::default()).unwrap_err();
        assert!(
            refusal.to_string().contains("damaged"),
            "{length}: {refusal}"
        );
    }
}

proptest! {
    #[test]
    #[ignore = "slow"]
    fn damage_to_the_archive_never_changes_a_time(at: prop::sample::Index, byte: u8) {
        let mut file = Xlsx::new(BELLS).file();
        *at.get_mut(&mut file) = byte;
        if let Ok(sheet) = read(&file, utf_8, &Defaults::default()) {
            assert_eq!(whens(&sheet), "mon-fri 08:30|mon-fri 09:15");
        }
    }

    #[test]
    #[ignore = "slow"]
    fn damage_to_a_part_gives_rules_or_a_printable_refusal(
        part: prop::sample::Index,
        at: prop::sample::Index,
        damage in "(9{1,12}|Z{1,9}|-|:|é|\"|<|>|/|&#10;|<c>|<row>|</row>){1,3}",
    ) {
        let mut workbook = Xlsx::new("day,time\n46419@d.m.yy,8:00@h:mm\n,9:00@20").merged(&["A2:A3"]);
        let text = *part.get(&[SHEET, SHEET, STRINGS, STYLES, WORKBOOK]);
        let text = workbook.0.get_mut(text).unwrap();
        text.insert_str(at.index(text.len()), &damage);
        match import(&workbook) {
            Ok(sheet) => assert!(sheet.rules.iter().all(|(_, rule)| rule.check().is_ok())),
            Err(refusal) => assert!(!refusal.to_string().contains(char::is_control), "{refusal}"),
        }
    }
}
