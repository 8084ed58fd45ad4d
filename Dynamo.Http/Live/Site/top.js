// The busiest and largest keys. Each refresh asks all members, so it runs only while the lists are open and visible.
import { byId, el, table, update } from './dom.js';
import { fullName, onDecodingChanged } from './decoding.js';
import { getJson } from './request.js';
import { escaped, keyOfHex } from './key-text.js';
import { bytes, count, list } from './words.js';

const RefreshMs = 5000;

const lists = [
  ['requests', 'Keys with the most requests', 'Key', 'Requests', count],
  ['bytes', 'Keys with the most bytes', 'Key', 'Read and written', bytes],
  ['largest', 'Largest records', 'Key', 'Size', bytes],
  ['siblings', 'Records with the most siblings', 'Key', 'Siblings', count],
  ['buckets', 'Requests by bucket', 'Bucket', 'Requests', count],
  ['credentials', 'Requests by credential', 'Credential', 'Requests', count],
  ['refused', 'Refusals by credential', 'Credential', 'Refused', count],
];

let isLoading = false;

export function watchTop() {
  byId('top-details').addEventListener('toggle', refresh);
  onDecodingChanged(refresh);
  setInterval(refresh, RefreshMs);
}

async function refresh() {
  if (isLoading || document.hidden || !byId('top-details').open) return;
  isLoading = true;
  update(byId('top-lists'), await getJson('admin/top').then(tables).catch(error => el('p', { class: 'failed' }, error.message)));
  isLoading = false;
}

const tables = top => [
  lists.filter(([field]) => top[field].length > 0).map(([field, caption, subject, unit, format]) =>
    table(caption, [subject, { number: unit }], top[field].map(row => [nameOf(row), { number: format(row.value) }]))),
  top.requests.length === 0 ? el('p', { class: 'calm' }, 'No key was read or written in the last minute.') : null,
  top.silent.length > 0 ? el('p', { class: 'calm' }, `Not counted: no response from ${list(top.silent)}.`) : null,
];

function nameOf({ name, bucket, key, keyIsHex, sort, sortIsHex }) {
  if (name !== undefined) return escaped(name);
  return fullName(bucket, { key: keyIsHex ? keyOfHex(key) : key, sort: sortIsHex ? keyOfHex(sort) : sort });
}
