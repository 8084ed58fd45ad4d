// What this tab hears of the cluster: by the stream that all tabs share, or by one of its own where the browser has no shared workers.

import { connect } from './connection.js';

const SilenceMs = 4000;

/**
 * @param heard Told each view of the cluster, and whether it is the first after a lost connection.
 * @param silent Told again and again while none comes, with the time of the last.
 */
export function listen(heard, silent) {
  let last = Date.now();
  let isLost = false;
  const told = data => {
    const wasLost = isLost;
    isLost = data === null;
    if (isLost) return silent(last);
    last = Date.now();
    heard(JSON.parse(data), wasLost);
  };
  if (window.SharedWorker) {
    const worker = new SharedWorker('tabs.js', { type: 'module' });
    worker.port.onmessage = event => told(event.data);
    worker.onerror = () => connect(told);
  } else connect(told);
  setInterval(() => Date.now() - last > SilenceMs && silent(last), 1000);
}
