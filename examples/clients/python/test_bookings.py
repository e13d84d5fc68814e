"""An ordinary test that knows nothing of faults. It passes until it gets some:

castaway cluster --seeds 8 --jobs 8 -- pytest test_bookings.py
"""

import time

from seats import book_naively


def test_bookings(etcd):
    for seat in range(100):
        assert book_naively(etcd, f"seat/{seat}", "alice"), "the seat is taken, and nobody else books seats"
        time.sleep(0.2)
