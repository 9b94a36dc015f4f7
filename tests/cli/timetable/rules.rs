//! The rules of the timetable, as the commands and the HTTP API show and change them.

mod commands;
mod imports;
mod routes;
mod scene;
