"""Run with: castaway cluster -- pytest test_lost_response.py"""

import pytest

from seats import book, book_naively

BUG = pytest.mark.xfail(reason="mistakes its own write for another customer's", raises=AssertionError, strict=True)


@pytest.mark.parametrize("book", [pytest.param(book_naively, marks=BUG), book])
def test_lost_response(etcd, castaway, book):
    seat = f"{book.__name__}/12A"
    castaway("when op-arrived of txn drop response")
    assert book(etcd, seat, "alice")
    assert not book(etcd, seat, "bob")
