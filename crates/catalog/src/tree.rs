//! The merged folder tree of all folder indexes, which gives the songs their order and their unique paths.
//!
//! A folder's own songs come before those of its subfolders. Its own songs are therefore a contiguous range, and so is its whole subtree.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use crate::discs::Position;
use crate::groups::Groups;
use crate::text::{search_key, sort_key, split, split_extension};
use crate::texts::Texts;
use crate::union::{Entry, Union};

#[derive(Debug)]
pub(crate) struct Tree {
    /// The folders in pre-order: the root first, and each folder before its subfolders.
    nodes: Vec<Node>,
    pub(crate) subfolders: Groups,
    /// The search key of each folder's name.
    pub(crate) keys: Texts,
    /// Positions of the folders, sorted bytewise by path.
    by_path: Vec<u32>,
    /// Song indexes, sorted bytewise by name within each folder's range.
    by_name: Vec<u32>,
    /// Replacement names for songs whose file name is taken by another song in the same folder.
    renamed: BTreeMap<u32, String>,
}

/// A folder. Its own songs are `start..own_end`, and those of its whole subtree are `start..end`.
///
/// Its path is not stored: it is the first `path_bytes` bytes of the folder path of song `start`.
#[derive(Debug, Default)]
struct Node {
    path_bytes: u32,
    start: u32,
    own_end: u32,
    end: u32,
}

impl Tree {
    /// Sorts the songs of `union` by path, and makes their tree.
    pub(crate) fn new(union: &mut Union) -> Tree {
        sort_by_path(union);
        sort_albums(union);
        let mut by_name: Vec<u32> = (0..union.entries.len() as u32).collect();
        let mut nodes = vec![Node::default()];
        let mut parents = Vec::new();
        let mut renamed = BTreeMap::new();
        // The current folder and those above it, each with its name.
        let mut open: Vec<(u32, &str)> = Vec::new();
        for songs in by_name.chunk_by_mut(|a, b| union.folder(*a) == union.folder(*b)) {
            let (start, end) = (songs[0], songs[0] + songs.len() as u32);
            let mut path_bytes = 0;
            let mut depth = 0;
            for name in union.folder(start).split_terminator('/') {
                path_bytes += name.len() as u32 + u32::from(depth > 0);
                if open.get(depth).is_none_or(|(_, open)| *open != name) {
                    open.truncate(depth);
                    let parent = open.last().map_or(0, |open| open.0);
                    let node = nodes.len() as u32;
                    parents.push((parent, node));
                    open.push((node, name));
                    nodes.push(Node {
                        path_bytes,
                        start,
                        own_end: start,
                        end,
                    });
                }
                nodes[open[depth].0 as usize].end = end;
                depth += 1;
            }
            open.truncate(depth);
            nodes[open.last().map_or(0, |open| open.0 as usize)].own_end = end;
            nodes[0].end = end;
            name_uniquely(union, songs, &mut renamed);
        }
        nodes.shrink_to_fit();
        let mut tree = Tree {
            subfolders: Groups::new(nodes.len(), &parents),
            nodes,
            keys: Texts::default(),
            by_path: Vec::new(),
            by_name,
            renamed,
        };
        let mut by_path: Vec<u32> = (0..tree.nodes.len() as u32).collect();
        let key = |folder: &u32| search_key(split(tree.path(union, *folder)).1);
        tree.keys = by_path.iter().map(key).collect();
        by_path.sort_unstable_by_key(|folder| tree.path(union, *folder));
        tree.by_path = by_path;
        tree
    }

    pub(crate) fn path<'a>(&self, union: &'a Union, folder: u32) -> &'a str {
        match &self.nodes[folder as usize] {
            Node { path_bytes: 0, .. } => "",
            node => &union.folder(node.start)[..node.path_bytes as usize],
        }
    }

    pub(crate) fn own_songs(&self, folder: u32) -> Range<u32> {
        let node = &self.nodes[folder as usize];
        node.start..node.own_end
    }

    pub(crate) fn all_songs(&self, folder: u32) -> Range<u32> {
        let node = &self.nodes[folder as usize];
        node.start..node.end
    }

    pub(crate) fn name<'a>(&'a self, union: &'a Union, song: u32) -> &'a str {
        name_of(union, &self.renamed, song)
    }

    pub(crate) fn find_folder(&self, union: &Union, path: &str) -> Option<u32> {
        let found = self
            .by_path
            .binary_search_by_key(&path, |folder| self.path(union, *folder));
        found.ok().map(|at| self.by_path[at])
    }

    pub(crate) fn find_song(&self, union: &Union, path: &str) -> Option<u32> {
        let (folder, name) = split(path);
        let range = self.own_songs(self.find_folder(union, folder)?);
        let songs = &self.by_name[range.start as usize..range.end as usize];
        let found = songs.binary_search_by_key(&name, |song| self.name(union, *song));
        found.ok().map(|at| songs[at])
    }
}

