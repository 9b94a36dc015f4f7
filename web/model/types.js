// The page's names for the objects of the HTTP API, and what it adds to them. Only the type check reads this file.
// scripts/lint-page.sh generates api.d.ts from docs/openapi.json.

/** @import * as Api from './api.js' */

/**
 * @typedef {Api.UnavailableReason} Reason
 * @typedef {Api.QueueSong} Entry
 * @typedef {Api.Queue} QueueJson
 * @typedef {Omit<QueueJson, 'offset' | 'can_undo' | 'unavailable'> & Partial<Pick<QueueJson, 'can_undo'>>
 *   & { unavailable: Partial<Api.Unavailable>, at: number, beyond: number }} Queue
 *   The empty queue lacks some fields. `at` is when the position was read. `beyond` counts the waiting songs that are not in `songs`.
 *
 * @typedef {Api.StationRoom} Peer
 * @typedef {Api.Room} Room
 * @typedef {Api.Speaker} Speaker
 * @typedef {Api.Problem} Problem
 * @typedef {Api.Station} Station
 * @typedef {Api.Radio} Radio
 * @typedef {Pick<Api.Site, 'revision' | 'name' | 'stations' | 'playlists' | 'radios' | 'library' | 'rooms' | 'problems' | 'key' | 'guests'
 *   | 'guest_uploads' | 'guest_networks' | 'wish_limit' | 'crossfade_ms' | 'unicast' | 'max_volume_percent' | 'host_name'>
 *   & Partial<Pick<Api.Site, 'timetable'>>} Site
 *
 * @typedef {Api.MissingSong & Partial<Omit<Api.Song, keyof Api.MissingSong>>} Song
 *   A song that is not in the library has only `id`, `available` and perhaps `title`.
 * @typedef {Api.Album} Album
 * @typedef {Api.Artist} Artist
 * @typedef {Api.Genre} Genre
 * @typedef {Api.Year} Year
 * @typedef {Api.Folder} Folder
 * @typedef {Api.LibrarySource} Source
 * @typedef {{ songs: string[] } | { album: string } | { artist: string } | { genre: string } | { year: string } | { folder: string }
 *   } LibraryChoice
 * @typedef {LibraryChoice | { playlist: string } | { radio: string }} Choice
 */

export {};
