// Linked data centres. A site that is incomplete, given up or held says so in its nodes' warnings.

import { el, table } from './dom.js';
import { bytes, duration } from './words.js';

// A heartbeat that meets one dead node of the peer fails too, but the next one succeeds.
const LOST_AFTER_MS = 5000;

// A node warns of a recovery point from the same age on.
const BEHIND_AFTER_MS = 30_000;

// Any other state needs attention.
const LEVELS = new Map([['up', 'good'], ['seeding', 'busy'], ['comparing', 'busy']]);

/** @returns The link's state in words, its level (good, busy, warn or bad), and what it waits for. */
function judgeLink({ state, failure, seeding, lagMs, waitsFor }) {
  const isLost = state === 'down' && failure !== 'connecting' && !(lagMs < LOST_AFTER_MS);
  const word = state === 'down' && !isLost ? 'connecting' : state;
  const isBehind = lagMs > BEHIND_AFTER_MS && !seeding;
  const level = isLost ? 'bad' : failure || isBehind ? 'warn' : LEVELS.get(word) ?? 'warn';
  return { word: word === 'up' && isBehind ? 'behind' : word, level, notes: [failure ?? waitsFor].filter(note => note && note !== word) };
}

/** @returns Headlines of lost sites, sentences that need attention, and sentences about work in progress. */
export function judgeSites({ cluster, seeding, links = [] }) {
  const [lost, said, news] = [[], [], seeding ? [`This data centre, ${cluster}, is being seeded.`] : []];
  for (const link of links) {
    const { word, level, notes } = judgeLink(link);
    if (level === 'bad') lost.push(link.failure?.endsWith('does not respond') ? `Data centre ${link.datacenter} is unreachable` : `The link to ${link.datacenter} is down`);
    if (level !== 'good') (level === 'busy' ? news : said).push(`The link to ${link.datacenter}: ${[word, ...notes].join('; ')}.`);
  }
  return { lost, said, news };
}

export function sitesTable({ status: { links = [] } }) {
  // Rounded down, so that the promise holds.
  const time = point => point ? `${point.slice(0, 19).replace('T', ' ')} UTC` : 'not known yet';
  const heads = ['Data centre', 'Link', 'Has our writes before', { number: 'Lag' }, 'We have its writes before', { number: 'Journal to send' }];
  return table('Recovery points', heads, links.map(link => {
    const { word, level } = judgeLink(link);
    return {
      attributes: { 'data-key': link.datacenter, 'data-level': level },
      cells: [
        link.datacenter, el('span', { class: 'state' }, el('span', { 'aria-hidden': 'true' }, { bad: '✕', warn: '◐' }[level] ?? '●'), ` ${word}`),
        time(link.recoveryPoint), { number: link.lagMs === undefined ? '–' : duration(link.lagMs) },
        time(link.receivedUpTo), { number: bytes(link.backlogBytes) },
      ],
    };
  }));
}
