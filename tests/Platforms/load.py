"""Puts keys to the endpoints of the clients' Service until SIGTERM, then reads them back. No request is retried.
TOKEN is the access token, if the nodes want one. SCHEME may be https."""
import os
import signal
import sys
import threading
import uuid
from urllib.error import HTTPError
from urllib.request import Request, urlopen

from kubelet import UNVERIFIED, ready_endpoints, wait_until

stopped, stored, failures = threading.Event(), [], []
headers = {"Authorization": f"Bearer {os.environ['TOKEN']}"} if "TOKEN" in os.environ else {}


def request(method, key, value=None):
    endpoints = ready_endpoints("dynamo-client")
    address = endpoints[key.int % len(endpoints)]["addresses"][0]
    url = f"{os.environ.get('SCHEME', 'http')}://{address}:8100/buckets/load/keys/{key}"
    try:
        with urlopen(Request(url, value, headers, method=method), timeout=30, context=UNVERIFIED) as response:
            return response.read()
    except OSError as error:
        failures.append(f"{method} at {address}: {error.read() if isinstance(error, HTTPError) else error}")
        return None


signal.signal(signal.SIGTERM, lambda *_: stopped.set())
wait_until(lambda: ready_endpoints("dynamo-client"), 60)
while not stopped.wait(0.1):
    key = uuid.uuid4()
    if request("PUT", key, key.bytes) is not None:
        stored.append(key)
lost = [key for key in stored if request("GET", key) != key.bytes]
print(f"{len(stored)} puts stored, {len(lost)} lost, {len(failures)} requests failed", *failures[:10], sep="\n")
sys.exit(1 if failures or lost or not stored else 0)
