// Member p0, in the browser.
import { Committee, createBroadcaster } from 'quorumcast/protocols';
import { Links } from './links.js';

const LINES_MAX = 200;

function show(list, text) {
  list.append(Object.assign(document.createElement('li'), { textContent: text }));
  if (list.children.length > LINES_MAX) list.firstElementChild.remove();
}

const links = new Links();
const accusations = new Set();
const member = createBroadcaster({
  name: 'websocket example',
  committee: new Committee(4, 1),
  self: 0,
  send: links.send,
  onDeliver: ({ sender, seq, payload }) =>
    show(document.querySelector('#delivered'), `p${sender}#${seq}: ${new TextDecoder().decode(payload)}`),
  onGap: ({ sender, fromSeq, nextSeq }) =>
    show(document.querySelector('#delivered'), `p${sender}#${fromSeq} to #${nextSeq - 1} were missed`),
  onFault: ({ accused, code }) => {
    const text = `p${accused}: ${code}`;
    if (!accusations.has(text)) show(document.querySelector('#faults'), text);
    accusations.add(text);
  },
});
links.onPacket = member.receive;

// The address has a port and a secret for each peer. A reloaded page has forgotten its votes, so it must not use them again.
const peers = [...new URLSearchParams(location.hash.slice(1)).values()].map((peer) => peer.split('-'));
history.replaceState(null, '', location.pathname);
document.querySelector(peers.length === 3 ? 'main' : '#expired').hidden = false;
for (const [at, [port, secret]] of peers.entries())
  links.dial(at + 1, { url: `ws://127.0.0.1:${Number(port)}`, secret });

document.querySelector('form').onsubmit = (event) => {
  event.preventDefault();
  member.broadcast(event.target.elements.text.value);
  event.target.reset();
};
