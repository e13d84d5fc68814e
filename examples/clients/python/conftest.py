import os
import urllib.request

import etcd3
import pytest


@pytest.fixture
def etcd():
    """A client of the cluster that `castaway cluster -- pytest` has started."""
    with etcd3.client(os.environ["ETCD_HOST"], int(os.environ["ETCD_PORT"]), timeout=1) as client:
        yield client


@pytest.fixture
def castaway():
    """A function that sends a command, such as "crash leader", to the cluster. No other faults disturb the test."""

    def send(command):
        headers = {"Authorization": "Bearer " + os.environ["CASTAWAY_TOKEN"]}
        request = urllib.request.Request(os.environ["CASTAWAY_URL"] + "/command", command.encode(), headers)
        urllib.request.urlopen(request).close()

    send("end-faults")
    yield send
    send("end-faults")
