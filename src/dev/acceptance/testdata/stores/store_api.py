"""The HTTP interface of the Python stores: GET /status, and POST /op with {f, key, value}."""

import json
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Refused(Exception):
    """The operation certainly did not happen."""


def serve(host, port, routes):
    """Serves `routes`, which maps each path to a function of the JSON request body."""

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True
        wbufsize = -1

        def respond(self):
            length = int(self.headers.get("content-length", 0))
            request = json.loads(self.rfile.read(length) or "null")
            try:
                status, result = 200, routes[self.path](request)
            except Refused as error:
                status, result = 409, str(error)
            except Exception as error:
                status, result = 500, repr(error)
            body = json.dumps(result).encode()
            self.send_response(status)
            self.send_header("content-length", len(body))
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_POST = respond

        def log_message(self, *_):
            pass

    class Server(ThreadingHTTPServer):
        request_queue_size = 512

        def handle_error(self, *_):
            pass

    Server((host, port), Handler).serve_forever()
