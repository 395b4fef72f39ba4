"""Registers replicated by PySyncObj. Usage: pysyncobj_store.py LAUNCH_REQUEST_JSON"""

import errno
import json
import os
import sys
import threading

from pysyncobj import SyncObj, SyncObjConf, replicated
from pysyncobj.node import TCPNode
from store_api import serve

launch = json.loads(sys.argv[1])


def exit_on_full_disk(failure):
    """A full disk ends the thread of PySyncObj, after which the node would never serve again."""
    threading.__excepthook__(failure)
    if getattr(failure.exc_value, "errno", None) == errno.ENOSPC:
        os._exit(1)


threading.excepthook = exit_on_full_disk


class Member(TCPNode):
    """PySyncObj identifies a peer by its address, but each link proxy has a different one."""

    def __init__(self, name, host, port):
        super().__init__(f"{host}:{port}")
        vars(self)["member_name"] = name

    @property
    def address(self):
        return self.member_name


def describe(name, host, port):
    """Without link proxies, the nodes use their own addresses."""
    return Member(name, host, port) if "common" in launch else f"{host}:{port}"


class Registers(SyncObj):
    def __init__(self):
        config = SyncObjConf(
            bindAddress=f"{launch['host']}:{launch['peerPort']}",
            journalFile=f"{launch['dataDir']}/journal",
            fullDumpFile=f"{launch['dataDir']}/dump",
            connectionRetryTime=0.2,
            logCompactionMinEntries=int(launch["settings"]["snapshotEvery"]),
        )
        peers = [describe(peer["id"], peer["host"], peer["port"]) for peer in launch["peers"]]
        super().__init__(describe(launch["node"], launch["host"], launch["peerPort"]), peers, config)
        self.values = {}

    @replicated
    def execute(self, f, key, value):
        current = self.values.get(key)
        if f == "read":
            return current
        if f == "cas" and current != value[0]:
            return False
        self.values[key] = value[1] if f == "cas" else value
        return True


registers = Registers()


def status(_):
    return {
        "role": "leader" if registers._isLeader() else "follower",
        "term": registers.raftCurrentTerm,
        "commitIndex": registers.raftCommitIndex,
        "lastApplied": registers.raftLastApplied,
    }


def execute(request):
    return registers.execute(request["f"], request["key"], request["value"], sync=True, timeout=2)


serve(launch["host"], launch["clientPort"], {"/status": status, "/op": execute})
