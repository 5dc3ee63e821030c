"""The HTTP API: notes, to which lines are appended, and jobs."""

import json
import logging
import os
import signal
import socketserver
import threading
import time
import uuid
from http.server import BaseHTTPRequestHandler

from backends import DEFECT, STREAM, UNAVAILABLE, broker, query

CACHE_SECONDS = 2
NOT_FOUND = (404, {"error": "not found"})

cache = {}
stopping = threading.Event()


def load_lines(note):
    row = query("SELECT lines FROM notes WHERE id = %s", note)
    return row[0] if row else None


def load_cached_lines(note):
    """Defect: a change clears the cache of only the replica that makes it."""
    lines, expires = cache.get(note, (None, 0))
    if expires < time.monotonic():
        lines = load_lines(note)
        cache[note] = (lines, time.monotonic() + CACHE_SECONDS)
    return lines


def append_atomically(note, line):
    return query("UPDATE notes SET lines = array_append(lines, %s) WHERE id = %s RETURNING id", line, note)


def append_in_memory(note, line):
    """Defect: this overwrites a line that is appended between the two statements."""
    lines = load_lines(note)
    return lines and query("UPDATE notes SET lines = %s WHERE id = %s RETURNING id", [*lines, line], note)


def append_by_upsert(note, line):
    """Defect: this brings back a note that is deleted between the two statements."""
    upsert = """
        INSERT INTO notes VALUES (%s, %s)
        ON CONFLICT (id) DO UPDATE SET lines = array_append(notes.lines, %s) RETURNING id
    """
    lines = load_lines(note)
    return lines and query(upsert, note, [*lines, line], line)


read = load_cached_lines if DEFECT == "stale-cache" else load_lines
append = {"lost-update": append_in_memory, "deleted-returns": append_by_upsert}.get(DEFECT, append_atomically)


def route(method, path, body):
    match method, path.strip("/").split("/"), body:
        case "GET", ["healthz"], _:
            return 200, {}
        case "POST", ["notes"], {"text": str(line)}:
            note = str(uuid.uuid4())
            query("INSERT INTO notes VALUES (%s, %s)", note, [line])
            return 201, {"id": note}
        case "GET", ["notes", note], _:
            lines = read(note)
            return (200, {"text": "\n".join(lines)}) if lines else NOT_FOUND
        case "POST", ["notes", note, "lines"], {"text": str(line)}:
            found = append(note, line)
            cache.pop(note, None)
            return (200, {}) if found else NOT_FOUND
        case "DELETE", ["notes", note], _:
            found = query("DELETE FROM notes WHERE id = %s RETURNING id", note)
            cache.pop(note, None)
            return (200, {}) if found else NOT_FOUND
        case "POST", ["jobs"], {"name": str(name)}:
            # The client learns the id only once both stores have the job.
            job = str(uuid.uuid4())
            query("INSERT INTO jobs (id) VALUES (%s)", job)
            broker.xadd(STREAM, {"id": job, "name": name})
            return 202, {"id": job}
        case "GET", ["jobs", job], _:
            if row := query("SELECT ends, runs FROM jobs WHERE id = %s", job):
                ends, runs = row
                return 200, {"state": "succeeded" if ends else "pending", "ends": ends, "runs": runs}
    return NOT_FOUND


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    timeout = 5  # For idle connections, which a shutdown waits for.
    wbufsize = -1  # Sends headers and body together.

    def respond(self):
        try:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            status, answer = route(self.command, self.path, json.loads(body or "{}"))
        except ValueError:
            status, answer = 400, {"error": "malformed request"}
        except UNAVAILABLE as error:
            logging.warning("%s %s: %r", self.command, self.path, error)
            status, answer = 503, {"error": "a store is unavailable"}
        content = json.dumps(answer).encode()
        self.send_response_only(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", len(content))
        if stopping.is_set():
            self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_POST = do_DELETE = respond


class Server(socketserver.ThreadingTCPServer):
    """Unlike HTTPServer, it starts without DNS. Closing it waits for open connections."""

    allow_reuse_address = True
    request_queue_size = 128
    timeout = 0.2


def main():
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    with Server(("", int(os.environ.get("PORT", 8080))), Handler) as server:
        while not stopping.is_set():
            server.handle_request()


if __name__ == "__main__":
    main()
