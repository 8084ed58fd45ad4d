// Where a key lives, what each replica holds, and why a get answers what it does.

import { byId, el, link, note, table } from './dom.js';
import { fullName, sortText } from './decoding.js';
import { escaped, keyText, unescaped } from './key-text.js';
import { nodeName } from './node-table.js';
import { panel } from './panel.js';
import { getJson } from './request.js';
import { ago } from './ticking.js';
import { list, plural } from './words.js';

const MaxShown = 200;
const form = byId('question');
const answer = panel(byId('answer'));

/**
 * @param found Told the key's partition, or null.
 * @param showValues Takes a bucket and a name, and opens them in the data browser.
 */
export function explainOn(found, showValues) {
  form.addEventListener('submit', event => {
    event.preventDefault();
    const fields = Object.fromEntries(new FormData(form));
    const bucket = unescaped(fields.bucket);
    const name = { key: keyText.parse(fields.key), sort: fields.sort ? sortText().parse(fields.sort) : undefined };
    answer.open(async signal => {
      found(null);
      const explanation = await getJson('admin/explain', { bucket, ...name }, signal);
      found(explanation.partition);
      return explained(fullName(bucket, name), explanation);
    }, link('Show its values', () => showValues(bucket, name)));
  });
}

/** Enters a key into the form, and submits it. */
export function explain(bucket, { key, sort }) {
  form.elements.bucket.value = escaped(bucket);
  form.elements.key.value = keyText.show(key);
  form.elements.sort.value = sort === undefined ? '' : sortText().show(sort);
  answer.focus();
  form.requestSubmit();
}

const explained = (name, { partition, token, n, r, replicas, words }) => [
  el('ul', { class: 'words' }, words.map(sentence => el('li', {}, sentence))),
  note(`${shortened(name)} is in partition ${partition} (token ${token}), on ${plural(n, 'node')}; a get needs ${r}.`),
  el('div', { class: 'scroll', tabindex: 0, role: 'region', 'aria-label': 'Replicas' },
    table('Replicas of the key', ['Node', 'Role', 'Holds', 'Clock', 'Last repair'], replicas.map(replicaRow))),
];

const shortened = name => name.length > MaxShown ? `${name.slice(0, MaxShown)}…` : name;

const replicaRow = replica => [
  nodeName(replica.node),
  replica.primary ? 'primary' : 'fallback',
  holds(replica),
  el('code', {}, replica.clock ?? ''),
  replica.lastRepairMs === undefined ? '' : [`${replica.lastRepair}, `, ago(Date.now() - replica.lastRepairMs)],
];

function holds({ answers, siblings, tombstones, hintsFor }) {
  if (!answers) return 'unreachable';
  const held = [
    siblings > 0 && plural(siblings, 'value'),
    tombstones > 0 && plural(tombstones, 'tombstone'),
    ...hintsFor.map(owner => `a hint for ${owner}`),
  ];
  return list(held.filter(Boolean)) || 'nothing';
}
