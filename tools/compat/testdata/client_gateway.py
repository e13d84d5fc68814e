"""Catches up on a large backlog with etcd3gw, a client of the JSON gateway. Usage: client_gateway.py SOCKET"""

import base64
import queue
import socket
import sys

import etcd3gw
import etcd3gw.watch
import urllib3.connection


def connect(_):
    s = socket.socket(socket.AF_UNIX)
    s.connect(sys.argv[1])
    return s


def watch_and_report(*args, watch=etcd3gw.watch._watch):
    """The watcher's thread drops its exception, so the test would wait forever."""
    try:
        watch(*args)
    except Exception as e:
        events.put(e)


urllib3.connection.HTTPConnection._new_conn = connect  # etcd3gw knows no Unix sockets
etcd3gw.watch._watch = watch_and_report
events = queue.Queue()
client = etcd3gw.Etcd3Client(api_path="/v3/")
client.session.trust_env = False  # no proxy

keys = [b"k%04d" % i for i in range(3001)]
for first in range(0, 3000, 100):
    puts = [{"key": base64.b64encode(key).decode(), "value": "dnZ2" * 200} for key in keys[first:first + 100]]
    client.transaction({"success": [{"request_put": put} for put in puts]})

watcher = etcd3gw.watch.Watcher(client, "k", events.put, range_end="l", start_revision=1)
try:
    for key in keys:
        if key == keys[-1]:
            client.put(key, "after the backlog")
        event = events.get()
        assert isinstance(event, dict) and event["kv"]["key"] == key, f"expected {key}, got {event!r:.200}"
finally:
    watcher.stop()
