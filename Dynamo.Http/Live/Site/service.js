// Whether requests are still served: by the nodes that are up, and by the failures that the nodes have counted.

import { count, plural } from './words.js';

/** @returns Sentences for the red banner; empty until the ring is known. */
export function service({ status, traffic, defaultQuorum }, ring) {
  if (!ring) return '';
  const { perSecond, failedPerSecond } = traffic.all;
  const quorums = `the default quorums (R = ${defaultQuorum.r}, W = ${defaultQuorum.w})`;
  const failures = failedPerSecond > 0
    ? `In the last five seconds, ${inWindow(failedPerSecond)} of ${inWindow(perSecond)} requests failed, counting the nodes' own, such as for indexes.`
    : perSecond > 0 ? 'No request failed in the last five seconds.'
    : 'No requests came in the last five seconds.';
  const verdict = shortfall(status.nodes, ring, defaultQuorum, quorums) ?? (failedPerSecond > 0
    ? `Some requests fail, although enough nodes are up for ${quorums}.`
    : `Requests are still served: enough nodes are up for ${quorums}.`);
  return `${verdict} ${failures}`;
}

const inWindow = perSecond => count(Math.max(1, 5 * perSecond));

/** @returns What the nodes that respond cannot serve, or undefined. */
function shortfall(nodes, ring, { n, r, w }, quorums) {
  // Any node of the ring can stand in for an owner, except in listings and queries.
  const up = nodes.filter(node => node.answers && node.partitions > 0);
  const canRead = up.length >= r;
  const canWrite = up.filter(node => !node.report?.storeFailure).length >= w;
  if (!canRead && !canWrite) return `Reads and writes fail: too few nodes are up for ${quorums}.`;
  if (!canRead) return `Reads fail: too few nodes are up for ${quorums}. Puts and deletes that need no read are still served.`;

  const names = new Set(up.map(node => node.node));
  const owners = ring.table.map(partition => partition.owners.slice(0, n).filter(owner => names.has(owner)).length);
  const orphans = owners.filter(number => number === 0).length;
  const thin = owners.filter(number => number < r).length;
  const writes = canWrite ? 'Writes are still served.' : `Writes fail: too few nodes take them for ${quorums}.`;
  if (orphans > 0) return `The keys of ${plural(orphans, 'partition')} are out of reach, because none of their owners is up. ${writes}`;
  if (thin > 0) return `Gets are still served, but listings fail, and so do the queries of ${plural(thin, 'partition')}. ${writes}`;
  return canWrite ? undefined : `Reads are still served. ${writes}`;
}
