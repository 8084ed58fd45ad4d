// Where a key lives, what each replica holds, and why a get answers what it does.

import { el, table, update } from './dom.js';
import { getJson } from './request.js';
import { nodeName } from './node-table.js';
import { duration, list, plural } from './words.js';

const MaxShown = 200;

/** @param found Told the key's partition, or null. */
export function explainOn(form, answer, found) {
  let asked = 0;
  form.addEventListener('submit', async event => {
    event.preventDefault();
    const { bucket, key, sort } = Object.fromEntries(new FormData(form));
    const turn = ++asked;
    // The answer to another key must not stand below this one: a silent replica costs seconds.
    update(answer, el('p', { class: 'calm' }, 'Querying replicas…'));
    found(null);
    const { said, partition } = await ask(bucket, key, sort);
    if (turn !== asked) return;
    update(answer, said);
    found(partition);
  });
}

async function ask(bucket, key, sort) {
  const failed = text => ({ said: [el('p', { class: 'failed' }, text)], partition: null });
  // A browser takes them for folders, also when they are encoded.
  if ([bucket, key].some(name => name === '.' || name === '..')) return failed('A browser cannot ask for a name that is "." or "..": use dynamo explain.');
  try {
    const query = sort ? `?${new URLSearchParams({ sort })}` : '';
    const document = await getJson(`admin/explain/${encodeURIComponent(bucket)}/${encodeURIComponent(key)}${query}`);
    return { said: explained(document), partition: document.partition };
  } catch (error) {
    return failed(error.message);
  }
}

const explained = ({ key, partition, token, n, r, replicas, words }) => [
  el('ul', { class: 'words' }, words.map(sentence => el('li', {}, sentence))),
  el('p', { class: 'calm' }, `${key.length > MaxShown ? `${key.slice(0, MaxShown)}…` : key} is in partition ${partition} (token ${token}), on ${plural(n, 'node')}; a get needs ${r}.`),
  el('div', { class: 'scroll', tabindex: 0, role: 'region', 'aria-label': 'Replicas' },
    table('Replicas of the key', ['Node', 'Role', 'Holds', 'Clock', 'Hints for', 'Last repair'], replicas.map(replica => [
      nodeName(replica.node), replica.primary ? 'primary' : 'fallback', holds(replica), el('code', {}, replica.clock ?? ''), list(replica.hintsFor ?? []),
      replica.lastRepairMs === undefined ? '' : `${replica.lastRepair}, ${duration(replica.lastRepairMs)} ago`,
    ]))),
];

function holds({ answers, siblings, tombstones }) {
  if (!answers) return 'unreachable';
  return siblings + tombstones === 0 ? 'nothing' : list([siblings && plural(siblings, 'value'), tombstones && plural(tombstones, 'tombstone')].filter(Boolean));
}
