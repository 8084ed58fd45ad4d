// The data browser: buckets, keys by prefix, a collection's items, and an index's matches.
// It only reads, and only on request.

import { byId, el, link, note, table } from './dom.js';
import { fullName, sortText } from './decoding.js';
import { bytesOf, escaped, keyText, percentEncoded, unescaped, visible } from './key-text.js';
import { keyList } from './key-list.js';
import { pageOf, PageSize } from './paging.js';
import { panel } from './panel.js';
import { getJson } from './request.js';
import { sortRange } from './sort-range.js';
import { showValues, values } from './values.js';
import { bytes, count, duration, list, plural } from './words.js';

const MaxBuckets = 500;
const [form, queryForm, lookupForm] = ['browse', 'query', 'lookup'].map(byId);
const [buckets, keys] = ['buckets', 'keys'].map(id => panel(byId(id)));

export function browse() {
  listOn(form, (bucket, { prefix }) => listing(bucket, keyText.parse(prefix)));
  listOn(queryForm, (bucket, fields) =>
    query(bucket, keyText.parse(fields.collection), { ...sortRange(fields), descending: fields.descending }));
  listOn(lookupForm, (bucket, { index, term }) => lookup(bucket, index, term));
  buckets.load(readBuckets);
}

/** @param sourceOf Takes the chosen bucket and the submitted fields, and returns the source of a list. */
function listOn(submitted, sourceOf) {
  submitted.addEventListener('submit', event => {
    event.preventDefault();
    if (!form.reportValidity()) return;
    const source = sourceOf(unescaped(form.elements.bucket.value), Object.fromEntries(new FormData(submitted)));
    values.clear();
    keys.open(pageOf(keys, source));
  });
}

async function readBuckets(signal) {
  const { buckets: stored, silent } = await getJson('admin/buckets', {}, signal);
  const all = stored.filter(bucket => !bucket.indexEntries);
  const entryBytes = stored.filter(bucket => bucket.indexEntries).reduce((sum, bucket) => sum + bucket.bytes, 0);
  const heads = ['Bucket', { number: 'Keys' }, { number: 'Size' }, 'Quorums', 'Conflicts', 'Default TTL'];
  return [
    all.length === 0 ? note('There are no buckets yet.')
      : el('div', { class: 'scroll' }, table('Buckets', heads, all.slice(0, MaxBuckets).map(bucketRow))),
    all.length > MaxBuckets && note(`${count(all.length - MaxBuckets)} more are not shown: enter a name below.`),
    entryBytes > 0 && note(`The entries of indexes take another ${bytes(entryBytes)}.`),
    silent.length > 0 && note(`Sizes are estimates: no response from ${list(silent)}.`),
  ];
}

const bucketRow = bucket => [
  link(escaped(bucket.bucket), () => selectBucket(bucket.bucket)),
  { number: count(bucket.keys) },
  { number: bytes(bucket.bytes) },
  ['n', 'r', 'w', 'pr', 'pw', 'dw'].filter(q => bucket[q]).map(q => `${q.toUpperCase()} ${bucket[q]}`).join(', '),
  bucket.linearizable ? 'linearizable' : bucket.conflicts,
  bucket.ttlMs ? duration(bucket.ttlMs) : 'none',
];

function selectBucket(bucket) {
  form.elements.bucket.value = escaped(bucket);
  form.elements.prefix.value = '';
  keys.focus();
  form.requestSubmit();
}

function selectCollection(bucket, key) {
  form.elements.bucket.value = escaped(bucket);
  queryForm.elements.collection.value = keyText.show(key);
  for (const name of ['prefix', 'from', 'to']) queryForm.elements[name].value = '';
  queryForm.elements.descending.value = 'false';
  queryForm.requestSubmit();
}

const listing = (bucket, prefix) => ({
  minItems: PageSize,
  async read(after, limit, signal) {
    if (isDots(bucket)) throw new Error('A browser cannot list this bucket: use dynamo list.');
    const page = await getJson(`${pathOf(bucket)}/keys`, { prefix, after, limit, items: true }, signal);
    return { ...page, items: [...page.keys.map(key => ({ key })), ...page.items] };
  },
  render({ items, number, isOnly }) {
    if (isOnly) items.sort((a, b) => fullName(bucket, a).localeCompare(fullName(bucket, b), 'en', { numeric: true }));
    return [
      el('h3', {}, plural(items.length, 'key'), isOnly ? null : ` on page ${number}, in hash order`),
      keyList(items.map(name => keyRow(bucket, name))),
    ];
  },
});

const query = (bucket, key, range) => ({
  // A short page is not filled up, because its values may be large.
  minItems: 1,
  read(after, limit, signal) {
    if (isDots(bucket) || isDots(key) || bytesOf(key).includes('\0')) {
      throw new Error('A browser cannot query this collection: use dynamo query.');
    }
    const path = `${pathOf(bucket)}/collections/${percentEncoded(key)}`;
    return getJson(path, { ...range, after, limit }, signal).catch(error => {
      if (!['from', 'to', 'below'].includes(error.cause?.field)) throw error;
      throw new Error(`${error.message}. On this page, Decode encodes numbers, and quotes mark a bound as text.`);
    });
  },
  render: ({ items, number, isOnly }) => [
    el('h3', {}, `${plural(items.length, 'item')} of ${keyText.show(key)}`, isOnly ? null : ` on page ${number}`),
    keyList(items.map(({ sort }) => el('li', {}, itemLink(bucket, key, sort)))),
  ],
});

const lookup = (bucket, index, term) => ({
  minItems: 1,
  read(after, limit, signal) {
    if (isDots(bucket) || isDots(index)) throw new Error('A browser cannot look up this index: use dynamo find.');
    return getJson(`${pathOf(bucket)}/indexes/${percentEncoded(index)}`, { term, after, limit }, signal);
  },
  async render({ items, number, isOnly }, signal) {
    // The index's status may know why nothing matches.
    const states = isOnly && items.length === 0 ? (await getJson(`${pathOf(bucket)}/indexes`, {}, signal)).indexes : [];
    const reason = states.find(state => state.index === index)?.note;
    return [
      el('h3', {}, `${plural(items.length, 'key')} with ${visible(term)} in ${index}`, isOnly ? null : ` on page ${number}`),
      reason && note(`Note: ${visible(reason)}.`),
      keyList(items.map(name => keyRow(bucket, name))),
    ];
  },
});

function keyRow(bucket, { key, sort }) {
  if (sort === undefined) return el('li', {}, link(keyText.show(key), () => showValues(bucket, { key })));
  return el('li', {}, link(keyText.show(key), () => selectCollection(bucket, key)), ' › ', itemLink(bucket, key, sort));
}

const itemLink = (bucket, key, sort) => link(sortText().show(sort), () => showValues(bucket, { key, sort }));

const pathOf = bucket => `buckets/${percentEncoded(bucket)}`;

// A browser resolves these names in a path, even if they are percent-encoded.
const isDots = name => ['.', '..'].includes(bytesOf(name));
