// Announcements. Without HTTPS a page has no microphone, so it uploads a file from the phone's own recorder.

$('voice').onchange = async () => {
  const [file] = $('voice').files;
  $('voice').value = '';
  if (!file) return;
  setText($('announced'), `Sending ${file.name}…`);
  try {
    const path = await signed('POST', `/api/v1/announce${$('chime').checked ? '?chime' : ''}`);
    const { error } = await (await fetch(path, { method: 'POST', headers: { 'X-Lanradio': '1' }, body: file })).json();
    setText($('announced'), error ?? `Sent ${file.name}. It will play next.`);
  } catch {
    setText($('announced'), 'The connection was lost. Choose the recording again.');
  }
};

function showAnnouncements({ announcements }) {
  $('cancel').hidden = !announcements;
  setText($('cancel'), announcements > 1 ? `Stop ${announcements} announcements` : 'Stop the announcement');
}

$('cancel').onclick = () => {
  setText($('announced'), '');
  ask('announce/cancel', {}, queue => {
    const isOther = queue.announcements > 0;
    queue.announcements = 0;
    return isOther;
  });
};
