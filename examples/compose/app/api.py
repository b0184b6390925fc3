"""A shop's API with three bugs that only faults show. The variable FIXED repairs them."""

import os
import socket
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

FIXED = bool(os.environ.get("FIXED"))


def connect(host: str) -> socket.socket:
    return socket.create_connection((host, 6379), timeout=0.5)


def ask(redis: socket.socket, command: str) -> int:
    """Send a command whose answer is a number."""
    redis.sendall(command.encode() + b"\r\n")
    with redis.makefile() as answers:
        answer = answers.readline()
    if not answer.startswith(":") or not answer.endswith("\n"):
        raise ConnectionError(f"Redis answers {answer!r}")
    return int(answer[1:])


class Visits:
    """Bug: the address of the cache is looked up only once."""

    address = ""

    def add(self) -> int:
        if FIXED or not self.address:
            self.address = socket.gethostbyname("cache")
        with connect(self.address) as redis:
            return ask(redis, "INCR visits")


class Orders:
    """Bug: a request that fails keeps its place in the pool of connections."""

    pool = threading.Semaphore(1)  # a larger one needs more faults to run dry

    def add(self) -> int:
        if not self.pool.acquire(timeout=0.5):
            raise TimeoutError("the pool is empty")
        try:
            with connect("store") as redis:
                number = ask(redis, "INCR orders")
        except OSError:
            if FIXED:
                self.pool.release()
            raise
        self.pool.release()
        return number


class Mails:
    """Bug: a broken connection to the queue is never replaced."""

    lock = threading.Lock()
    redis: socket.socket | None = None

    def add(self) -> int:
        with self.lock:
            self.redis = self.redis or connect("queue")
            try:
                return ask(self.redis, "RPUSH mails welcome")
            except OSError:
                if FIXED:
                    self.redis.close()
                    self.redis = None
                raise


ROUTES = {"/visits": Visits().add, "/orders": Orders().add, "/mails": Mails().add}


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        try:
            number = ROUTES[self.path]()
        except OSError as error:
            self.send_error(503, str(error))
            return
        self.send_response(200)
        self.end_headers()
        self.wfile.write(str(number).encode())


ThreadingHTTPServer(("", 8080), Handler).serve_forever()
