#!/usr/bin/env python3
"""Shows a cart of the tutorial, and adds items to it, over HTTP: cart.py USER [ITEM...]

It needs a running cluster (`dynamo up`). DYNAMO_URL names a node other than http://127.0.0.1:8100.
"""
import collections
import json
import os
import sys
import urllib.error
import urllib.parse
import urllib.request
import uuid

NODE = os.environ.get("DYNAMO_URL", "http://127.0.0.1:8100")
CONTEXT = "X-Dynamo-Context"
# Asks for a key's values in a wrapper. Nodes before 0.15.0 know the wrapper as application/json.
ACCEPT = "application/vnd.dynamo.key+json, application/json;q=0.9"


def send(method, user, headers, body=None, expected=(200,)):
    """Returns the status, the context and the JSON body of the response."""
    url = f"{NODE}/buckets/carts/keys/{urllib.parse.quote(user, safe='')}"
    request = urllib.request.Request(url, body, {"Accept": ACCEPT, **headers}, method=method)
    try:
        response = urllib.request.urlopen(request, timeout=30)
    except urllib.error.HTTPError as error:
        # urllib raises for 300 and 404 too, which are ordinary results of a get.
        response = error
    with response:
        document = json.load(response)
        if response.status not in expected:
            raise OSError(f"{method} {url}: {response.status}: {document.get('detail')}")
        return response.status, response.headers.get(CONTEXT, ""), document


def get(user):
    """Returns the siblings of a cart, and the context that a put needs to replace them."""
    status, context, document = send("GET", user, {}, expected=(200, 300, 404))
    # A deleted key has a context too.
    return [] if status == 404 else [json.loads(value) for value in document["values"]], context


def put(user, cart, context):
    """Replaces the siblings in the context. A cart that was written meanwhile stays, and the next get merges it."""
    headers = {"Content-Type": "application/json", **({CONTEXT: context} if context else {})}
    send("PUT", user, headers, json.dumps(cart).encode())


def merge(siblings):
    """Keeps the lines of all siblings, and any fields that other programs have added."""
    fields = {name: value for sibling in siblings for name, value in sibling.items()}
    return {**fields, "lines": {line: item for sibling in siblings for line, item in sibling["lines"].items()}}


def main(user, *items):
    siblings, context = get(user)
    if len(siblings) > 1:
        print(f"merged {len(siblings)} siblings")
    cart = merge(siblings)
    if items:
        cart["lines"].update({uuid.uuid4().hex: item for item in items})
        put(user, cart, context)
    counts = collections.Counter(cart["lines"].values())
    print(", ".join(f"{counts[item]} {item}" for item in sorted(counts)) or "the cart is empty")


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit("usage: cart.py USER [ITEM...]")
    try:
        main(*sys.argv[1:])
    except OSError as error:
        sys.exit(f"cart.py: {error}")
    except (ValueError, KeyError, TypeError, AttributeError) as error:
        sys.exit(f"cart.py: the response is not a cart: {error!r}")
