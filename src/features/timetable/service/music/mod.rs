//! The music that rules name: its checks, and the request that plays it.
//!
//! A rule gets the kind of its music when it is added, or as soon as the library shows it. From then on, only that kind is looked for.

mod closest;
mod meaning;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::api::error::{ErrorClass, RequestError};
use crate::features::library::request::{Enqueue, When};
use crate::features::library::service::SiteLibrary;
use crate::features::site::at_station::AtStation;
use crate::features::timetable::problems;
use crate::reporting::monitor::problem::Condition;
use lanradio_core::site::{Saved, Site};
use lanradio_timetable::states::MusicKind;
use lanradio_timetable::{Action, Rule, Timetable};
use meaning::Meaning;
pub(super) use meaning::Name;

/// The most distinct names that are checked.
const MAX_CHECKS: usize = 256;
/// The most distinct music names that one request looks up, because each may search the library.
pub(super) const MAX_MUSIC_CHECKS: usize = 8;
/// The most rules that get their kind in one turn.
const MAX_COMPLETED: usize = 8;

/// The music that rules can name.
pub(super) struct Music {
    library: SiteLibrary,
    /// What the names stand for. Every listing of the timetable needs that, and each lookup may search the library.
    checked: BTreeMap<Name, Check>,
    /// The library's revision when the names were last checked.
    revision: u64,
    /// The saved music at that time.
    saved: Arc<Saved>,
    /// The last check has come across a rule without a kind.
    has_incomplete_rules: bool,
}

/// The result of looking up a name.
struct Check {
    finding: Finding,
    /// The library or the saved music has changed since.
    is_stale: bool,
}

enum Finding {
    /// Nothing has this name. The text suggests the closest one.
    Missing(Option<String>),
    /// The name has no kind, and stands only for the song with this title.
    SingleSong(String),
    /// Only a search finds the music, so it has no kind.
    Searched,
    Named(MusicKind),
}

impl Music {
    pub(super) fn new(library: SiteLibrary) -> Music {
        Music {
            library,
            checked: BTreeMap::new(),
            revision: 0,
            saved: Arc::default(),
            has_incomplete_rules: false,
        }
    }

    /// Whether music may still appear, because the library is being scanned.
    pub(super) fn is_scanning(&self) -> bool {
        self.library.is_scanning()
    }

    /// Gives an edit's rules the kinds of their music, and returns warnings about that music.
    ///
    /// # Errors
    /// If the music seems to be mistyped.
    pub(super) fn complete_edit(
        &self,
        rules: &mut [Rule],
        table: &Timetable,
        saved: &Saved,
    ) -> Result<Vec<String>, RequestError> {
        for rule in rules.iter_mut().filter(|rule| rule.music_kind.is_none()) {
            rule.music_kind = earlier_kind(rule, table);
        }
        // Somebody has just typed the name, unless a whole timetable is being restored, perhaps before its music.
        let is_typed = rules.len() <= 2;
        let is_scanning = self.is_scanning();
        let catalog = self.library.catalog();
        let mut warnings = Vec::new();
        for name in names_in(rules.iter()).into_iter().take(MAX_MUSIC_CHECKS) {
            let meaning = match Meaning::of(&name, &catalog, saved) {
                // A scan may yet find something likelier, but nothing likelier than these.
                Ok(meaning)
                    if is_scanning
                        && saved.playlist(&name.text).is_none()
                        && !matches!(
                            meaning.kind(),
                            Some(MusicKind::Folder | MusicKind::Radio)
                        ) =>
                {
                    continue;
                }
                Ok(meaning) => meaning,
                Err(error) if is_typed && !is_scanning && is_typo(&error) => return Err(error),
                Err(error) => {
                    warnings.push(error.to_string());
                    continue;
                }
            };
            warnings.extend(meaning.warning());
            if is_typed || meaning.single_song().is_none() {
                for rule in rules.iter_mut().filter(|rule| name.is_of(rule)) {
                    rule.music_kind = meaning.kind();
                    if let (Action::Play { music, .. }, Some(path)) =
                        (&mut rule.action, meaning.unique_folder_name())
                    {
                        *music = path;
                    }
                }
            }
        }
        Ok(warnings)
    }

