//! The kinds of column, and the headings that name them.

use super::days::{self, DayText, WEEK};

/// What a column holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Column {
    Start,
    End,
    Every,
    Days,
    DayType,
    /// The heading names days. Each cell is either a tick mark or the time on those days.
    On(DayText),
    Sound,
    Play,
    Shuffle,
    Volume,
    Rooms,
    Station,
    Label,
    Enabled,
    /// Free text, which serves as the label if there is no label column.
    Notes,
    /// Redundant numbers, such as row numbers or durations.
    Ignored,
}

/// The headings of each kind, in English, German, French and Spanish, as [`normalised`] spells them.
const HEADINGS: [(Column, &str); 15] = [
    (
        Column::Start,
        "time,times,start,starts,begin,begins,from,at,when,bell time,bell times,ring time,time of day,\
         zeit,uhrzeit,beginn,anfang,von,heure,horaire,début,debut,hora,inicio",
    ),
    (Column::End, "end,ends,finish,stop,to,until,ende,bis,fin"),
    (Column::Every, "every,interval"),
    (
        Column::Days,
        "day,days,weekday,weekdays,day of week,days of week,day of the week,days of the week,date,dates,\
         tag,tage,wochentag,wochentage,datum,jour,jours,día,días,dia,dias,fecha",
    ),
    (
        Column::DayType,
        "day type,daytype,type of day,schedule,timetable",
    ),
    (
        Column::Sound,
        "sound,announce,announcement,tone,file,sound file,audio,ton,klang,son,sonido",
    ),
    (Column::Play, "play,music,playlist"),
    (Column::Shuffle, "shuffle"),
    (Column::Volume, "volume"),
    (
        Column::Rooms,
        "room,rooms,zone,zones,area,areas,location,where,speaker,speakers,raum,räume,salle,salles,aula,sala",
    ),
    (Column::Station, "station"),
    (
        Column::Label,
        "label,name,period,lesson,block,session,event,title,activity,description,\
         stunde,bezeichnung,cours,période,periodo,período",
    ),
    (Column::Enabled, "enabled,active"),
    (
        Column::Notes,
        "note,notes,comment,comments,remark,remarks,bemerkung,notiz,remarque,notas",
    ),
    (
        Column::Ignored,
        "id,no,nr,number,duration,length,minutes,mins,min,dauer,durée,duración",
    ),
];
/// Words that add nothing to a heading, as in "Room(s)" and "Start time (hh:mm)".
const FILLERS: [&str; 14] = [
    "s", "24", "24h", "h", "hour", "hh", "mm", "ss", "time", "name", "bell", "min", "mins",
    "minutes",
];
/// A longer cell cannot be a heading.
const MAX_BYTES: usize = 60;

impl Column {
    /// The kind of column that this heading names.
    pub(super) fn named(heading: &str) -> Option<Column> {
        if heading.len() > MAX_BYTES {
            return None;
        }
        let words = normalised(heading);
        let find = |words: &[String]| {
            let name = words.join(" ");
            let mut kinds = HEADINGS.iter();
            let kind = kinds.find(|(_, names)| names.split(',').any(|known| known == name));
            kind.map(|(column, _)| column.clone())
        };
        let mut essential = words.clone();
        essential.retain(|word| !FILLERS.contains(&&**word));
        let first = words.get(..1).filter(|_| essential.is_empty());
        find(&words)
            .or_else(|| find(&essential))
            .or_else(|| find(first?))
            .or_else(|| days::read(without_24h(heading)).ok().map(Column::On))
    }

    /// The kinds of all columns in a header row. In `M T W T F`, the order tells the days apart.
    pub(super) fn all_named(headings: &[String]) -> Vec<Option<Column>> {
        let mut columns: Vec<_> = headings.iter().map(|cell| Column::named(cell)).collect();
        let is_monday = |at: &usize| {
            let mut week = headings.iter().skip(*at).take(5).enumerate();
            at + 5 <= headings.len() && week.all(|(day, heading)| days::abbreviates(heading, day))
        };
        if let Some(monday) = (0..headings.len()).find(is_monday) {
            let week = (monday..headings.len()).zip(0..7);
            let sunday = monday.checked_sub(1).map(|before| (before, 6));
            for (at, day) in week.chain(sunday) {
                if days::abbreviates(&headings[at], day) {
                    columns[at] = Some(Column::On(DayText {
                        day_type: None,
                        days: Some(WEEK[day].into()),
                    }));
                }
            }
        }
        columns
    }

    pub(super) fn can_hold_times(&self) -> bool {
        matches!(self, Column::Start | Column::End | Column::On(_))
    }
}

/// Whether a heading says that the file uses the 24-hour clock.
pub(super) fn declares_24_hours(heading: &str) -> bool {
    let text = format!(" {} ", normalised(heading).join(" ")).replace(" 24 ", " 24");
    let units = [
        "h", "hr", "hrs", "hour", "hours", "std", "stunden", "heures", "horas",
    ];
    heading.contains("(24)")
        || units
            .iter()
            .any(|unit| text.contains(&format!(" 24{unit} ")))
}

/// A heading such as "Friday (24h)" without its note about the clock.
pub(super) fn without_24h(heading: &str) -> &str {
    match heading.rsplit_once('(') {
        Some((name, _)) if declares_24_hours(heading) && !declares_24_hours(name) => {
            name.trim_end()
        }
        _ => heading,
    }
}

/// Splits a heading into lower-case words. It also splits `start_time` and `StartTime`.
fn normalised(heading: &str) -> Vec<String> {
    let mut spaced = String::new();
    for c in heading.chars() {
        if c.is_uppercase() && spaced.ends_with(char::is_lowercase) {
            spaced.push(' ');
        }
        spaced.push(c);
    }
    let words = spaced.split(|c: char| !c.is_alphanumeric());
    words
        .filter(|word| !word.is_empty())
        .map(str::to_lowercase)
        .collect()
}
