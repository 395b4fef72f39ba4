"""A Maelstrom node for all five workloads. With the argument `buggy`, each workload has a bug.

n0 holds the registers, and the service lin-kv holds the state of the transactions.
"""
import json, sys

buggy = sys.argv[1:] == ["buggy"]
values, callbacks, last_id, generated = {}, {}, 0, 0

def send(dest, body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)

def call(dest, body, callback):
    global last_id
    last_id += 1
    callbacks[last_id] = callback
    send(dest, {**body, "msg_id": last_id})

def register(body):
    key = body["key"]
    assert type(key) is int and all(body.get(name, 0) in range(5) for name in ("value", "from", "to"))
    if body["type"] != "write" and key not in values:
        return {"type": "error", "code": 20}
    if body["type"] == "read":
        return {"type": "read_ok", "value": values[key]}
    # The bug: a compare-and-set ignores the current value.
    if body["type"] == "cas" and values[key] != body["from"] and not buggy:
        return {"type": "error", "code": 22}
    values[key] = body.get("value", body.get("to"))
    return {"type": body["type"] + "_ok"}

def transact(txn, reply):
    def commit(response):
        before = response.get("value", {})
        state, done = dict(before), []
        for f, key, value in txn:
            assert type(key) is int
            if f != "r":
                state[str(key)] = state.get(str(key), []) + [value] if f == "append" else value
            done.append([f, key, state.get(str(key)) if f == "r" else value])
        change = {"type": "cas", "key": 0, "from": before, "to": state, "create_if_not_exists": True}
        # The bug: a transaction that lost the race is acknowledged too.
        call("lin-kv", change, lambda result: reply(
            {"type": "txn_ok", "txn": done} if result["type"] == "cas_ok" or buggy
            else {"type": "error", "code": 30}))
    call("lin-kv", {"type": "read", "key": 0}, commit)

def handle(src, body):
    global me, generated
    reply = lambda response: send(src, {**response, "msg_id": None, "in_reply_to": body["msg_id"]})
    if body["type"] == "init":
        me = body["node_id"]
        reply({"type": "init_ok"})
    elif body["type"] == "echo":
        reply({"type": "echo_ok", "echo": body["echo"][:14] if buggy else body["echo"]})
    elif body["type"] == "generate":
        generated += 1
        # Neighbouring ids are equal as doubles.
        reply({"type": "generate_ok", "id": 2**62 + 16 * generated + (0 if buggy else int(me[1:]))})
    elif body["type"] == "txn":
        transact(body["txn"], reply)
    elif me == "n0":
        reply(register(body))
    else:
        call("n0", body, reply)

for line in sys.stdin:
    message = json.loads(line)
    if "in_reply_to" in message["body"]:
        callbacks.pop(message["body"]["in_reply_to"], lambda _: None)(message["body"])
    else:
        handle(message["src"], message["body"])
