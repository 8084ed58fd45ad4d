// A small AkkaDynamo client for JSON values, over HTTP. See docs/use/python-and-node.md.
import { setTimeout as sleep } from 'node:timers/promises';

const RETRYABLE = [429, 503, 504];
const READ_OPTIONS = ['sort', 'n', 'r', 'pr', 'timeout', 'require-linearizable'];
const UPDATE_ATTEMPTS = 20;
// Asks for a key's values in a wrapper. Nodes before 0.15.0 know the wrapper as application/json.
const ACCEPT = 'application/vnd.dynamo.key+json, application/json;q=0.9';
const siblingsOf = document => (document.values ?? []).map(value => JSON.parse(value)).concat(document.data ?? []);

/** The option that keeps the expiry of what was read. The TTL of a single value is in a header. */
function remainingTtl(document, response) {
  if (siblingsOf(document).length === 0) return {};
  const single = response.headers.get('X-Dynamo-TTL-Ms');
  const ttls = single ? [Number(single)] : (document.metadata ?? [{}]).map(metadata => metadata.ttlMs);
  return { ttl: ttls.every(Boolean) ? `${Math.max(1000, ...ttls)}ms` : 'never' };
}

export class DynamoError extends Error {
  constructor({ status, code, field, detail, mayHaveTakenEffect = status >= 500 }) {
    super(detail);
    Object.assign(this, { status, code, field, mayHaveTakenEffect });
  }
}

export class Bucket {
  // The timeout must exceed the ten seconds between the lines of an idle feed.
  constructor(nodes, name, { token, timeoutMs = 15_000 } = {}) {
    Object.assign(this, { nodes, name, timeoutMs });
    this.headers = { Accept: ACCEPT, ...(token && { Authorization: `Bearer ${token}` }) };
  }

