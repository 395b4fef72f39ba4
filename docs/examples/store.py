"""A replicated HTTP store with a bug. See docs/guides/own-cluster.md."""
import argparse, http.client, pathlib, threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

parser = argparse.ArgumentParser()
for name in ("id", "host", "port", "peer-port", "data", "peers"):
    parser.add_argument(f"--{name}", required=True)
args = parser.parse_args()
peers, lock = args.peers.split(","), threading.Lock()

def send(peer, method, path, body):
    try:
        connection = http.client.HTTPConnection(peer, timeout=1)
        connection.request(method, path, body)
        return connection.getresponse().read()
    except (OSError, http.client.HTTPException):
        return None

def execute(method, path, body):
    file = pathlib.Path(args.data, path.split("/")[-1])
    if args.id != "n1" and method != "POST":
        result = send(peers[0], method, path, body)
        if result is not None or method == "PUT":
            return result  # Without the primary, a read continues with the local copy.
    with lock:
        if method != "GET":
            file.with_suffix(".new").write_bytes(body)
            file.with_suffix(".new").replace(file)
        value = file.read_bytes() if file.exists() else b"null"
    if method == "PUT":
        for peer in peers:
            threading.Thread(target=send, args=(peer, "POST", path, body)).start()
    return value

class Handler(BaseHTTPRequestHandler):
    def respond(self):
        result = execute(self.command, self.path, self.rfile.read(int(self.headers["content-length"] or 0)))
        self.send_response(503 if result is None else 200)
        self.send_header("content-length", len(result or b""))
        self.end_headers()
        self.wfile.write(result or b"")

    do_GET = do_PUT = do_POST = respond

ThreadingHTTPServer.request_queue_size = 512
for port in (args.peer_port, args.port):
    threading.Thread(target=ThreadingHTTPServer((args.host, int(port)), Handler).serve_forever).start()
threading.Event().wait()
