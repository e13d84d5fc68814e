"""Tests that examples/clients/python/conftest.py resumes the random faults. The order of the tests matters."""

from conftest import castaway, control, etcd, has_random_faults, resume_faults, without_faults
from seats import book


def test_start(etcd):
    book(etcd, "12A", "alice")  # a run without a request does not pass
    control("/command", b"start-faults")


def test_with_chosen_fault(castaway):
    castaway("isolate S3")
    assert not has_random_faults()


def test_afterwards():
    assert has_random_faults()


def test_suspended(without_faults):
    with without_faults():
        assert not has_random_faults()
    assert has_random_faults()