    /// The problems of these rules' music. At most `max_lookups` names are looked up, and the others keep their last result until a later
    /// call.
    pub(super) fn conditions<'a>(
        &mut self,
        rules: impl Iterator<Item = &'a Rule>,
        max_lookups: usize,
        site: &Site,
    ) -> Vec<Condition> {
        let names = names_in(rules);
        self.expire(&site.saved());
        let due = names.iter().filter(|name| self.is_unchecked(name));
        for name in Vec::from_iter(due.take(max_lookups)) {
            let check = Check {
                finding: self.look_up(name),
                is_stale: false,
            };
            self.checked.insert(name.clone(), check);
        }
        self.has_incomplete_rules = names.iter().any(|name| name.kind.is_none());
        let condition = |name: &Name| match &self.checked.get(name)?.finding {
            Finding::Missing(suggestion) => Some(problems::of_missing_music(
                &name.text,
                name.kind,
                suggestion.as_deref(),
            )),
            Finding::SingleSong(title) => Some(problems::of_single_song(&name.text, title)),
            Finding::Named(_) | Finding::Searched => None,
        };
        names.iter().filter_map(condition).collect()
    }

    /// Whether [`Music::conditions`] has left some names of these rules for a later call.
    pub(super) fn has_unchecked<'a>(&self, rules: impl Iterator<Item = &'a Rule>) -> bool {
        names_in(rules).iter().any(|name| self.is_unchecked(name))
    }

    /// Some of the rules that lack a kind, each with the one that [`Music::conditions`] has just found for it.
    pub(super) fn poll_completed_rules(&mut self, table: &Timetable) -> Vec<Rule> {
        if !std::mem::take(&mut self.has_incomplete_rules) {
            return Vec::new();
        }
        let completed = |rule: &Rule| match self.checked.get(&Name::of(rule)?)? {
            Check {
                finding: Finding::Named(kind),
                is_stale: false,
            } => Some(Rule {
                music_kind: Some(*kind),
                ..rule.clone()
            }),
            _ => None,
        };
        let incomplete = table.rules.iter().filter(|rule| rule.music_kind.is_none());
        // A rule of release 0.1.2 may be too long for a kind.
        let rules = incomplete
            .filter_map(completed)
            .filter(|rule| rule.check().is_ok());
        rules.take(MAX_COMPLETED).collect()
    }

    /// A warning if the last check has found only a single song for a name without a kind.
    pub(super) fn doubt_about(&self, name: &Name) -> Option<String> {
        match &self.checked.get(name)?.finding {
            Finding::SingleSong(title) => Some(
                problems::of_single_song(&name.text, title)
                    .warning()
                    .to_string(),
            ),
            _ => None,
        }
    }

    /// The request that replaces a station's queue with a loop of this music.
    ///
    /// # Errors
    /// If the site has no such music, or none of it can be played now.
    pub(super) fn replacement(
        &self,
        station: &str,
        name: &Name,
        shuffle: bool,
        number: u64,
        saved: &Saved,
    ) -> Result<AtStation<Enqueue>, RequestError> {
        let catalog = self.library.catalog();
        let meaning = Meaning::of(name, &catalog, saved)?;
        // The scan may have yet to reach what is meant, and no problem would be listed once it has.
        if self.is_scanning() && meaning.single_song().is_some() {
            return Err(name.not_found());
        }
        let enqueue = Enqueue {
            when: When::Replace,
            shuffle,
            repeat: true,
            ..Enqueue::new(number, meaning.into_playable()?)
        };
        Ok(AtStation {
            station: Some(station.into()),
            request: enqueue,
        })
    }

    fn look_up(&self, name: &Name) -> Finding {
        let catalog = self.library.catalog();
        let Ok(meaning) = Meaning::of(name, &catalog, &self.saved) else {
            return Finding::Missing(closest::suggest(name, &catalog, &self.saved));
        };
        match (meaning.single_song(), meaning.kind()) {
            (Some(song), _) => Finding::SingleSong(song.title().into()),
            (None, None) => Finding::Searched,
            (None, Some(kind)) => Finding::Named(kind),
        }
    }

    fn is_unchecked(&self, name: &Name) -> bool {
        self.checked.get(name).is_none_or(|check| check.is_stale)
    }

    /// Marks all checks as stale if the music has changed, and drops them if there are too many.
    fn expire(&mut self, saved: &Arc<Saved>) {
        let revision = self.library.revision();
        if self.revision != revision || !Arc::ptr_eq(&self.saved, saved) {
            self.revision = revision;
            self.saved = Arc::clone(saved);
            for check in self.checked.values_mut() {
                check.is_stale = true;
            }
        }
        if self.checked.len() > 2 * MAX_CHECKS {
            self.checked.clear();
        }
    }
}

/// The distinct names of these rules' music, as far as they are checked.
fn names_in<'a>(rules: impl Iterator<Item = &'a Rule>) -> Vec<Name> {
    let names = BTreeSet::from_iter(rules.filter_map(Name::of));
    names.into_iter().take(MAX_CHECKS).collect()
}

/// The kind of the rule that `new` changes or adds again, if that has the same music. A client or a file that knows no kinds must not turn
/// a folder that is gone into something else.
fn earlier_kind(new: &Rule, table: &Timetable) -> Option<MusicKind> {
    let music = new.music()?;
    let is_continued =
        |old: &&Rule| old.id == new.id || (&old.when, &old.station) == (&new.when, &new.station);
    let mut alike = table.rules.iter().filter(|old| old.music() == Some(music));
    alike.find(is_continued)?.music_kind
}

fn is_typo(error: &RequestError) -> bool {
    matches!(error.class(), ErrorClass::NotFound | ErrorClass::Invalid)
}
