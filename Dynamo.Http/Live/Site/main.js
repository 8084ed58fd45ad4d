import { byId, el, table, update } from './dom.js';
import { browse } from './data.js';
import { chosen, mark, onChosen } from './chosen.js';
import { chooseMoments, remember, showHistory } from './history.js';
import { drawRing } from './ring.js';
import { explainOn } from './explain.js';
import { antiEntropy, hints, indexes, transfers } from './work.js';
import { hue, stateOf } from './nodes.js';
import { hub } from './hub.js';
import { judge, waiting } from './verdict.js';
import { count, duration, ms } from './words.js';
import { listen } from './stream.js';
import { nodeTable } from './node-table.js';
import { onDecodingChanged } from './decoding.js';
import { reloadPanels } from './panel.js';
import { getJson } from './request.js';
import { service } from './service.js';
import { sitesTable } from './sites.js';
import { showValues, values } from './values.js';
import { watchTop } from './top.js';

let [live, ring, explained] = [null, null, null];

// The time of the last event while the serving node is unreachable, and otherwise null.
let silentSince = null;

function show() {
  if (silentSince !== null) showSilence();
  else if (live) showVerdict();
  if (live) showCluster();
}

function showVerdict() {
  const { level, headline, sentences } = live.clusterId ? judge(live, ring) : waiting(live);
  say(level, headline, level === 'bad' ? service(live, ring) : '', sentences);
  document.title = `${level === 'bad' || level === 'warn' ? '⚠ ' : ''}${headline} – ${live.status.cluster}`;
  byId('elsewhere').hidden = true;
}

function showCluster() {
  const { status } = live;
  update(byId('cluster'), status.cluster);
  update(byId('served'), `served by ${live.node}`);
  update(byId('figures'), figures(live).map(([name, value]) => el('div', {}, el('dt', {}, name), el('dd', {}, value))));
  update(byId('legend'), status.nodes.map(node => el('li', { 'data-key': node.node }, legendOf(node))));
  update(byId('node-table'), [...nodeTable(live, coming()).childNodes]);
  update(byId('transfers'), transfers(live));
  update(byId('hints'), hints(live));
  update(byId('anti-entropy'), antiEntropy(live));
  update(byId('indexes'), indexes(live));
  // A status without links means that the node did not report them in time.
  if (status.links) {
    byId('sites').hidden = status.links.length === 0;
    update(byId('datacenters'), sitesTable(live));
  }
  showRing();
  showHistory(byId('plots'), byId('history'));
  mark();
}

const figures = ({ traffic: { all }, hints }) =>
  [['requests/s', count(all.perSecond)], ['failed/s', count(all.failedPerSecond)], ['p50', ms(all.p50Ms)], ['p99', ms(all.p99Ms)], ['hints held', count(hints.hints)]];

function say(level, headline, served, sentences) {
  byId('verdict').dataset.level = level;
  // A reader reads the headline aloud when it changes.
  update(byId('headline'), headline);
  update(byId('service'), served);
  update(byId('troubles'), sentences.map(sentence => el('li', {}, sentence)));
}

function coming() {
  const partitions = {};
  for (const { toCome } of ring?.table ?? []) for (const name of toCome) partitions[name] = (partitions[name] ?? 0) + 1;
  return partitions;
}

function legendOf(node) {
  const { word, sign } = stateOf(node);
  return el('button', { type: 'button', 'data-node': node.node, hue: hue(node.node), class: word }, el('span', { 'aria-hidden': 'true' }, sign), ` ${node.node}`, word === 'up' ? null : ` ${word}`);
}

function showRing() {
  if (!ring) return;
  drawRing(byId('dial'), ring, live.status.nodes, explained);
  showHub();
  if (byId('partitions').open)
    update(byId('partitions'), el('summary', {}, 'Partitions as a table'), table('Owners of each partition, in preference order', ['Partition', 'Owners', 'Future owners'],
      ring.table.map(({ partition, owners, toCome }) => [`${partition}`, owners.join(', '), toCome.join(', ')])));
}

const showHub = () => ring && update(byId('hub'), hub(live, ring, chosen()));

async function heard(news, isReconnected) {
  // Nothing on the page, not even the charts, is about this cluster.
  if (live && live.clusterId !== news.clusterId) return location.reload();
  const isSame = !isReconnected && ring && ring.epoch === news.status.epoch && ring.moving === news.status.moving;
  live = news;
  silentSince = null;
  remember(live);
  show();
  if (isReconnected) reloadPanels();
  if (isSame || !live.clusterId) return;
  const latest = await getJson('admin/ring').catch(() => null);
  if (!latest) return;
  ring = { ...latest, moving: news.status.moving };
  show();
}

function silent(since) {
  silentSince = since;
  show();
}

function showSilence() {
  say('lost', `${live ? `${live.node}, which serves this page,` : 'The node'} is unreachable`,
    'This page cannot tell whether other nodes still serve requests.', [`Reconnecting. This data is ${duration(Date.now() - silentSince)} old.`]);
  document.title = '⚠ disconnected';
  const others = (live?.status.nodes ?? []).filter(node => node.node !== live.node && node.report?.http);
  if (others.length === 0) return;
  byId('elsewhere').hidden = false;
  update(byId('elsewhere'), 'Open this page on another node: ', others.flatMap((node, i) => [i ? ', ' : '', el('a', { href: node.report.http }, node.node)]));
}

function pointAt(partition) {
  explained = partition;
  showRing();
  mark();
}

function goToValues(bucket, name) {
  values.focus();
  showValues(bucket, name);
}

onChosen(showHub);
onDecodingChanged(reloadPanels);
chooseMoments(byId('plots'), () => showHistory(byId('plots'), byId('history')));
explainOn(pointAt, goToValues);
for (const details of document.querySelectorAll('details')) details.addEventListener('toggle', show);
new ResizeObserver(show).observe(byId('plots'));
listen(heard, silent);
browse();
watchTop();
