// A small AkkaDynamo client for JSON values, over HTTP. See samples/python-and-node.md.
import http from 'node:http';
import https from 'node:https';
import { text as readText } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

const RETRYABLE = [429, 503, 504];
const READ_OPTIONS = ['sort', 'sort-type', 'n', 'r', 'pr', 'timeout', 'require-linearizable'];
const UPDATE_ATTEMPTS = 20;
// Asks for a key's values in a wrapper.
const ACCEPT = 'application/vnd.dynamo.key+json';

/** Like JSON.parse, but an integer above 2^53 becomes a BigInt. */
const parse = json => JSON.parse(json, (_, value, { source }) =>
  typeof value === 'number' && !Number.isSafeInteger(value) && /^-?\d+$/.test(source) ? BigInt(source) : value);

/** Like JSON.stringify, but the replacer gets each value's whole path. */
function stringifyByPath(document, replace) {
  const paths = new Map();
  return JSON.stringify(document, function (name, value) {
    const path = `${paths.get(this) ?? ''}/${JSON.stringify(name)}`;
    if (typeof value === 'object') paths.set(value, path);
    return replace(path, value);
  });
}

const digitsOf = number => String(number).replace(/e.*|\D/gi, '').replace(/^0+|0+$/g, '');

/** Finds a fraction that a double rounds also after it has moved within its array. */
const movableKey = (path, number) => `${path.replace(/\/"\d+"/g, '')}=${number}`;

/** The stored text of each number, by its path. */
function spellingsIn(values = []) {
  const spellings = new Map();
  for (const json of values) {
    const raw = JSON.parse(json, (_, value, { source }) => (typeof value === 'number' ? JSON.rawJSON(source) : value));
    stringifyByPath(raw, (path, value) => {
      if (!JSON.isRawJSON(value)) return value;
      const number = Number(value.rawJSON);
      spellings.set(path, value);
      const isRounded = /[.e]/i.test(value.rawJSON) && digitsOf(number) !== digitsOf(value.rawJSON);
      if (isRounded) spellings.set(movableKey(path, number), value);
      return value;
    });
  }
  return spellings;
}

const stringify = (document, spellings = new Map()) => stringifyByPath(document, (path, value) => {
  if (typeof value === 'bigint') return JSON.rawJSON(value);
  if (typeof value !== 'number') return value;
  const stored = spellings.get(path);
  if (stored && Object.is(Number(stored.rawJSON), value)) return stored;
  return spellings.get(movableKey(path, value)) ?? value;
});

const siblingsOf = document => (document.values ?? []).map(parse).concat(document.data ?? []);

const matchOf = item => ({ key: item.key, sort: item.sort, siblings: siblingsOf(item) });

/** An array repeats its parameter, as the parts of a tuple need. A missing value leaves it out. */
const queryOf = options => new URLSearchParams(Object.entries(options ?? {}).flatMap(([name, value]) =>
  [value ?? []].flat().map(part => [name, part instanceof Date ? part.toISOString() : part])));

