//! Tests of bell sheets in Spanish, French and German, and of columns that no language explains.

use super::{assert_read, assert_refused, sheet, utf_8, whens};
use crate::spreadsheet::{Defaults, read};

const LESSON: &str = "mon-fri 08:30|mon-fri 09:25";

#[test]
fn ordinary_headings_name_a_lesson_its_start_and_its_end() {
    for header in [
        "Clase;Inicio;Fin",
        "Módulo;Entrada;Salida",
        "MODULO;HORA DE ENTRADA;HORA DE SALIDA",
        "Mo\u{301}dulo;Desde;Hasta",
        "Hora;Inicio;Término",
        "Sesión;Hora inicio;Hora final",
        "Nº;Comienzo;Hora de finalización",
        "Nombre de la clase;Inicio de clase;Fin de la clase",
        "Bloque;De;A",
        "Cours;Début;Fin",
        "Créneau;Heure de début;Heure de fin",
        "Heure;De;À",
        "N°;Début du cours;Fin du cours",
        "Séance;Heure d’entrée;Heure de sortie",
        "PERIODE;DEBUT;FIN",
        "Stunde;Beginn;Ende",
        "Std.;von;bis",
        "Unterrichtsstunde;Startzeit;Endzeit",
        "Nr.;Uhrzeit von;Uhrzeit bis",
        "Lektion;Beginn der Stunde;Ende der Stunde",
    ] {
        assert_read(&[(&format!("{header}\n1;8:30;9:25"), LESSON)]);
    }
}

#[test]
fn whole_sheets_are_read_with_their_titles_times_and_days() {
    let files = [
        "Horario de timbres;\nHora;Horario\n1ª;de 8:30 a 9:25",
        "Horario\n8:30;9:25",
        "Tramo horario;Actividad\n8:30 a 9:25 hrs.;Lengua",
        "Timbre;Hora;Días\nEntrada;8:30 a. m.;Lunes a viernes\nRecreo;9:25 hs;L-V",
        "Hora;L;M;X;J;V\n8:30-9:25;x;x;sí;x;x",
        "Clase;Salida\n1;8:30\n2;9:25",
        "Materia;Inicio;Fin;Duración (minutos);Observaciones\nArte;8:30;9:25;55;Patio",
        "Horaires des sonneries;\nSéquence;Horaires\nM1;8h30 à 9h25",
        "Sonnerie;Heure\nEntrée;8 h 30\nRécréation;09H25",
        "Plage horaire;Libellé;Jours de la semaine\nde 8h30 à 9h25;M1;du lundi au vendredi",
        "Unterrichtszeiten;\nStunde;Zeit\n1. Stunde;8.30 – 9.25 Uhr",
        "Std.;Uhrzeit;Wochentage;Bemerkungen\n1.;von 8:30 bis 9:25 Uhr;Mo.–Fr.;Aula",
        "8:30 a - 9:25 a",
    ];
    assert_read(&files.map(|file| (file, LESSON)));
}

#[test]
fn weekdays_are_read_in_ranges_lists_and_plurals() {
    for (cell, days) in [
        ("De lunes a jueves", "mon-thu"),
        ("Miercoles y sábados", "wed,sat"),
        ("Lun, Mié, Vie", "mon,wed,fri"),
        ("Todos los días", "daily"),
        ("lundis et jeudis", "mon,thu"),
        ("lun. à ven.", "mon-fri"),
        ("tous les jours", "daily"),
        ("montags und freitags", "mon,fri"),
        ("von Montag bis Mittwoch", "mon-wed"),
        ("täglich", "daily"),
    ] {
        assert_read(&[(&format!("Día;Hora\n{cell};8:30"), &format!("{days} 08:30"))]);
    }
    assert_refused(&[
        ("days;time\nfrom monday;8:30", 2, "names no days"),
        ("Días;Hora\nDo;8:30", 2, "names no days"),
    ]);
}

#[test]
fn all_rooms_can_be_named_in_each_language() {
    for file in [
        "Zeit;Räume\n8:30;alle",
        "Heure;Salles\n8h30;Toutes",
        "Hora;Zonas\n8:30;Todas",
    ] {
        assert!(sheet(file).unwrap().rules[0].1.rooms.is_empty(), "{file}");
    }
}

#[test]
fn unknown_columns_are_named_at_once_and_can_be_ignored() {
    let file = "Profesor;Inicio;Fin;Aviso;Grupo\nRuiz;8:30;9:25;8:25;3B";
    assert_refused(&["\"Profesor\"", "\"Aviso\"", "\"Grupo\""].map(|name| (file, 1, name)));
    let ignoring = Defaults {
        ignores_unknown: true,
        ..Defaults::default()
    };
    let sheet = read(file.as_bytes(), utf_8, &ignoring).unwrap();
    assert_eq!(whens(&sheet), LESSON);
    assert_eq!(sheet.unknown_columns, ["Profesor", "Aviso", "Grupo"]);
    assert!(read(b"time,half\n8:00,PM", utf_8, &ignoring).is_err());
}

#[test]
fn doubtful_sheets_are_not_misread_in_silence() {
    assert_read(&[("Heure;L;M;J;V\n8h30;;x;;", "tue 08:30")]);
    let ignoring = Defaults {
        ignores_unknown: true,
        ..Defaults::default()
    };
    for file in [
        "play,until\nJazz,17:00",
        "Hora;Mitad\n8:00;p. m.",
        "Heure;L;M;J\n8h30;x;x;x",
    ] {
        assert!(read(file.as_bytes(), utf_8, &ignoring).is_err(), "{file}");
    }
    let warnings = sheet("Entrada;Clase;Salida\n7:55;8:00;14:00")
        .unwrap()
        .warnings;
    assert!(
        warnings.iter().any(|warning| warning.contains("Clase")),
        "{warnings:?}"
    );
}
