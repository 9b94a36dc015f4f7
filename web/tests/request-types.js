// Mistakes that the type check must find. It fails if a line after @ts-expect-error is accepted. Nothing runs this file.

/** @import { BodyOf, ResponseOf, StationRoute } from '../model/request-types.js' */

import { command } from '../model/commands.js';
import { upload } from '../model/files.js';
import { call, fetchOnce } from '../model/node.js';
import { get, post, postEmpty, postFile, withRange } from '../model/requests.js';
import { toStation } from '../model/stations.js';
import { useJson, useList } from '../views/loading.js';

const file = new Blob();

// @ts-expect-error A string is no request.
call('queue');
// @ts-expect-error There is no such path.
get('queues');
// @ts-expect-error The method is POST.
get('next');
// @ts-expect-error The method is GET.
post('queue');
// @ts-expect-error The body is JSON.
postFile('next', file);
// @ts-expect-error The route has a body.
postEmpty('move');
// @ts-expect-error The route is not a station's.
toStation(get('site'));
// @ts-expect-error The response is not JSON.
call(get('schedule/export'));
// @ts-expect-error The list has no pages.
withRange(get('radios'), 0, 1);

// @ts-expect-error The route has no parameters.
get('radios', { limit: 1 });
// @ts-expect-error The parameter belongs to another route.
get('queue', { limit: 1, q: 'jazz' });
// @ts-expect-error The limit is a number.
get('queue', { limit: '1' });
// @ts-expect-error The path needs an id.
get('library/albums/{id}');
// @ts-expect-error The parameter belongs to another route.
postFile('songs', file, { name: 'a.ogg', chime: '' });

// @ts-expect-error The field is called percent.
post('site/max-volume', { limit: 60 });
// @ts-expect-error The position belongs to playlists/remove.
post('playlists/delete', { name: 'Morning', position: 1 });
// @ts-expect-error A spread does not hide it.
post('playlists/delete', { name: 'Morning', ...{ position: 1 } });
/** @param {{ album: string } | { radio: string }} choice */
export function addAnything(choice) {
  // @ts-expect-error One of the alternatives is not allowed.
  post('playlists/add', { name: 'Morning', ...choice });
}
// @ts-expect-error The song is required.
post('remove');
// @ts-expect-error There is no such mode.
post('repeat', { mode: 'twice' });

// @ts-expect-error The response has no such field.
(await call(toStation(get('queue')))).rooms;
// @ts-expect-error The response has no such field.
(await command(post('next')))?.added;
// @ts-expect-error The response has no such field.
(await upload(postFile('schedule/import', file))).songs;
// @ts-expect-error The response has no such field.
(await (await fetchOnce(get('time'))).json()).songs;
// @ts-expect-error The response has no such field.
useJson(get('radios'), 0).value?.songs;
// @ts-expect-error The response has no such field.
useList(get('library/albums'), ['albums'], 0).list?.songs;
// @ts-expect-error The response has no such list.
useList(get('library/albums'), ['songs'], 0);

/**
 * `toStation` keeps a request's type, so both forms of each route must agree.
 * @param {{ [R in StationRoute]: [Required<BodyOf<R>>, ResponseOf<R>] }} own
 * @returns {{ [R in StationRoute]: [Required<BodyOf<`stations/{station}/${R}`>>, ResponseOf<`stations/{station}/${R}`>] }}
 */
export const asNamed = own => own;
