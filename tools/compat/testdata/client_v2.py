"""Uses the v2 API with Debian's python3-etcd. The argument is the server's port."""

import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

import etcd

PORT = int(sys.argv.pop())


def connect():
    return etcd.Client(port=PORT)


def at_once(n, work):
    with ThreadPoolExecutor(n) as pool:
        list(pool.map(lambda _: work(connect()), range(n)))


def acquire(client, key, ttl):
    """The lock of docs/reference/v2.md. Returns the fencing token."""
    while True:
        try:
            return client.write(key, "taken", prevExist=False, ttl=ttl).createdIndex
        except etcd.EtcdAlreadyExist as taken:
            client.watch(key, index=taken.payload["index"] + 1)


class Account:
    """What the lock protects. It is outside the store."""

    def __init__(self, fenced):
        self.fenced, self.token, self.balance = fenced, 0, 0

    def read(self, token):
        self.token = max(self.token, token)
        return self.balance

    def write(self, token, balance):
        if self.fenced and token < self.token:
            return False
        self.balance = balance
        return True


class Client(unittest.TestCase):
    def setUp(self):
        self.client = connect()

    def test_keys(self):
        c = self.client
        first = c.write("/keys/a", "1")
        self.assertTrue(first.newKey)
        first.value = "2"
        self.assertEqual(c.update(first).action, "compareAndSwap")
        self.assertRaises(etcd.EtcdCompareFailed, c.update, first)
        self.assertRaises(etcd.EtcdNotFile, c.write, "/keys", "1")
        self.assertRaises(etcd.EtcdNotDir, c.write, "/keys/a/b", "1")
        self.assertRaises(etcd.EtcdDirNotEmpty, c.delete, "/keys", dir=True)
        self.assertRaises(etcd.EtcdRootReadOnly, c.delete, "/", recursive=True)
        self.assertEqual(c.pop("/keys/a", prevValue="2").value, "2")
        self.assertNotIn("/keys/a", c)
        self.assertTrue(c.read("/keys", quorum=True).dir)

    def test_queue(self):
        jobs = [self.client.write("/queue", job, append=True) for job in "cab"]
        self.assertEqual([n.value for n in self.client.read("/queue", sorted=True).leaves], list("cab"))
        events = self.client.eternal_watch("/queue", index=jobs[0].modifiedIndex, recursive=True)
        self.assertEqual([next(events).key for _ in jobs], [job.key for job in jobs])

    def test_cluster(self):
        c = self.client
        self.assertEqual(c.leader["clientURLs"], c.machines)
        self.assertEqual(list(c.members), [c.leader_stats["leader"]])
        self.assertEqual(c.stats["state"], "StateLeader")
        before = c.store_stats["setsSuccess"]
        c.write("/counted", "1")
        self.assertEqual(c.store_stats["setsSuccess"], before + 1)

    def test_lock_of_the_library(self):
        first, second = etcd.Lock(connect(), "door"), etcd.Lock(connect(), "door")
        self.assertTrue(first.acquire())
        self.assertFalse(second.acquire(blocking=False))
        first.release()
        self.assertTrue(second.acquire())

    def test_lock(self):
        account = Account(fenced=False)

        def deposit(client):
            for _ in range(10):
                token = acquire(client, "/lock", ttl=1000)
                balance = account.read(token)
                time.sleep(0.001)
                account.write(token, balance + 1)
                client.delete("/lock", prevIndex=token)

        at_once(4, deposit)
        self.assertEqual(account.balance, 40)

    def lost_deposits(self, key, account):
        """Ann hangs between reading and writing, until her lock has expired and Bob has made a deposit."""
        ann = acquire(self.client, key, ttl=1)
        seen = account.read(ann)
        bob = acquire(connect(), key, ttl=1000)
        accepted = account.write(bob, account.read(bob) + 1) + account.write(ann, seen + 1)
        return accepted - account.balance

    def test_lock_without_fencing(self):
        self.assertEqual(self.lost_deposits("/unfenced", Account(fenced=False)), 1)

    def test_lock_with_fencing(self):
        self.assertEqual(self.lost_deposits("/fenced", Account(fenced=True)), 0)


unittest.main()
