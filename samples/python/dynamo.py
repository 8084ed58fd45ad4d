"""A small AkkaDynamo client for JSON values, over HTTP. See samples/python-and-node.md."""
import decimal
import http.client
import json
import random
import time
import urllib.error
import urllib.parse
import urllib.request

RETRYABLE = (429, 503, 504)
NETWORK_ERRORS = (OSError, http.client.HTTPException)
READ_OPTIONS = ("sort", "sort-type", "n", "r", "pr", "timeout", "require-linearizable")
UPDATE_ATTEMPTS = 20
# Asks for a key's values in a wrapper.
ACCEPT = "application/vnd.dynamo.key+json"


class DynamoError(Exception):
    def __init__(self, problem):
        super().__init__(problem.get("detail"))
        self.status, self.code, self.field = problem["status"], problem.get("code"), problem.get("field")
        self.may_have_taken_effect = problem.get("mayHaveTakenEffect", self.status >= 500)


class Bucket:
    # The timeout must exceed the ten seconds between the lines of an idle feed.
    def __init__(self, nodes, name, token=None, timeout=15):
        self.nodes, self.name, self.timeout = list(nodes), name, timeout
        self.headers = {"Accept": ACCEPT, **({"Authorization": f"Bearer {token}"} if token else {})}

    def get(self, key, **options):
        """Returns the key's siblings: none, one, or several after concurrent writes."""
        return _siblings(self._read(key, options)[0])

    def put(self, key, value, **options):
        self._send("PUT", ["keys", key], {"overwrite": True, **options}, _dumps(value)).close()

    def delete(self, key, **options):
        self._send("DELETE", ["keys", key], options, allowed=(404,)).close()

    def update(self, key, change, **options):
        """Stores and returns change(siblings). Starts again if another writer was first."""
        read_options = {name: value for name, value in options.items() if _parameter(name) in READ_OPTIONS}
        for attempt in range(1, UPDATE_ATTEMPTS + 1):
            document, headers = self._read(key, {**read_options, "allow-stale": False})
            siblings = _siblings(document)
            condition = {"If-Match": headers["ETag"]} if siblings else {"If-None-Match": "*"}
            value = change(siblings)
            try:
                self._send("PUT", ["keys", key], {"update": True, **options}, _dumps(value), condition).close()
                return value
            except DynamoError as error:
                if error.status != 412 or attempt == UPDATE_ATTEMPTS:
                    raise
            time.sleep(random.uniform(0, 0.02 * attempt))

    def increment(self, key, by=1, **options):
        self._send("POST", ["counters", key], options, json.dumps({"by": by})).close()

    def counter(self, key):
        with self._send("GET", ["counters", key], {}, allowed=(404,)) as response:
            return json.load(response).get("value", 0)

    def query(self, key, **options):
        """Yields the sort key, decoded if there is a sort_type, and the siblings of each item, through all pages."""
        for item in self._items(["collections", key], options):
            yield item.get("sortParts") or item.get("sortValue") or item["sort"], _siblings(item)

    def total(self, key, **options):
        """Counts the items of a query that meet the conditions in `where`, and sums the fields in `sum`, as decimals."""
        return self._total(["collections", key], options)

    def find(self, index, term, **options):
        """Yields (key, sort key, siblings) for each match in a declared index, through all pages."""
        yield from map(_match, self._items(["indexes", index], {**options, "term": term}))

    def find_page(self, index, term, **options):
        """Returns one page of those matches, and the token to pass as `after`. The last page has None."""
        page = self._page(["indexes", index], {**options, "term": term})
        return [_match(item) for item in page["items"]], page.get("next")

    def find_total(self, index, term, **options):
        """Like total, for the matches in a declared index."""
        return self._total(["indexes", index], {**options, "term": term})

    def watch(self, cursor="beginning", until_caught_up=False, **options):
        """Yields each page of the feed as (changes, cursor). A change is (key, sort key, siblings)."""
        while True:
            changes, accept = [], {"Accept": "application/x-ndjson"}
            try:
                with self._send("GET", ["changes"], {**options, "from": cursor}, headers=accept) as response:
                    # A cut connection can leave half a line.
                    for line in (json.loads(text) for text in response if text.endswith(b"\n")):
                        if "problem" in line:
                            raise DynamoError(line["problem"])
                        if "key" in line:
                            changes.append(_match(line))
                            continue
                        yield changes, line["cursor"]
                        if until_caught_up and line["caughtUp"]:
                            return
                        changes, cursor = [], line["cursor"]
            except (DynamoError, *NETWORK_ERRORS) as error:
                if isinstance(error, DynamoError) and error.status not in RETRYABLE:
                    raise
            time.sleep(1)

    def _total(self, path, options):
        # The node must give up before this client does.
        with self._send("GET", [*path, "total"], {"timeout": f"{int(self.timeout * 900)}ms", **options}) as response:
            return json.load(response, parse_float=decimal.Decimal)

    def _page(self, path, options):
        with self._send("GET", path, options) as response:
            return json.load(response)

    def _items(self, path, options):
        while True:
            page = self._page(path, options)
            yield from page["items"]
            if not page.get("next"):
                return
            options = {**options, "after": page["next"]}

    def _read(self, key, options):
        with self._send("GET", ["keys", key], options, allowed=(300, 404)) as response:
            return json.load(response), response.headers

    def _send(self, method, path, options, body=None, headers=None, allowed=()):
        """Tries each node in turn, but never repeats a write that may have taken effect."""
        route = "/".join(urllib.parse.quote(part, safe="") for part in ["buckets", self.name, *path])
        query = urllib.parse.urlencode(
            {_parameter(k): str(v).lower() if isinstance(v, bool) else v for k, v in options.items() if v is not None},
            doseq=True)
        headers = {**self.headers, "Content-Type": "application/json", **(headers or {})}
        for node in self.nodes:
            request = urllib.request.Request(f"{node}/{route}?{query}", body and body.encode(), headers, method=method)
            try:
                return urllib.request.urlopen(request, timeout=self.timeout)
            except urllib.error.HTTPError as response:
                if response.status in allowed:
                    return response
                with response:
                    is_problem = "json" in response.headers.get_content_type()
                    problem = json.load(response) if is_problem else {"detail": response.reason}
                failure = DynamoError({**problem, "status": response.status})
            except NETWORK_ERRORS as error:
                refused = isinstance(getattr(error, "reason", None), ConnectionRefusedError)
                failure = DynamoError(
                    {"status": 503, "code": "unavailable", "detail": f"{node}: {error}", "mayHaveTakenEffect": not refused})
            if failure.status not in RETRYABLE:
                break
            self.nodes = [other for other in self.nodes if other != node] + [node]
            if method != "GET" and failure.may_have_taken_effect:
                break
        raise failure


class _StoredFloat(float):
    """A float that keeps the digits with which it was stored."""

    text = None

    @classmethod
    def parse(cls, text):
        number = cls(text)
        number.text = text
        return number


def _parameter(option):
    """sort_type stands for sort-type, and from_ for from."""
    return option.rstrip("_").replace("_", "-")


def _match(item):
    return item["key"], item.get("sort"), _siblings(item)


def _siblings(document):
    values = [json.loads(value, parse_float=_StoredFloat.parse) for value in document.get("values", [])]
    return values + document.get("data", [])


def _dumps(value):
    """Like json.dumps, which would round a stored number."""
    if isinstance(value, _StoredFloat) and value.text:
        return value.text
    if isinstance(value, dict):
        names = (json.dumps(name if isinstance(name, str) else json.dumps(name)) for name in value)
        return "{" + ", ".join(f"{name}: {_dumps(field)}" for name, field in zip(names, value.values())) + "}"
    if isinstance(value, (list, tuple)):
        return "[" + ", ".join(map(_dumps, value)) + "]"
    return json.dumps(value)