/** Not fetch, which takes the key ".." for a path, and whose HTTP/2 lets one request fail all others. */
function request(node, route, { body, ...options }) {
  const url = new URL(node);
  const path = `${url.pathname.replace(/\/$/, '')}/${route}`;
  const { promise, resolve, reject } = Promise.withResolvers();
  (url.protocol === 'https:' ? https : http).request(url, { ...options, path }, resolve).on('error', reject).end(body);
  return promise;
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
    await this.#send('PUT', ['keys', key], { overwrite: true, ...options }, { body: stringify(value) });
  }

  async delete(key, options) {
    await this.#send('DELETE', ['keys', key], options, { allowed: [404] });
  }

  /** Stores and returns change(siblings). Starts again if another writer was first. */
  async update(key, change, options = {}) {
    const readOptions = Object.fromEntries(Object.entries(options).filter(([name]) => READ_OPTIONS.includes(name)));
    for (let attempt = 1; ; attempt++) {
      const { document, response } = await this.#read(key, { ...readOptions, 'allow-stale': false });
      const spellings = spellingsIn(document.values);
      const siblings = siblingsOf(document);
      const headers = siblings.length > 0 ? { 'If-Match': response.headers.etag } : { 'If-None-Match': '*' };
      const value = await change(siblings);
      try {
        await this.#send('PUT', ['keys', key], { update: true, ...options }, { body: stringify(value, spellings), headers });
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

  /** Returns a BigInt, since a counter may exceed 2^53. */
  async counter(key) {
    const { response, text } = await this.#send('GET', ['counters', key], {}, { allowed: [404] });
    return response.statusCode === 404 ? 0n : BigInt(parse(text).value);
  }

  /** Yields the sort key, decoded if there is a sort-type, and the siblings of each item, through all pages. */
  async *query(key, options) {
    for await (const item of this.#items(['collections', key], options))
      yield { sort: item.sortParts ?? item.sortValue ?? item.sort, siblings: siblingsOf(item) };
  }

  /** Counts the items of a query that meet the conditions in `where`, and sums the fields in `sum`, as decimal strings. */
  total(key, options) {
    return this.#total(['collections', key], options);
  }

  /** Yields { key, sort, siblings } for each match in a declared index, through all pages. */
  async *find(index, term, options) {
    for await (const item of this.#items(['indexes', index], { ...options, term })) yield matchOf(item);
  }

  /** Returns one page of those matches, and the token `next` to pass as `after`. The last page has none. */
  async findPage(index, term, options) {
    const { items, next } = await this.#page(['indexes', index], { ...options, term });
    return { matches: items.map(matchOf), next };
  }

  /** Like total, for the matches in a declared index. */
  findTotal(index, term, options) {
    return this.#total(['indexes', index], { ...options, term });
  }

  /** Yields each page of the feed as { changes, cursor }. A change is { key, sort, siblings }. */
  async *watch({ cursor = 'beginning', untilCaughtUp = false, ...options } = {}) {
    for (; ; await sleep(1000)) {
      const changes = [];
      try {
        for await (const line of this.#feedLines({ ...options, from: cursor })) {
          if (line.problem) throw new DynamoError(line.problem);
          if (line.key) changes.push(matchOf(line));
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
    const chunks = response.setEncoding('utf8')[Symbol.asyncIterator]();
    try {
      for (let rest = ''; ;) {
        const timer = setTimeout(abort, this.timeoutMs);
        const { value } = await chunks.next().catch(() => ({}));
        clearTimeout(timer);
        if (!value) return;
        const lines = (rest + value).split('\n');
        rest = lines.pop();
        yield* lines.map(parse);
      }
    } finally {
      abort();
    }
  }

  async #total(path, options) {
    // The node must give up before this client does.
    const timeout = `${Math.floor(this.timeoutMs * 0.9)}ms`;
    const { text } = await this.#send('GET', [...path, 'total'], { timeout, ...options });
    return JSON.parse(text, (name, value, { source }) => (name === 'sum' && source) || value);
  }

  async #page(path, options) {
    return parse((await this.#send('GET', path, options)).text);
  }

  async *#items(path, options) {
    do {
      const page = await this.#page(path, options);
      yield* page.items;
      options = { ...options, after: page.next };
    } while (options.after);
  }

  async #read(key, options) {
    const { response, text } = await this.#send('GET', ['keys', key], options, { allowed: [300, 404] });
    return { document: parse(text), response };
  }

  /** Tries each node in turn, but never repeats a write that may have taken effect. */
  async #send(method, path, options, { body, headers, allowed = [], stream = false } = {}) {
    const route = `${['buckets', this.name, ...path].map(encodeURIComponent).join('/')}?${queryOf(options)}`;
    headers = { ...this.headers, 'Content-Type': 'application/json', ...headers };
    let failure;
    for (const node of this.nodes) {
      const controller = new AbortController();
      const abort = () => controller.abort();
      const timer = setTimeout(abort, this.timeoutMs);
      try {
        const response = await request(node, route, { method, body, headers, signal: controller.signal });
        const status = response.statusCode;
        const isOk = status < 300;
        if (stream && isOk) return { response, abort };
        const text = await readText(response);
        if (isOk || allowed.includes(status)) return { response, text };
        const isProblem = response.headers['content-type']?.includes('json');
        failure = new DynamoError({ ...(isProblem ? JSON.parse(text) : { detail: text }), status });
      } catch (error) {
        const [detail, refused] = [`${node}: ${error.message || error.code}`, error.code === 'ECONNREFUSED'];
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
