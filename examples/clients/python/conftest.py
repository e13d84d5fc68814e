import contextlib
import json
import os
import urllib.parse
import urllib.request

import etcd3
import pytest


@pytest.fixture
def etcd():
    """A client of the cluster that `castaway cluster -- pytest` has started."""
    # Without a keep-alive, every retry would use a connection that is dead.
    keep_alive = [("grpc.keepalive_time_ms", 10_000), ("grpc.keepalive_timeout_ms", 5_000)]
    host, port = os.environ["ETCD_HOST"], int(os.environ["ETCD_PORT"])
    with etcd3.client(host, port, timeout=1, grpc_options=keep_alive) as client:
        yield client


@pytest.fixture
def reliable():
    """A client that faults don't affect, for setup and assertions."""
    url = urllib.parse.urlparse(os.environ["CASTAWAY_RELIABLE_ENDPOINT"])
    with etcd3.client(url.hostname, url.port) as client:
        yield client


def control(path, body=None):
    """Sends a request to the control API, and returns the body of the response."""
    headers = {"Authorization": "Bearer " + os.environ["CASTAWAY_TOKEN"]}
    request = urllib.request.Request(os.environ["CASTAWAY_URL"] + path, body, headers)
    with urllib.request.urlopen(request) as response:
        return response.read()


def has_random_faults():
    return json.loads(control("/status"))["random_faults"]


@pytest.fixture(autouse=True)
def resume_faults():
    """Turns the random faults back on after a test that ended them. Otherwise, later tests would pass without any."""
    had_random_faults = has_random_faults()
    yield
    if had_random_faults and not has_random_faults():
        control("/command", b"start-faults")


@pytest.fixture
def without_faults():
    """A context manager that suspends the temporary faults, so that the program can recover."""

    @contextlib.contextmanager
    def suspend():
        control("/command", b"suspend-faults")
        try:
            yield
        finally:
            control("/command", b"resume-faults")

    return suspend


@pytest.fixture
def castaway():
    """A function that sends a command, such as "crash leader", to the cluster. Random faults pause during the test."""

    def send(command):
        control("/command", command.encode())

    send("end-faults")
    yield send
    send("end-faults")
