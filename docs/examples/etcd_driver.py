#!/usr/bin/env python3
"""A client driver for etcd, through its JSON gateway. See docs/guides/drivers.md."""
import base64, http.client, json, sys

def encode(text):
    return base64.b64encode(text.encode()).decode()

def post(path, request):
    connection.request("POST", "/v3/kv/" + path, json.dumps(request))
    response = connection.getresponse()
    if response.status != 200:
        raise OSError(json.load(response))
    return json.load(response)

def decode(data):  # A damaged value stays text, so that Gong reports it.
    try: return json.loads(data)
    except ValueError: return data.decode(errors="replace")

def handle(body):
    global connection, serializable
    if body["type"] == "describe":
        return {"name": "etcd", "functions": ["read", "write", "cas"],
                "read_modes": ["linearizable", "serializable"],
                "consistency": "weaker" if body["read_mode"] == "serializable" else "linearizable"}
    if body["type"] == "init":
        connection = http.client.HTTPConnection(body["host"], body["port"], timeout=1)
        serializable = body["read_mode"] == "serializable"
        return {}
    key = encode(body["key"])
    if body["type"] == "read":
        found = post("range", {"key": key, "serializable": serializable}).get("kvs")
        return {"value": decode(base64.b64decode(found[0].get("value", ""))) if found else None}
    if body["type"] == "write":
        post("put", {"key": key, "value": encode(json.dumps(body["value"]))})
        return {}
    same = ({"key": key, "target": "VERSION", "version": 0} if body["from"] is None
            else {"key": key, "target": "VALUE", "value": encode(json.dumps(body["from"]))})
    put = {"request_put": {"key": key, "value": encode(json.dumps(body["to"]))}}
    done = post("txn", {"compare": [same], "success": [put]}).get("succeeded")
    return {} if done else {"type": "error", "code": 22}

for line in sys.stdin:
    body = json.loads(line)["body"]
    try:
        reply = {"type": body["type"] + "_ok", **handle(body)}
    except (OSError, http.client.HTTPException) as error:
        connection.close()
        refused = isinstance(error, ConnectionRefusedError)  # Only then was nothing sent.
        reply = {"type": "error", "code": 11 if refused else 13, "text": str(error)}
    print(json.dumps({"body": {**reply, "in_reply_to": body["msg_id"]}}), flush=True)