  /** Returns the key's siblings: none, one, or several after concurrent writes. */
  async get(key, options) {
    return siblingsOf((await this.#read(key, options)).document);
  }

  async put(key, value, options) {
    await this.#send('PUT', ['keys', key], { overwrite: true, ...options }, { body: JSON.stringify(value) });
  }

  async delete(key, options) {
    await this.#send('DELETE', ['keys', key], options, { allowed: [404] });
  }

  /** Stores and returns change(siblings). Starts again if another writer was first. */
  async update(key, change, options = {}) {
    const readOptions = Object.fromEntries(Object.entries(options).filter(([name]) => READ_OPTIONS.includes(name)));
    for (let attempt = 1; ; attempt++) {
      const { document, response } = await this.#read(key, { ...readOptions, 'allow-stale': false });
      const siblings = siblingsOf(document);
      const headers = siblings.length > 0 ? { 'If-Match': response.headers.get('ETag') } : { 'If-None-Match': '*' };
      const value = await change(siblings);
      try {
        await this.#putUpdate(key, remainingTtl(document, response), options, { body: JSON.stringify(value), headers });
        return value;
      } catch (error) {
        if (error.status !== 412 || attempt === UPDATE_ATTEMPTS) throw error;
      }
      await sleep(Math.random() * 20 * attempt);
    }
  }

  async increment(key, by = 1n, options = {}) {
    await this.#send('POST', ['counters', key], options, { body: `{"by":${BigInt(by)}}` });
  }

  /** Returns a BigInt, because JSON.parse would round a counter above 2^53. */
  async counter(key) {
    const { response, text } = await this.#send('GET', ['counters', key], {}, { allowed: [404] });
    return response.ok ? BigInt(text.match(/"value":(-?\d+)/)[1]) : 0n;
  }

  /** Yields the sort key and the siblings of each item, through all pages. */
  async *query(key, options) {
    for await (const item of this.#items(['collections', key], options))
      yield { sort: item.sort, siblings: siblingsOf(item) };
  }

  /** Yields { key, sort, siblings } for each match in a declared index, through all pages. */
  async *find(index, term, options) {
    for await (const item of this.#items(['indexes', index], { ...options, term }))
      yield { key: item.key, sort: item.sort, siblings: siblingsOf(item) };
  }

  /** Yields each page of the feed as { changes, cursor }. A change is { key, sort, siblings }. */
  async *watch({ cursor = 'beginning', untilCaughtUp = false, ...options } = {}) {
    for (; ; await sleep(1000)) {
      const changes = [];
      try {
        for await (const line of this.#feedLines({ ...options, from: cursor })) {
          if (line.problem) throw new DynamoError(line.problem);
          if (line.key) changes.push({ key: line.key, sort: line.sort, siblings: siblingsOf(line) });
          if (!line.cursor) continue;
          cursor = line.cursor;
          yield { changes: changes.splice(0), cursor };
          if (untilCaughtUp && line.caughtUp) return;
        }
      } catch (error) {
        if (!RETRYABLE.includes(error.status)) throw error;
      }
    }
  }

  /** Ends when the connection is cut or falls silent. */
  async *#feedLines(options) {
    const headers = { Accept: 'application/x-ndjson' };
    const { response, abort } = await this.#send('GET', ['changes'], options, { headers, stream: true });
    const [reader, decoder] = [response.body.getReader(), new TextDecoder()];
    try {
      for (let rest = ''; ;) {
        const timer = setTimeout(abort, this.timeoutMs);
        const { value } = await reader.read().catch(() => ({}));
        clearTimeout(timer);
        if (!value) return;
        const lines = (rest + decoder.decode(value, { stream: true })).split('\n');
        rest = lines.pop();
        yield* lines.map(line => JSON.parse(line));
      }
    } finally {
      abort();
    }
  }

  async *#items(path, options) {
    do {
      const page = JSON.parse((await this.#send('GET', path, options)).text);
      yield* page.items;
      options = { ...options, after: page.next };
    } while (options.after);
  }

  async #read(key, options) {
    const { response, text } = await this.#send('GET', ['keys', key], options, { allowed: [300, 404] });
    return { document: JSON.parse(text), response };
  }

  async #putUpdate(key, keptTtl, options, request) {
    try {
      await this.#send('PUT', ['keys', key], { update: true, ...options }, request);
    } catch (error) {
      if (error.field !== 'update') throw error;
      // A node before 0.15.0 does not know the parameter, and gets the remaining TTL.
      await this.#send('PUT', ['keys', key], { ...keptTtl, ...options }, request);
    }
  }

  /** Tries each node in turn, but never repeats a write that may have taken effect. */
  async #send(method, path, options, { body, headers, allowed = [], stream = false } = {}) {
    const route = `${['buckets', this.name, ...path].map(encodeURIComponent).join('/')}?${new URLSearchParams(options)}`;
    headers = { ...this.headers, 'Content-Type': 'application/json', ...headers };
    let failure;
    for (const node of this.nodes) {
      const controller = new AbortController();
      const abort = () => controller.abort();
      const timer = setTimeout(abort, this.timeoutMs);
      try {
        const response = await fetch(`${node}/${route}`, { method, body, headers, signal: controller.signal });
        if (stream && response.ok) return { response, abort };
        const text = await response.text();
        if (response.ok || allowed.includes(response.status)) return { response, text };
        const isProblem = response.headers.get('Content-Type')?.includes('json');
        failure = new DynamoError({ ...(isProblem ? JSON.parse(text) : { detail: text }), status: response.status });
      } catch (error) {
        const [detail, refused] = [`${node}: ${error.cause ?? error}`, error.cause?.code === 'ECONNREFUSED'];
        failure = new DynamoError({ status: 503, code: 'unavailable', detail, mayHaveTakenEffect: !refused });
      } finally {
        clearTimeout(timer);
      }
      if (!RETRYABLE.includes(failure.status)) break;
      this.nodes = [...this.nodes.filter(other => other !== node), node];
      if (method !== 'GET' && failure.mayHaveTakenEffect) break;
    }
    throw failure;
  }
}
