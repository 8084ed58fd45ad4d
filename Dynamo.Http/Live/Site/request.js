/** Fetches JSON from this node. Throws an Error whose message can be shown to the user. */
export async function getJson(path, signal) {
  const response = await fetch(path, { signal, cache: 'no-store' }).catch(() => null);
  if (!response) throw new Error('The node that serves this page is unreachable.');
  const body = await response.json().catch(() => null);
  if (!response.ok || !body) throw new Error(body?.detail ?? `The request failed (HTTP ${response.status}).`);
  return body;
}
