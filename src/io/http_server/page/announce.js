// How does a recording get over the music? Without HTTPS a page has no microphone, so it takes what the phone's own recorder has made.

$('voice').onchange = async () => {
  const [file] = $('voice').files;
  $('voice').value = '';
  if (!file) return;
  setText($('announced'), `Sending ${file.name}…`);
  try {
    const path = await signed('POST', `/api/v1/announce${$('chime').checked ? '?chime' : ''}`);
    const { error } = await (await fetch(path, { method: 'POST', headers: { 'X-Lanradio': '1' }, body: file })).json();
    setText($('announced'), error ?? `The station has ${file.name}, and plays it next.`);
  } catch {
    setText($('announced'), 'The connection broke off. Choose the recording again.');
  }
};
