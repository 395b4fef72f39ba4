#!/usr/bin/env python3
"""A Maelstrom node for the workload lin-kv, with a bug. See docs/guides/maelstrom.md.

The first node is the primary. The other nodes forward changes to it and receive its updates.
"""
import json, sys

values, versions = {}, {}

def send(dest, body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)

def apply(body):
    key = body["key"]
    if body["type"] != "write" and key not in values:
        return {"type": "error", "code": 20}
    if body["type"] == "read":
        return {"type": "read_ok", "value": values[key]}
    if body["type"] == "cas" and values[key] != body["from"]:
        return {"type": "error", "code": 22}
    values[key] = body["value"] if body["type"] == "write" else body["to"]
    versions[key] = versions.get(key, 0) + 1
    for node in nodes[1:]:
        send(node, {"type": "update", "key": key, "value": values[key], "version": versions[key]})
    return {"type": body["type"] + "_ok"}

for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    if body["type"] == "init":
        me, nodes = body["node_id"], body["node_ids"]
        send(message["src"], {"type": "init_ok", "in_reply_to": body["msg_id"]})
    elif body["type"] == "update":
        if body["version"] > versions.get(body["key"], 0):
            values[body["key"]], versions[body["key"]] = body["value"], body["version"]
    elif me == nodes[0] or body["type"] == "read":
        client = body.get("client", message["src"])
        send(client, {**apply(body), "in_reply_to": body["msg_id"]})
    else:
        send(nodes[0], {**body, "client": message["src"]})
