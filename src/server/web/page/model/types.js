// The objects of the HTTP API, as far as the page uses them. Only the type check reads this file.

/**
 * @typedef {'sender_gone' | 'file_missing' | 'no_copy'} Reason
 * @typedef {{ id: string, title: string, artist: string, album: string | null, cover: string | null, duration_ms: number | null,
 *   state: 'played' | 'playing' | 'waiting', unavailable: Reason | null, wish?: boolean, library_id?: string | null }} Entry
 * @typedef {{ songs: Entry[], position_ms: number | null, paused: boolean, repeat: 'off' | 'all' | 'one', announcements: number,
 *   unavailable: Partial<Record<Reason | 'songs', number>>, total: number, waiting: number, can_undo?: boolean }} QueueJson
 * @typedef {QueueJson & { at: number, beyond: number }} Queue
 *   `at` is when the position was read. `beyond` counts the waiting songs that are not in `songs`.
 *
 * @typedef {{ id: string, name: string, page: string | null, is_here: boolean, suffers: boolean, delivery: string | null }} Peer
 * @typedef {{ id: string, name: string, online: boolean, station: string | null, off: boolean, movable: boolean,
 *   volume_percent: number | null, muted: boolean, speakers: { id: string, outdated: boolean, address: string | null,
 *   version?: string | null }[], isGone?: boolean }} Room
 * @typedef {{ name: string | null, on_air: boolean, paused: boolean, title: string, artist: string, page: string | null,
 *   is_here: boolean }} Station
 * @typedef {{ name: string, songs: number, revision: number }} Playlist
 * @typedef {{ name: string, address?: string | null }} Radio
 * @typedef {{ name: string | null, rooms: Room[], stations: Station[], playlists: Playlist[], radios: Radio[], guests: boolean,
 *   library: { songs: number, scanning: boolean, revision: number },
 *   timetable?: { revision: number, alarm: { sound: string, volume: number } | null } }} Site
 *
 * @typedef {{ id: string, title?: string, artist?: string, album?: string, album_id?: string | null, disc?: number | null,
 *   track?: number | null, duration_ms?: number | null, cover?: string | null, available: boolean }} Song
 * @typedef {{ id: string, title: string, artist: string, date: string, cover: string | null, available: boolean, songs: number }} Album
 * @typedef {{ name: string, albums: number, songs: number }} Artist
 * @typedef {{ name: string, path: string, songs: number }} Folder
 * @typedef {{ songs: string[] } | { album: string } | { artist: string } | { folder: string } | { playlist: string } | { radio: string }} Choice
 */

export {};
