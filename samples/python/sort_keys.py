#!/usr/bin/env python3
"""The sort key encodings of docs/internals/key-formats.md, which give the same bytes as the .NET client.

Import the functions, or run the file to check them against the test vectors in sort_keys.json.
"""
import datetime
import decimal
import json
import pathlib
import sys


def from_number(number):
    """Encodes an int, a Decimal or a decimal string."""
    try:
        sign, digits, exponent = decimal.Decimal(number).as_tuple()
    except decimal.InvalidOperation:
        exponent = None
    if not isinstance(exponent, int):
        raise ValueError(f"{number!r} is not a decimal number")
    if not any(digits):
        return b"o"
    exponent += len(digits) - 1
    if abs(exponent) > 499:
        raise ValueError(f"the exponent of {number} is not within ±499")
    text = "".join(map(str, digits)).rstrip("0")
    if sign:
        return f"n{499 - exponent:03}{''.join(str(9 - int(digit)) for digit in text)}~".encode()
    return f"p{500 + exponent:03}{text}".encode()


def from_time(time):
    """Encodes a datetime that has a time zone."""
    if time.utcoffset() is None:
        raise ValueError(f"{time} has no time zone")
    utc = time.astimezone(datetime.timezone.utc).replace(tzinfo=None)
    return f"{utc.isoformat(timespec='microseconds')}0Z".encode()


def from_parts(*parts):
    """Encodes a tuple of strings and bytes, such as the results of the other functions."""
    raw = (part.encode() if isinstance(part, str) else part for part in parts)
    return b" ".join(b"".join(b"!%02X" % byte if byte <= 0x21 else bytes([byte]) for byte in part) for part in raw)


def check(vectors):
    """Yields each vector's input, its expected key and the key that this file gives. None stands for a refusal."""
    for number, key in vectors["numbers"]:
        try:
            yield number, key, from_number(number).decode()
        except ValueError:
            yield number, key, None
    for time, key in vectors["times"]:
        yield time, key, from_time(datetime.datetime.fromisoformat(time)).decode()
    for parts, key in vectors["tuples"]:
        yield parts, key, from_parts(*parts).decode()


if __name__ == "__main__":
    results = list(check(json.loads(pathlib.Path(__file__).with_suffix(".json").read_bytes())))
    for given, expected, got in results:
        if got != expected:
            sys.exit(f"{given!r} gives {got!r}, not {expected!r}")
    print(f"{len(results)} vectors match")
