// Lines over the last minutes. The values beside a chart are those of the moment that the pointer or the arrow keys are at, otherwise of now.

import { el, svg } from './dom.js';
import { hue } from './nodes.js';
import { count, duration, ms } from './words.js';

const [GapMs, height, foot] = [4000, 132, 18];

/** Left of the lines: the values of the grid. */
export const gutter = 46;

export const MaxWindowMs = 300_000;

/** The time that a chart shows: it grows with what the page has seen, up to five minutes. */
export const windowOf = points => [60_000, 120_000].find(time => points.length < 2 || points.at(-1).at - points[0].at <= time) ?? MaxWindowMs;

/** @param moment The index of the chosen point, or null for now. */
export function charts(points, names, width, moment) {
  const node = (name, of) => ({ name, hue: hue(name), node: name, of: point => of(point.nodes[name]) });
  const all = (name, style, of) => ({ name, style, of: point => of(point.all) });
  return [
    chart('Requests per second, by node', [...names.map(name => node(name, now => now?.perSecond)), all('failed', 'failed', now => now.failedPerSecond)], stacked, count),
    chart('Cluster latency', [all('p50', 'p50', now => now.p50Ms), all('p99', 'p99', now => now.p99Ms), all('p99.9', 'p999', now => now.p999Ms)], logarithmic, ms),
    chart('p99 by node', names.map(name => node(name, now => now?.p99Ms)), logarithmic, ms),
  ];

  function chart(title, series, scale, text) {
    const [end, time] = [points.at(-1)?.at ?? 0, windowOf(points)];
    const x = point => width - (width - gutter) * (end - point.at) / time;
    const { lines, ticks, y } = scale(points, series);
    const age = Date.now() - end;
    const [first, last] = age > GapMs ? ['earlier', `${duration(age)} ago`] : ['ago', 'now'];
    const at = points[moment ?? points.length - 1];
    return el('figure', { 'data-key': title },
      el('figcaption', {}, title),
      svg('svg', { width, height: height + foot, 'aria-hidden': 'true' },
        ticks.map(tick => svg('path', { class: 'grid', d: `M${gutter} ${y(tick)}H${width}` })),
        series.map((one, i) => svg('path', { class: `${lines[i].area ? 'area' : 'line'} ${one.style ?? ''}`, hue: one.hue, 'data-node': one.node, d: lines[i].path(x, y) })),
        moment === null || !at ? null : svg('path', { class: 'moment', d: `M${x(at)} 0V${height}` }),
        ticks.map(tick => svg('text', { x: gutter - 6, y: y(tick) + 4, 'text-anchor': 'end' }, text(tick))),
        svg('text', { x: gutter, y: height + 14 }, `${time / 60_000} min ${first}`),
        svg('text', { x: width, y: height + 14, 'text-anchor': 'end' }, last)),
      el('ul', { class: 'values' }, series.map(one => el('li', { 'data-node': one.node, hue: one.hue, class: one.style ?? 'node' }, one.name, ' ', el('b', {}, at && one.of(at) !== undefined ? text(one.of(at)) : '–')))));
  }
}

/** Each series on top of the one before, from 0; "failed" is a line of its own. */
function stacked(points, series) {
  const tops = points.map(() => 0);
  const lines = series.map(one => {
    if (one.style === 'failed') return line(points, points.map(point => one.of(point) || undefined));
    const from = [...tops];
    points.forEach((point, i) => tops[i] += one.of(point) ?? 0);
    return area(points, from, [...tops]);
  });
  const max = nice(Math.max(10, ...tops));
  return { lines, ticks: [0, max / 2, max], y: value => height - (height - 14) * value / max };
}

/** From a tenth of a millisecond: latencies differ by factors. */
function logarithmic(points, series) {
  const values = series.map(one => points.map(one.of).map(value => value > 0 ? value : undefined));
  const decades = Math.max(3, Math.ceil(Math.log10(Math.max(1, ...values.flat().filter(Boolean)) * 10)));
  return {
    lines: values.map(of => line(points, of)),
    ticks: Array.from({ length: decades + 1 }, (_, i) => 10 ** (i - 1)),
    y: value => height - (height - 14) * Math.max(0, Math.log10(value * 10)) / decades,
  };
}

const nice = max => [1, 2, 4, 6, 10].map(step => step * 10 ** Math.floor(Math.log10(max))).find(step => step >= max);

// A line has no part where no value came.
const runs = (points, values) => points.reduce((found, point, i) => {
  if (values[i] === undefined) return found;
  const isNew = i === 0 || values[i - 1] === undefined || point.at - points[i - 1].at > GapMs;
  isNew ? found.push([i]) : found.at(-1).push(i);
  return found;
}, []);

const trace = (run, points, values, x, y) => run.map(i => `${x(points[i]).toFixed(1)} ${y(values[i]).toFixed(1)}`).join('L');

const line = (points, values) => ({ path: (x, y) => runs(points, values).map(run => `M${trace(run, points, values, x, y)}h.1`).join('') });

const area = (points, from, to) => ({
  area: true,
  path: (x, y) => runs(points, to).map(run => `M${trace(run, points, to, x, y)}L${trace(run.toReversed(), points, from, x, y)}Z`).join(''),
});
