// Transfers, hints and anti-entropy: what the cluster does besides answering.

import { el, table } from './dom.js';
import { nodeName } from './node-table.js';
import { bytes, count, duration, list, plural } from './words.js';

const MaxUnreadable = 1000;

export function transfers({ transfers, status }) {
  const { left, silent } = transfers;
  const rows = [
    ...transfers.transfers.filter(one => !one.waiting).map(one => [
      nodeName(one.node), `${does(one)} partition ${one.partition} ${one.kind === 'receive' ? `from ${one.from ?? '–'}` : `to ${one.to ?? 'all owners'}`}`,
      el('progress', { value: one.progress, 'aria-label': `partition ${one.partition}` }), { number: `${bytes(one.bytesPerSecond)}/s` },
      one.remainingMs === undefined ? '' : `${duration(one.remainingMs)} left`,
    ]),
    // Hundreds may wait for the same thing.
    ...Object.values(Object.groupBy(transfers.transfers.filter(one => one.waiting), one => `${one.kind} ${one.waiting}`)).map(alike =>
      [el('span', { class: 'names' }, [...new Set(alike.map(one => one.node))].map(nodeName)), `${does(alike[0])} ${plural(alike.length, 'partition')}`, 'waiting', '', el('span', { class: 'wrap' }, alike[0].waiting)]),
  ];
  return [
    el('h3', {}, 'Transfers'),
    left === 0 ? null : el('p', {}, el('progress', { value: status.partitions - left, max: status.partitions, 'aria-label': 'the ring change' }), ` ${status.partitions - left} of ${status.partitions} partitions in place`),
    rows.length > 0 ? scrolling('Transfers', ['Node', 'Task', 'Progress', { number: 'Rate' }, 'Waiting for'], rows)
      : left === 0 ? el('p', { class: 'calm' }, 'No transfers in progress.') : null,
    silent.length > 0 ? el('p', { class: 'calm' }, `No response from ${list(silent)}.`) : null,
  ];
}

/** Many nodes and transfers must not push the rest off the screen. */
const scrolling = (caption, heads, rows) => el('div', { class: 'scroll', tabindex: 0, role: 'region', 'aria-label': caption }, table(caption, heads, rows));

const does = ({ kind }) => kind === 'receive' ? 'receiving' : 'handing off';

export function hints({ hints }) {
  const rows = hints.nodes.flatMap(({ node, for: held }) => Object.entries(held).map(([owner, number]) => [nodeName(node), nodeName(owner), { number: count(number) }]));
  return [
    el('h3', {}, 'Hints'),
    rows.length > 0 ? scrolling('Pending hints', ['Holder', 'Owner', { number: 'Writes' }], rows) : el('p', { class: 'calm' }, 'No pending hints.'),
  ];
}

export function antiEntropy({ antiEntropy }) {
  return [
    el('h3', {}, 'Anti-entropy'),
    scrolling('Anti-entropy by node', ['Node', 'Current peer', { number: 'Differences found' }], antiEntropy.map(({ node, with: peer, building, keysDiffering }) =>
      [nodeName(node), building ? 'Building hash trees' : peer ? nodeName(peer) : 'Idle', { number: count(keysDiffering) }])),
  ];
}

export function indexes({ status }) {
  if (!status.indexes) return [];
  const heads = ['Bucket', 'Index', 'Field', 'State', { number: 'Unreadable' }, 'Followers'];
  return [
    el('h3', {}, 'Indexes'),
    scrolling('Declared indexes', heads, status.indexes.map(index => [
      el('bdi', {}, index.bucket), index.index, el('bdi', {}, index.path), progressOf(index),
      { number: count(index.unreadable) + (index.unreadable >= MaxUnreadable ? '+' : '') },
      el('span', { class: 'names' }, index.followers.map(nodeName)),
    ])),
  ];
}

const progressOf = ({ state, keysRead, lagMs }) => state === 'building' ? `building, ${plural(keysRead, 'key')} read`
  : state === 'behind' && lagMs ? `behind by ${duration(lagMs)}` : state;
