// The button that chooses music files, and the list of their uploads.

/** @import { Upload } from '../model/store.js' */

import { t } from '../model/language.js';
import { addFiles, dismiss, listedUploads, retry } from '../model/uploads.js';
import { html } from '../vendor.js';
import { icon } from './icons.js';
import { fileButton, iconButton } from './parts.js';

const AUDIO =
  '.mp3,.m4a,.m4b,.aac,.flac,.ogg,.oga,.opus,.wav,.aif,.aiff,.wma,.ape,.wv,.mka,.webm,.mp4,audio/mpeg,audio/mp4,audio/flac,audio/ogg,audio/wav';

/** @param {boolean} isQueued */
export const uploadButton = isQueued =>
  fileButton(isQueued ? t('Upload') : 'Choose files', files => addFiles(files, isQueued), { id: 'files', multiple: true, accept: AUDIO });

/** @param {boolean} isQueued */
export function uploadList(isQueued) {
  const uploads = listedUploads(isQueued);
  return uploads.length > 0 && html`<ul id="uploads" class="card" aria-label=${t('Uploads')}>${uploads.map(uploadRow)}</ul>`;
}

/** @param {Upload} upload */
function uploadRow(upload) {
  const { id, title, stage, note, share } = upload;
  // Screen readers should not announce every per cent.
  return html`<li key=${id}>
    <div class="words">
      <b>${title}</b>
      <div aria-live=${stage === 'sending' ? 'off' : 'polite'}>
        ${stage === 'failed' || stage === 'damaged' ? html`<p class="problem">${icon('alarm')}${note}</p>` : html`<small>${note}</small>`}
      </div>
      ${stage === 'sending' && html`<span class="bar ${share === null ? 'pending' : ''}" style=${{ '--share': String(share ?? 1) }} />`}
    </div>
    ${stage === 'failed' && iconButton('repeat', `${t('Try again')}: ${title}`, () => retry(upload))}
    ${
      stage !== 'added' &&
      iconButton('close', `${stage === 'waiting' || stage === 'sending' ? t('Cancel') : t('Dismiss')}: ${title}`, () => dismiss(upload))
    }
  </li>`;
}
