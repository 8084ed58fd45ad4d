#!/usr/bin/env python3
"""Shows a cart of the tutorial, and adds items to it, over HTTP: cart.py USER [ITEM...]

It needs dynamo.py beside it, and a running cluster (`dynamo up`). DYNAMO_URL names a node other than http://127.0.0.1:8100.
"""
import collections
import os
import sys
import uuid

from dynamo import Bucket, DynamoError

carts = Bucket([os.environ.get("DYNAMO_URL", "http://127.0.0.1:8100")], "carts")


def merge(siblings):
    """Keeps the lines of all siblings, and any fields that other programs have added."""
    if len(siblings) > 1:
        print(f"merged {len(siblings)} siblings")
    fields = {name: value for sibling in siblings for name, value in sibling.items()}
    return {**fields, "lines": {line: item for sibling in siblings for line, item in sibling["lines"].items()}}


def add(siblings, items):
    cart = merge(siblings)
    cart["lines"].update({uuid.uuid4().hex: item for item in items})
    return cart


def main(user, *items):
    cart = carts.update(user, lambda siblings: add(siblings, items)) if items else merge(carts.get(user))
    counts = collections.Counter(cart["lines"].values())
    print(", ".join(f"{counts[item]} {item}" for item in sorted(counts)) or "the cart is empty")


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit("usage: cart.py USER [ITEM...]")
    try:
        main(*sys.argv[1:])
    except DynamoError as error:
        sys.exit(f"cart.py: {error}")
    except (ValueError, KeyError, TypeError, AttributeError) as error:
        sys.exit(f"cart.py: the response is not a cart: {error!r}")
