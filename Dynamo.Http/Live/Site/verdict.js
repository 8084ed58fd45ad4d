// What an operator must know first: is something wrong, and what.

import { list, plural, duration } from './words.js';
import { stateOf } from './nodes.js';
import { judgeSites } from './sites.js';

/** The verdict of a node that has no cluster. Its warning names the cures. */
export const waiting = ({ node, status }) => ({
  level: 'warn',
  headline: `${node} waits for a cluster`,
  sentences: status.nodes.flatMap(({ node, report }) => (report?.warnings ?? []).map(text => `${node}: ${text}`)),
});

/** @returns The level (good, busy, warn or bad), a headline, and sentences. */
export function judge({ status, transfers }, ring) {
  const newcomers = status.nodes.filter(node => isNewcomer(node, ring));
  const nodes = status.nodes.filter(node => !newcomers.includes(node));
  const of = word => nodes.filter(node => stateOf(node).word === word).map(node => node.node);
  const [down, suspect] = [of('down'), of('suspect')];
  const answering = status.nodes.filter(node => node.answers).length;
  const sites = judgeSites(status);
  const said = [...sites.said, ...nodes.flatMap(node => troubles(node, answering)), ...thin(ring, nodes), ...warnings(status.nodes)];
  if (down.length > 0) said.push(`Restart ${list(down)} to catch up on missed writes. If permanently lost: dynamo admin replace.`);
  const news = [...sites.news];
  for (const { node, address, answers } of newcomers) {
    const isStaged = status.staged.some(change => change.node === node || change.by === node);
    if (!answers) said.push(`${node} has not joined, and is not responding. Start it, or remove it: dynamo admin force-remove ${node}.`);
    else if (!isStaged) news.push(`${node} holds no data, and waits for: dynamo admin join ${address}.`);
  }
  for (const { bucket, index, state, failure } of (status.indexes ?? []).filter(one => one.state !== 'current')) {
    const sentence = `The index ${index} of ${bucket} is ${state}${failure ? `: ${failure}` : ''}.`;
    (state === 'behind' || failure ? said : news).push(sentence);
  }
  if (status.staged.length > 0)
    news.push(`Staged: ${list(status.staged.map(({ node, change, by }) => `${change} ${node}${by ? ` by ${by}` : ''}`))}. Nothing moves before a commit (dynamo admin plan, dynamo admin commit).`);
  if (transfers.left > 0) news.push(`${transfers.left} of ${status.partitions} partitions have yet to reach their new owners.`);
  const lost = [...sites.lost, ...down.length > 0 ? [`${list(down)} ${down.length === 1 ? 'is' : 'are'} down`] : []];
  const level = lost.length > 0 || nodes.some(node => node.report?.storeFailure) ? 'bad' : said.length > 0 ? 'warn' : news.length > 0 ? 'busy' : 'good';
  const headline = lost.length > 0 ? lost.join('. ')
    : suspect.length > 0 ? `${list(suspect)} may be down`
    : level === 'bad' || level === 'warn' ? `All nodes${newcomers.length > 0 ? ' of the ring' : ''} are up, with warnings`
    : `${nodes.length === 1 ? 'The only node is' : `All ${nodes.length} nodes are`} up${transfers.left > 0 ? '; ring change in progress' : ''}${joining(newcomers)}`;
  return { level, headline, sentences: [...said, ...news] };
}

// Once its join is committed, a node is in the ring's table.
const isNewcomer = ({ node, status, partitions }, ring) =>
  status === 'joining' && partitions === 0 && !ring?.table.some(({ toCome }) => toCome.includes(node));

const joining = newcomers =>
  newcomers.length === 0 ? '' : `; ${list(newcomers.map(({ node }) => node))} ${newcomers.length === 1 ? 'waits' : 'wait'} to join`;

function troubles({ node, answers, unseenBy, report }, answering) {
  const said = [];
  if (!answers) said.push(`${node} is not responding${unseenBy.length === 0 ? '' : `, and ${unseenBy.length === answering ? 'no other node reaches it' : `${list(unseenBy)} cannot reach it`}`}.`);
  else if (unseenBy.length > 0) said.push(`${node} responds to this node, but ${list(unseenBy)} cannot reach it.`);
  if (report?.storeFailure) said.push(`${node} rejects writes: ${report.storeFailure}`);
  if (report?.clockOff) said.push(`The clock of ${node} is ${duration(Math.abs(report.clockLeadMs))} ${report.clockLeadMs < 0 ? 'behind' : 'ahead of'} the others (dynamo.clock.max-skew).`);
  if (report?.draining) said.push(`${node} is drained: it accepts no new requests.`);
  return said;
}

/** The same warning of several nodes is one sentence. */
function warnings(nodes) {
  const by = new Map();
  for (const { node, report } of nodes) for (const text of report?.warnings ?? []) by.set(text, [...by.get(text) ?? [], node]);
  return [...by].map(([text, names]) => `${text} (says ${list(names)})`);
}

/** Partitions with the fewest owners that answer. */
function thin(ring, nodes) {
  if (!ring) return [];
  const there = new Set(nodes.filter(node => node.answers).map(node => node.node));
  const owners = ring.table.map(partition => partition.owners.filter(owner => there.has(owner)).length);
  const fewest = Math.min(...owners);
  if (fewest >= ring.replicas) return [];
  const answering = fewest === 0 ? 'no owner answers' : `only ${fewest} of ${ring.replicas} owners answer${fewest === 1 ? 's' : ''}`;
  // A fallback is a node of the ring that does not own the partition.
  const hasFallback = nodes.filter(node => node.answers && node.partitions > 0).length > fewest;
  const writes = hasFallback ? 'fallbacks take the writes' : 'no other node can stand in';
  return [`In ${owners.filter(number => number === fewest).length} of ${ring.partitions} partitions ${answering}; ${writes}.`];
}
