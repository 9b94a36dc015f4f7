// Downloading and restoring a backup, and the lists of what either one lacks.

import { confirmChange } from '../../model/edits.js';
import { backUp, restore } from '../../model/settings/site.js';
import { html, useState } from '../../vendor.js';
import { fileField } from '../fields.js';
import { Form, openSheet } from '../sheet.js';
import { group, setting } from './rows.js';

export const backupGroup = () =>
  group('Backup', [
    setting(
      'Download a backup',
      'Settings, rooms, playlists, radios, the timetable, its sounds and this page’s address, but no music files',
      save,
    ),
    setting('Restore a backup', 'Also on newly installed computers', () =>
      openSheet('Restore a backup', '', () => html`<${RestoreForm} />`),
    ),
  ]);

async function save() {
  showNotes('Downloaded the backup', 'What the file leaves out:', await backUp());
}

function RestoreForm() {
  const [file, setFile] = useState(/** @type {File | null} */ (null));
  const submit = async () => {
    if (!file) return false;
    const response = await restore(file);
    // Opening a sheet clears the message, so the notes come first.
    showNotes('Restored the backup', 'What is still missing:', response.missing);
    return confirmChange('Restored the backup', response);
  };
  return html`<${Form} verb="Restore" submit=${submit}>
    ${fileField('Backup file', file, setFile, '.json,application/json')}
    <small>
      The settings in the backup replace the current ones. Rooms, playlists, radios and rules that it does not have stay as they are. A new
      computer gets the settings of the room with the same name, except for the sound device.
    </small>
  <//>`;
}

/**
 * Shows the node's sentences, if there are any, until the user dismisses them.
 * They are in a sheet because a restore can make this phone a guest, which has no Settings tab.
 * @param {string} title
 * @param {string} details
 * @param {string[]} notes
 */
function showNotes(title, details, notes) {
  if (!notes.length) return;
  const list = () => html`<${Form} class="long" verb="Dismiss" submit=${() => true}>
    <ul id="backup-notes">${notes.map(note => html`<li class="note words">${note}</li>`)}</ul>
  <//>`;
  openSheet(title, details, list);
}
