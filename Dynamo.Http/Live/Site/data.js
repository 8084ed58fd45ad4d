// The data browser: buckets, keys by prefix, a collection's items, an index's matches, and a key's siblings.
// It only reads, and only on request.

import { byId, el, table, update } from './dom.js';
import { indentJson } from './json.js';
import { getJson } from './request.js';
import { decode } from './sort-keys.js';
import { bytes, count, duration, list, plural } from './words.js';

const [MaxBuckets, PageSize] = [500, 100];
const [form, queryForm, lookupForm] = ['browse', 'query', 'lookup'].map(byId);
const [buckets, keys, values] = ['buckets', 'keys', 'siblings'].map(id => panel(byId(id)));

// The collection that was last selected in the list. The form holds only its name, which is not a binary key's bytes.
let selected = '';

// When the table of buckets was loaded, and the note below it that gives its age. The table does not refresh itself.
let countedAt = Date.now();
const age = el('p', { id: 'buckets-age', class: 'calm' });

export function browse() {
  form.addEventListener('submit', event => {
    event.preventDefault();
    values(() => []);
    showKeys(form.elements.bucket.value, form.elements.prefix.value);
  });
  queryForm.addEventListener('submit', event => {
    event.preventDefault();
    if (!form.reportValidity()) return;
    const { collection, ...fields } = Object.fromEntries(new FormData(queryForm));
    const options = Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== ''));
    values(() => []);
    showItems(form.elements.bucket.value, collection === keyName(selected) ? selected : collection, options);
  });
  lookupForm.addEventListener('submit', event => {
    event.preventDefault();
    if (!form.reportValidity()) return;
    values(() => []);
    showMatches(form.elements.bucket.value, lookupForm.elements.index.value, lookupForm.elements.term.value);
  });
  byId('decode').addEventListener('change', () => queryForm.elements.collection.value && queryForm.requestSubmit());
  byId('reload').addEventListener('click', showBuckets);
  showBuckets();
  setInterval(showAge, 1000);
}

/** Returns a function that loads content into an element. Each load aborts the one before. */
function panel(element) {
  let current = null;
  return async load => {
    current?.abort();
    const { signal } = current = new AbortController();
    // The focused button is about to be removed.
    if (element.contains(document.activeElement)) element.focus();
    element.replaceChildren(note('Loading…'));
    const content = await Promise.resolve(load(signal)).catch(error => [el('p', { class: 'failed' }, error.message)]);
    if (!signal.aborted) element.replaceChildren(...content.filter(Boolean));
  };
}

const showBuckets = () => buckets(async signal => {
  const { buckets: stored, silent } = await getJson('admin/buckets', signal);
  countedAt = Date.now();
  showAge();
  const all = stored.filter(bucket => !bucket.indexEntries);
  const entryBytes = stored.filter(bucket => bucket.indexEntries).reduce((sum, bucket) => sum + bucket.bytes, 0);
  const heads = ['Bucket', { number: 'Keys' }, { number: 'Size' }, 'Quorums', 'Conflicts', 'Default TTL'];
  return [
    all.length === 0 ? note('There are no buckets yet.')
      : el('div', { class: 'scroll' }, table('Buckets', heads, all.slice(0, MaxBuckets).map(bucketRow))),
    age,
    all.length > MaxBuckets && note(`${count(all.length - MaxBuckets)} more are not shown: enter a name below.`),
    entryBytes > 0 && note(`The entries of indexes take another ${bytes(entryBytes)}.`),
    silent.length > 0 && note(`Sizes are estimates: no response from ${list(silent)}.`),
  ];
});

function showAge() {
  const elapsed = Math.max(0, Date.now() - countedAt);
  update(age, `Counted ${duration(elapsed)} ago. "Refresh buckets" counts again.`);
}

const bucketRow = bucket => [
  link(visible(bucket.bucket), () => {
    form.elements.bucket.value = bucket.bucket;
    form.elements.prefix.value = '';
    values(() => []);
    showKeys(bucket.bucket, '');
  }),
  { number: count(bucket.keys) },
  { number: bytes(bucket.bytes) },
  ['n', 'r', 'w', 'pr', 'pw', 'dw'].filter(q => bucket[q]).map(q => `${q.toUpperCase()} ${bucket[q]}`).join(', '),
  bucket.linearizable ? 'linearizable' : bucket.conflicts,
  bucket.ttlMs ? duration(bucket.ttlMs) : 'none',
];

const showKeys = (bucket, prefix, after = '') => keys(async signal => {
  if (isDots(bucket)) throw new Error('A browser cannot list this bucket: use dynamo list.');
  const found = [];
  let next = after;
  // Any page may be short or empty.
  while (next !== undefined && found.length < PageSize) {
    const query = new URLSearchParams({ prefix, after: next, limit: PageSize - found.length, items: true });
    const page = await getJson(`buckets/${encodeURIComponent(bucket)}/keys?${query}`, signal);
    found.push(...page.keys.map(key => ({ key })), ...page.items);
    next = page.next;
  }
  const isComplete = !after && !next;
  if (isComplete) found.sort((a, b) => fullName(a).localeCompare(fullName(b), 'en', { numeric: true }));
  return [
    el('h3', {}, `${plural(found.length, 'key')}${isComplete ? '' : ' on this page, in hash order'}`),
    el('ul', {}, found.map(name => keyRow(bucket, name))),
    next && link('Next page', () => showKeys(bucket, prefix, next)),
  ];
});

