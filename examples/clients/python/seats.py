"""Two ways to book a seat. Both retry after an error, but only one is correct."""

import time

from etcd3.exceptions import Etcd3Exception
from grpc import RpcError


def create(etcd, key, value):
    """Creates key unless it exists. Returns whether this attempt created it, and the key's value."""
    txn = etcd.transactions
    while True:
        try:
            created, responses = etcd.transaction(
                compare=[txn.create(key) == 0], success=[txn.put(key, value)], failure=[txn.get(key)]
            )
            return created, value if created else responses[0][0][0].decode()
        except (Etcd3Exception, RpcError):
            time.sleep(0.1)


def book_naively(etcd, seat, customer):
    # Bug: an attempt that timed out may have taken effect. Then the retry finds the seat taken.
    created, _ = create(etcd, seat, customer)
    return created


def book(etcd, seat, customer):
    _, owner = create(etcd, seat, customer)
    return owner == customer
