import { el, table } from './dom.js';
import { hue, stateOf } from './nodes.js';
import { bytes, count, duration, ms, share } from './words.js';

// What an operator looks for first is what a phone shows.
const heads = ['Node', 'State', ...['Requests/s', 'p99', 'Hints held', 'Warnings', 'Keys', 'Data', 'Partitions', 'Share', 'Uptime'].map(number => ({ number })), 'Address'];

export const nodeName = name => el('span', { class: 'node', hue: hue(name) }, name);

/** @param coming How many partitions each node has yet to receive. */
export function nodeTable({ status, traffic }, coming) {
  return table('Nodes of the cluster', heads, troubleFirst(status.nodes).map(node => {
    const { word, sign } = stateOf(node);
    const { report } = node;
    const now = traffic.nodes[node.node];
    const number = text => ({ number: report ? text() : '–' });
    return {
      attributes: { 'data-node': node.node, 'data-key': node.node },
      cells: [
        nodeName(node.node),
        el('span', { class: `state ${word}` }, el('span', { 'aria-hidden': 'true' }, sign), ` ${word}${report?.draining ? ', drained' : ''}`),
        number(() => count(now?.perSecond ?? 0)), number(() => ms(now?.p99Ms ?? 0)), number(() => count(report.hints)), number(() => count(problems(report))),
        number(() => count(report.keys)), number(() => bytes(report.bytes)),
        { number: `${count(node.partitions)}${coming[node.node] ? ` +${count(coming[node.node])}` : ''}` }, { number: share(node.share) },
        number(() => duration(report.uptimeMs)), node.address,
      ],
    };
  }));
}

// In a short table the rows keep their places.
const troubleFirst = nodes => nodes.length <= 10 ? nodes : nodes.toSorted((a, b) => rank(a) - rank(b));
const rank = node => ['down', 'suspect'].includes(stateOf(node).word) ? 0 : problems(node.report) > 0 || node.report.draining ? 1 : 2;

const problems = report => report.warnings.length + (report.storeFailure ? 1 : 0) + (report.clockOff ? 1 : 0);