function keyRow(bucket, { key, sort }) {
  const open = () => showValues(bucket, { key, sort });
  if (sort === undefined) return el('li', {}, link(keyName(key), open));
  return el('li', {}, link(keyName(key), () => selectCollection(bucket, key)), ' › ', link(sortName(sort), open));
}

function selectCollection(bucket, key) {
  selected = key;
  form.elements.bucket.value = bucket;
  const decodes = byId('decode').checked;
  queryForm.reset();
  byId('decode').checked = decodes;
  queryForm.elements.collection.value = keyName(key);
  queryForm.requestSubmit();
}

const showItems = (bucket, key, options, after = '') => keys(async signal => {
  if (isDots(bucket) || isDots(key) || encoded(key).includes('%00')) {
    throw new Error('A browser cannot query this collection: use dynamo query.');
  }
  const path = `buckets/${encodeURIComponent(bucket)}/collections/${encoded(key)}`;
  const { items, next, mayBeStale } = await itemsPage(path, options, after, signal);
  return [
    el('h3', {}, `${plural(items.length, 'item')} of ${keyName(key)}${after || next ? ' on this page' : ''}`),
    mayBeStale && note('This page missed its quorum, and may be stale.'),
    el('ul', {}, items.map(({ sort }) => el('li', {}, link(sortName(sort), () => showValues(bucket, { key, sort }))))),
    next && link('Next page', () => showItems(bucket, key, options, next)),
  ];
});

const showMatches = (bucket, index, term, after = '') => keys(async signal => {
  if (isDots(bucket) || isDots(index)) throw new Error('A browser cannot look up this index: use dynamo find.');
  const indexes = `buckets/${encodeURIComponent(bucket)}/indexes`;
  const { items, next } = await itemsPage(`${indexes}/${encodeURIComponent(index)}`, { term }, after, signal);
  // The index's status may know why nothing matches.
  const states = items.length === 0 && !after ? (await getJson(indexes, signal)).indexes : [];
  const reason = states.find(state => state.index === index)?.note;
  return [
    el('h3', {}, `${plural(items.length, 'key')} with ${visible(term)} in ${index}${after || next ? ' on this page' : ''}`),
    reason && note(`Note: ${visible(reason)}.`),
    el('ul', {}, items.map(({ key, sort }) => keyRow(bucket, { key, sort }))),
    next && link('Next page', () => showMatches(bucket, index, term, next)),
  ];
});

/** The next page of a query or lookup that has items, or the last one. */
async function itemsPage(path, options, after, signal) {
  let page = { items: [], next: after };
  // A page may be empty. A short one is not filled up, because its values may be large.
  while (page.items.length === 0 && page.next !== undefined) {
    page = await getJson(`${path}?${new URLSearchParams({ ...options, after: page.next, limit: PageSize })}`, signal);
  }
  return page;
}

const showValues = (bucket, name) => values(async signal => {
  const sort = name.sort === undefined ? '' : `&sort=${encoded(name.sort)}`;
  const got = await getJson(`admin/preview?bucket=${encodeURIComponent(bucket)}&key=${encoded(name.key)}${sort}`, signal);
  return [
    el('h3', {}, fullName(name)),
    got.values.length === 0 && note('This key was deleted or has expired.'),
    got.values.length > 1 && note(`${got.values.length} siblings, written concurrently`),
    el('ul', {}, got.values.map(card)),
  ];
});

function card({ kind, text, truncated, ttlMs, bytes: size, contentType, contentEncoding }) {
  const expiry = ttlMs === undefined ? 'never expires'
    : `expires in ${duration(ttlMs)} (${new Date(Date.now() + ttlMs).toLocaleString()})`;
  const facts = [kind, contentType, contentEncoding, size !== undefined && bytes(size), expiry];
  return el('li', {},
    note(facts.filter(Boolean).join(' · ')),
    el('pre', { tabindex: 0 }, kind === 'binary' ? text.replace(/..(?!$)/g, '$& ') : visible(indentJson(text), '\t\r\n')),
    truncated ? note('Only the start is shown: use dynamo get for the whole value.') : null);
}

function link(text, clicked) {
  const button = el('button', { type: 'button', class: 'link' }, text);
  button.addEventListener('click', clicked);
  return button;
}

const note = text => el('p', { class: 'calm' }, text);

const code = character => character.charCodeAt(0).toString(16).padStart(2, '0');

const hex = (base64, prefix) => [...atob(base64)].map(byte => prefix + code(byte)).join('');

export const visible = (text, kept = '') => text.replace(/\p{Cc}/gu, c => kept.includes(c) ? c : `\\x${code(c)}`)
  .replace(/\p{Bidi_Control}/gu, c => `\\u${code(c).padStart(4, '0')}`);

const keyName = key => key.base64 ? `0x${hex(key.base64, '')}` : visible(key);

const sortName = sort => byId('decode').checked && !sort.base64 ? visible(decode(sort)) : keyName(sort);

const fullName = ({ key, sort }) => sort === undefined ? keyName(key) : `${keyName(key)} › ${keyName(sort)}`;

const encoded = key => key.base64 ? hex(key.base64, '%') : encodeURIComponent(key);

// A browser resolves these names in a path, even if they are percent-encoded.
const isDots = name => name === '.' || name === '..';
