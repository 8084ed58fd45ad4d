// The siblings of one key.

import { byId, el, link, note } from './dom.js';
import { fullName } from './decoding.js';
import { explain } from './explain.js';
import { indentJson } from './json.js';
import { visible } from './key-text.js';
import { panel } from './panel.js';
import { getJson } from './request.js';
import { ticking } from './ticking.js';
import { bytes, duration } from './words.js';

export const values = panel(byId('siblings'));

export const showValues = (bucket, name) => values.open(async signal => {
  const got = await getJson('admin/preview', { bucket, ...name }, signal);
  return [
    el('h3', {}, fullName(bucket, name)),
    got.values.length === 0 && note('This key does not exist, was deleted or has expired.'),
    got.values.length > 1 && note(`${got.values.length} siblings, written concurrently`),
    el('ul', {}, got.values.map(card)),
  ];
}, link('Explain this key', () => explain(bucket, name)));

function card({ kind, text, truncated, ttlMs, bytes: size, contentType, contentEncoding }) {
  const facts = [kind, contentType, contentEncoding, size !== undefined && bytes(size)].filter(Boolean);
  return el('li', {},
    note(`${facts.join(' · ')} · `, ttlMs === undefined ? 'never expires' : expiry(Date.now() + ttlMs)),
    el('pre', { tabindex: 0 }, kind === 'binary' ? text.replace(/..(?!$)/g, '$& ') : visible(indentJson(text), '\t\r\n')),
    truncated ? note('Only the start is shown: use dynamo get for the whole value.') : null);
}

const expiry = time => ticking(() => {
  const left = time - Date.now();
  // A later write may have extended its life.
  const words = left > 0 ? `expires in ${duration(left)}` : `was due to expire ${duration(-left)} ago`;
  return `${words} (${new Date(time).toLocaleString()})`;
});
