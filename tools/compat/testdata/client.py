"""Uses a server by etcd3, the client for Python. Usage: client.py SOCKET"""

import io
import sys
import threading
import unittest

import etcd3


class Client(unittest.TestCase):
    client = etcd3.client(host="unix", port=sys.argv[1])

    def setUp(self):
        for _, meta in self.client.get_all(keys_only=True):
            self.client.delete(meta.key)

    def test_keys(self):
        self.assertEqual(self.client.get("missing"), (None, None))
        for key in "a/1", "a/2", "b":
            self.client.put(key, "old")
        previous = self.client.put("a/1", "new", prev_kv=True)
        self.assertEqual(previous.prev_kv.value, b"old")
        value, meta = self.client.get("a/1")
        self.assertEqual((value, meta.key, meta.version), (b"new", b"a/1", 2))
        self.assertGreater(meta.mod_revision, meta.create_revision)
        found = [(meta.key, value) for value, meta in self.client.get_prefix("a/", sort_order="descend")]
        self.assertEqual(found, [(b"a/2", b"old"), (b"a/1", b"new")])
        self.assertEqual(len(list(self.client.get_range("a/2", "c"))), 2)
        self.assertEqual(len(list(self.client.get_all(keys_only=True))), 3)
        self.assertTrue(self.client.delete("b"))
        self.assertFalse(self.client.delete("b"))
        self.assertEqual(self.client.delete_prefix("a/").deleted, 2)

    def test_transactions(self):
        self.assertTrue(self.client.put_if_not_exists("k", "1"))
        self.assertFalse(self.client.put_if_not_exists("k", "1"))
        self.assertTrue(self.client.replace("k", "1", "2"))
        self.assertFalse(self.client.replace("k", "1", "3"))
        t = self.client.transactions
        succeeded, responses = self.client.transaction(
            compare=[t.value("k") == "2", t.version("k") > 1, t.create("k") > 0, t.mod("other") == 0],
            success=[t.put("other", "x"), t.get("k"), t.delete("k")],
            failure=[],
        )
        self.assertTrue(succeeded)
        self.assertEqual(responses[1][0][0], b"2")
        succeeded, responses = self.client.transaction(compare=[t.version("k") > 0], success=[], failure=[t.get("other")])
        self.assertFalse(succeeded)
        self.assertEqual(responses[0][0][0], b"x")

    def test_watches(self):
        seen, done = [], threading.Event()

        def remember(response):
            seen.extend(response.events)
            if len(seen) == 3:
                done.set()

        watch = self.client.add_watch_prefix_callback("w/", remember, prev_kv=True)
        self.client.put("w/1", "a")
        self.client.put("unseen", "")
        self.client.put("w/1", "b")
        self.client.delete("w/1")
        done.wait()
        self.client.cancel_watch(watch)
        self.assertEqual([type(e) for e in seen], [etcd3.events.PutEvent] * 2 + [etcd3.events.DeleteEvent])
        self.assertEqual([e.prev_value for e in seen], [b"", b"a", b"b"])

        events, cancel = self.client.watch("w/1", start_revision=seen[0].mod_revision)
        self.assertEqual([next(events).value for _ in range(3)], [b"a", b"b", b""])
        cancel()
        with self.assertRaises(etcd3.exceptions.WatchTimedOut):
            self.client.watch_once("silent", timeout=0.01)

    def test_compaction(self):
        first = self.client.put("k", "1").header.revision
        last = self.client.put("k", "2").header.revision
        self.client.compact(last, physical=True)
        events, cancel = self.client.watch("k", start_revision=first)
        with self.assertRaises(etcd3.exceptions.RevisionCompactedError) as caught:
            next(events)
        self.assertEqual(caught.exception.compacted_revision, last)
        cancel()

    def test_leases(self):
        lease = self.client.lease(3600)
        self.client.put("leased", "x", lease=lease)
        self.assertEqual((lease.granted_ttl, lease.keys), (3600, [b"leased"]))
        self.assertLessEqual(lease.remaining_ttl, 3600)
        self.assertEqual(lease.refresh()[0].TTL, 3600)
        lease.revoke()
        self.assertEqual(self.client.get("leased"), (None, None))
        self.assertEqual(self.client.lease(3600, lease_id=7).id, 7)
        with self.assertRaises(etcd3.exceptions.PreconditionFailedError):
            self.client.lease(3600, lease_id=7)
        self.client.revoke_lease(7)

    def test_locks(self):  # one that waits for another fails in Debian 12, whatever the server
        with self.client.lock("door", ttl=3600) as first:
            self.assertTrue(first.is_acquired())
            self.assertEqual(first.refresh()[0].TTL, 3600)
        self.assertFalse(first.is_acquired())
        second = self.client.lock("door", ttl=3600)
        self.assertTrue(second.acquire())
        self.assertFalse(first.is_acquired())
        self.assertTrue(second.release())

    def test_server(self):
        status = self.client.status()
        self.assertRegex(status.version, "^3[.]7[.]")
        self.assertGreater(status.db_size, 0)
        (member,) = self.client.members
        self.assertEqual((member.id, member.name), (status.leader.id, "default"))
        self.assertEqual(list(member.client_urls), ["unix://" + sys.argv[1]])
        self.assertEqual(self.client.hash(), self.client.hash())
        self.client.defragment()
        copy = io.BytesIO()
        self.client.snapshot(copy)
        self.assertGreater(len(copy.getvalue()), 512)

    def test_alarms(self):
        self.assertEqual(len(self.client.create_alarm()), 1)
        self.assertEqual(len(list(self.client.list_alarms())), 1)
        with self.assertRaises(Exception) as caught:
            self.client.put("k", "v")
        self.assertIn("database space exceeded", str(caught.exception))
        self.assertEqual(len(self.client.disarm_alarm()), 1)
        self.client.put("k", "v")

    def test_password(self):
        with self.assertRaises(Exception) as caught:
            etcd3.client(host="unix", port=sys.argv[1], user="me", password="secret")
        self.assertIn("authentication is not enabled", str(caught.exception.__context__ or caught.exception))


unittest.main(argv=sys.argv[:1])
