// The middle of the ring: the figures of the chosen node, or of the whole ring.

import { el } from './dom.js';
import { hue, stateOf } from './nodes.js';
import { count, ms, plural, share } from './words.js';

export function hub({ status, traffic }, ring, name) {
  const node = status.nodes.find(one => one.node === name);
  if (!node) return [el('strong', {}, count(ring.partitions)), el('span', {}, 'partitions'), el('span', {}, `${plural(ring.replicas, 'replica')}, epoch ${ring.epoch}`),
    status.moving > 0 ? el('span', { class: 'moving' }, `${status.moving} moving`) : null];
  const [{ word }, { report }, now] = [stateOf(node), node, traffic.nodes[name]];
  const first = ring.table.filter(partition => partition.owners[0] === name).length;
  return [
    el('strong', { class: 'node', hue: hue(name) }, name), el('span', {}, word),
    el('span', {}, `owns ${node.partitions}, first in ${first}`), el('span', {}, `${share(node.share)} of the data`),
    report ? el('span', {}, plural(report.keys, 'key')) : null, report ? el('span', {}, `${count(now?.perSecond ?? 0)}/s, p99 ${ms(now?.p99Ms ?? 0)}`) : null,
  ];
}
