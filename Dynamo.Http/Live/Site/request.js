import { percentEncoded } from './key-text.js';

// Above the node's own timeouts, whose errors say more.
const TimeoutMs = 15_000;

/**
 * Fetches JSON from this node, and adds the response's stale mark as mayBeStale.
 * Throws an Error whose message can be shown to the user, and whose cause is the node's problem document.
 * @param parameters Of the query; they may be binary keys. Undefined ones are left out.
 */
export async function getJson(path, parameters = {}, signal = undefined) {
  const query = Object.entries(parameters)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}=${percentEncoded(value)}`);
  const timeout = AbortSignal.timeout(TimeoutMs);
  const options = { signal: signal ? AbortSignal.any([signal, timeout]) : timeout, cache: 'no-store' };
  const response = await fetch(`${path}?${query.join('&')}`, options).catch(() => null);
  const body = await response?.json().catch(() => null);
  if (!body && timeout.aborted) throw new Error(`The node that serves this page did not respond within ${TimeoutMs / 1000} s.`);
  if (!response) throw new Error('The node that serves this page is unreachable.');
  if (!response.ok || !body) throw new Error(body?.detail ?? `The request failed (HTTP ${response.status}).`, { cause: body });
  return { ...body, mayBeStale: response.headers.has('X-Dynamo-Stale') };
}