/// Sorts the songs by path. Songs with the same path stay in id order, so that each keeps its name when a folder index becomes unavailable.
fn sort_by_path(union: &mut Union) {
    let mut folders: Vec<&str> = Vec::new();
    for (folder_index, _) in &union.folder_indexes {
        folders.extend(folder_index.table.folders.iter());
    }
    folders.sort_by_cached_key(|path| path_key(path));
    folders.dedup();
    let ranks: BTreeMap<&str, u32> = folders.into_iter().zip(0..).collect();
    let ranks: Vec<Vec<u32>> = union
        .folder_indexes
        .iter()
        .map(|(folder_index, _)| {
            folder_index
                .table
                .folders
                .iter()
                .map(|path| ranks[path])
                .collect()
        })
        .collect();
    let mut entries = std::mem::take(&mut union.entries);
    let rank = |entry: &Entry| {
        let row = &union.folder_index(entry.origin).table.rows[entry.row as usize];
        ranks[entry.origin as usize][row.folder as usize]
    };
    entries.sort_by_cached_key(rank);
    for songs in entries.chunk_by_mut(|a, b| rank(a) == rank(b)) {
        // Without its extension, "Song.mp3" comes before "Song 2.mp3".
        songs.sort_by_cached_key(|entry| sort_key(split_extension(union.file_name(*entry)).0));
    }
    union.entries = entries;
}

/// Sorts each folder that holds just one album by disc and track, if every song has a position of its own. Files may be named by their titles.
fn sort_albums(union: &mut Union) {
    let album = |song: &u32| union.text(union.name(*song, |row| row.album));
    let position = |song: &u32| {
        let Position { disc, track } = Position::of(union, *song);
        (disc.max(1), track)
    };
    let mut songs = Vec::from_iter(union.indexes());
    for folder in songs.chunk_by_mut(|a, b| union.folder(*a) == union.folder(*b)) {
        let title = album(&folder[0]);
        if title.is_empty() || folder.iter().any(|song| album(song) != title) {
            continue;
        }
        let sorted: BTreeMap<_, u32> = folder.iter().map(|song| (position(song), *song)).collect();
        if sorted.len() == folder.len() && sorted.keys().all(|(_, track)| *track > 0) {
            folder.copy_from_slice(&Vec::from_iter(sorted.into_values()));
        }
    }
    union.entries = songs.iter().map(|song| union.entry(*song)).collect();
}

/// A sort key that keeps each folder together with its subfolders, even if another folder's name differs only in case.
fn path_key(path: &str) -> Vec<u8> {
    let mut key = Vec::new();
    for name in path.split_terminator('/') {
        key.extend([&sort_key(name)[..], &[0], name.as_bytes(), &[0]].concat());
    }
    key
}

/// Sorts the songs of one folder by name, and numbers those whose name is taken: `Song (2).mp3`.
fn name_uniquely(union: &Union, songs: &mut [u32], renamed: &mut BTreeMap<u32, String>) {
    let own_name = |song: &u32| union.file_name(union.entry(*song));
    songs.sort_by_key(own_name);
    if songs.is_sorted_by(|a, b| own_name(a) < own_name(b)) {
        return;
    }
    let taken: BTreeSet<&str> = songs.iter().map(own_name).collect();
    for alike in songs.chunk_by(|a, b| own_name(a) == own_name(b)) {
        let (stem, extension) = split_extension(own_name(&alike[0]));
        let names = (2u32..).map(|number| format!("{stem} ({number}){extension}"));
        let free = names.filter(|name| !taken.contains(name.as_str()));
        renamed.extend(alike[1..].iter().copied().zip(free));
    }
    songs.sort_by_key(|song| name_of(union, renamed, *song));
}

fn name_of<'a>(union: &'a Union, renamed: &'a BTreeMap<u32, String>, song: u32) -> &'a str {
    match renamed.get(&song) {
        Some(name) => name,
        None => union.file_name(union.entry(song)),
    }
}
