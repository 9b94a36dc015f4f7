//! The kinds of column, and the headings that name them.

use super::days::{self, DayText, WEEK};
use super::spelling::plain;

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
    Ramp,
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
const HEADINGS: [(Column, &str); 16] = [
    (
        Column::Start,
        "time,times,start,starts,begin,begins,from,at,when,bell time,bell times,ring time,time of day,\
         zeit,uhrzeit,beginn,anfang,von,ab,startzeit,anfangszeit,klingelzeit,stundenbeginn,unterrichtsbeginn,\
         heure,horaire,debut,entree,de,hora,inicio,entrada,comienzo,empieza,inicia,desde",
    ),
    (
        Column::End,
        "end,ends,finish,stop,to,until,ende,bis,schluss,endzeit,stundenende,unterrichtsende,\
         fin,sortie,final,finalizacion,salida,termino,termina,hasta",
    ),
    (Column::Every, "every,interval,intervall"),
    (
        Column::Days,
        "day,days,weekday,weekdays,day of week,days of week,day of the week,days of the week,date,dates,\
         tag,tage,wochentag,wochentage,datum,jour,jours,jour semaine,jours semaine,dia,dias,dia semana,dias semana,fecha",
    ),
    (
        Column::DayType,
        "day type,daytype,type of day,schedule,timetable,tagesart,tagestyp,horaires,type jour,type journee,horario,horarios,tipo dia",
    ),
    (
        Column::Sound,
        "sound,announce,announcement,tone,file,sound file,audio,ton,klang,klingelton,son,melodie,sonido,tono,melodia",
    ),
    (Column::Play, "play,music,playlist,musik,musique,musica"),
    (Column::Shuffle, "shuffle"),
    (Column::Volume, "volume,lautstarke,volumen"),
    (Column::Ramp, "ramp,fade in,rampe,rampa"),
    (
        Column::Rooms,
        "room,rooms,zone,zones,area,areas,location,where,speaker,speakers,\
         raum,raume,ort,bereich,salle,salles,lieu,aula,aulas,sala,salas,salon,zona,zonas,lugar",
    ),
    (Column::Station, "station"),
    (
        Column::Label,
        "label,name,period,lesson,block,session,event,title,activity,description,\
         stunde,stunden,std,schulstunde,unterrichtsstunde,unterricht,lektion,einheit,fach,bezeichnung,beschreibung,ereignis,\
         cours,periode,periodes,creneau,creneaux,seance,sequence,plage,lecon,matiere,nom,libelle,intitule,activite,evenement,\
         periodo,periodos,clase,clases,modulo,modulos,bloque,sesion,tramo,franja,leccion,materia,asignatura,nombre,actividad,evento,descripcion",
    ),
    (Column::Enabled, "enabled,active,aktiv,actif,activo"),
    (
        Column::Notes,
        "note,notes,comment,comments,remark,remarks,bemerkung,bemerkungen,anmerkung,anmerkungen,hinweis,hinweise,kommentar,notiz,\
         remarque,remarques,commentaire,commentaires,observations,nota,notas,comentario,comentarios,observaciones",
    ),
    (
        Column::Ignored,
        "id,no,nr,number,duration,length,minutes,mins,min,nummer,dauer,minuten,n,numero,duree,duracion,minutos",
    ),
];
/// Words that add nothing to a heading, as in "Room(s)" and "Start time (hh:mm)".
const FILLERS: &str = "s,24,24h,h,hour,hh,mm,ss,time,name,bell,min,mins,minutes,\
    uhr,uhrzeit,zeit,minuten,heure,horaire,sonnerie,hora,horario,horaria,timbre,minutos";
/// The words that join two nouns, as in "Fin de la clase".
const LINKS: &str = "der,de,du,des,d,del,la,l";
/// Headings that may stand above times, sounds or labels, so that the values have to decide.
const VAGUE: &str = ",#,bell,bells,klingel,gong,sonnerie,sonneries,timbre,timbres";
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
            let kind = kinds.find(|(_, names)| is_in(names, &name));
            kind.map(|(column, _)| column.clone())
        };
        let mut essential = words.clone();
        essential.retain(|word| !is_in(FILLERS, word) && !is_in(LINKS, word));
        // "Début du cours" is a start.
        let of_lesson = || {
            let (noun, rest) = essential.split_at_checked(1)?;
            let is_linked = words.iter().any(|word| is_in(LINKS, word));
            find(noun).filter(|_| is_linked && find(rest) == Some(Column::Label))
        };
        let first = words.get(..1).filter(|_| essential.is_empty());
        find(&words)
            .or_else(|| find(&essential))
            .or_else(|| find(first?))
            .or_else(of_lesson)
            .or_else(|| days::read(without_24h(heading)).ok().map(Column::On))
    }

    /// The kinds of all columns in a header row. In `M T W T F`, the order tells the days apart.
    pub(super) fn all_named(headings: &[String]) -> Vec<Option<Column>> {
        let mut columns: Vec<_> = headings.iter().map(|cell| Column::named(cell)).collect();
        // Only after "De" is "A" an end. Elsewhere it may be a day type.
        for at in 1..headings.len() {
            if plain(&headings[at - 1]) == "de" && plain(&headings[at]) == "a" {
                columns[at] = Some(Column::End);
            }
        }
        let is_monday = |at: &usize| {
            let mut week = headings.iter().skip(*at).take(5).enumerate();
            at + 5 <= headings.len() && week.all(|(day, heading)| days::abbreviates(heading, day))
        };
        if let Some(monday) = (0..headings.len()).find(is_monday) {
            let week = (monday..headings.len()).zip(0..7);
            let sunday = monday.checked_sub(1).map(|before| (before, 6));
            for (at, day) in week.chain(sunday) {
                if days::abbreviates(&headings[at], day) {
                    columns[at] = Some(Column::of_weekday(day));
                }
            }
        }
        // French primary schools close on Wednesdays, so this `M` is Tuesday.
        let is_short_week =
            |four: &[String]| four.iter().map(|day| plain(day)).eq(["l", "m", "j", "v"]);
        if let Some(monday) = headings.windows(4).position(is_short_week) {
            for (at, day) in (monday..).zip([0, 1, 3, 4]) {
                columns[at] = Some(Column::of_weekday(day));
            }
        }
        columns
    }

    pub(super) fn can_hold_times(&self) -> bool {
        matches!(self, Column::Start | Column::End | Column::On(_))
    }

    fn of_weekday(day: usize) -> Column {
        Column::On(DayText {
            day_type: None,
            days: Some(WEEK[day].into()),
        })
    }
}

/// Whether a heading leaves open what its column holds.
pub(super) fn is_vague(heading: &str) -> bool {
    is_in(VAGUE, &plain(heading))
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

fn is_in(list: &str, name: &str) -> bool {
    list.split(',').any(|known| known == name)
}

/// Splits a heading into [`plain`] words. It also splits `start_time` and `StartTime`.
fn normalised(heading: &str) -> Vec<String> {
    let mut spaced = String::new();
    for c in heading.chars() {
        if c.is_uppercase() && spaced.ends_with(char::is_lowercase) {
            spaced.push(' ');
        }
        spaced.push(c);
    }
    let spaced = plain(&spaced);
    let words = spaced.split(|c: char| !c.is_alphanumeric());
    words
        .filter(|word| !word.is_empty())
        .map(str::to_owned)
        .collect()
}
