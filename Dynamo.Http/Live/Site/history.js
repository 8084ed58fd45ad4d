// The requests of the last minutes, as this page has seen them, and the moment that the charts show.

import { el, table, update } from './dom.js';
import { charts, gutter, MaxWindowMs, windowOf } from './charts.js';
import { count, ms } from './words.js';
import { mark } from './chosen.js';

const RowEvery = 10;
const points = [];
let [names, moment] = [[], null];

export function remember({ status, traffic }) {
  names = status.nodes.map(node => node.node);
  points.push({ at: Date.now(), ...traffic });
  // An older point would be drawn left of the axis.
  while (points.at(-1).at - points[0].at > MaxWindowMs) {
    points.shift();
    // A moment that is looked at moves with its point.
    if (moment !== null) moment = Math.max(0, moment - 1);
  }
}

export function showHistory(plots, details) {
  const columns = getComputedStyle(plots).gridTemplateColumns.split(' ');
  update(plots, charts(points, names, Math.floor(parseFloat(columns[0])), moment));
  if (details.open) update(details, el('summary', {}, 'Requests as a table'), rows());
}

function rows() {
  const time = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' });
  const shown = points.filter((_, i) => (points.length - 1 - i) % RowEvery === 0).reverse();
  return table(`Requests of the cluster, every ${RowEvery} seconds`, ['Time', ...['Requests/s', 'Failed/s', 'p50', 'p99', 'p99.9'].map(number => ({ number }))],
    shown.map(({ at, all }) => [time.format(at), ...[count(all.perSecond), count(all.failedPerSecond), ms(all.p50Ms), ms(all.p99Ms), ms(all.p999Ms)].map(number => ({ number }))]));
}

/** The pointer, and the arrow keys when the charts have the focus, choose a moment in all of them. */
export function chooseMoments(plots, show) {
  const go = to => {
    moment = to;
    show();
    mark();
  };
  plots.addEventListener('pointermove', e => {
    const drawing = e.target.closest('svg')?.getBoundingClientRect();
    if (!drawing || points.length === 0) return;
    const at = points.at(-1).at - (drawing.right - e.clientX) / (drawing.width - gutter) * windowOf(points);
    go(points.reduce((best, point, i) => Math.abs(point.at - at) < Math.abs(points[best].at - at) ? i : best, 0));
  });
  plots.addEventListener('pointerleave', () => go(null));
  plots.addEventListener('blur', () => go(null));
  plots.addEventListener('keydown', e => {
    const step = { ArrowLeft: -1, ArrowRight: 1 }[e.key];
    if (!step || points.length === 0) return;
    e.preventDefault();
    const next = (moment ?? points.length - 1) + step;
    go(next >= points.length - 1 ? null : Math.max(0, next));
  });
}
