"""A proxy in front of the machine "db". Its arguments are "postgres" or "mysql", and the flaw that it adds."""

import itertools
import re
import socket
import sys
from contextlib import suppress
from threading import Event, Thread

postgres = sys.argv[1] == "postgres"
flaw = sys.argv[2]
port = 5432 if postgres else 3306
commits = itertools.count(1)


def frame(tag: bytes, body: bytes) -> bytes:
    """Returns a message. Its tag is PostgreSQL's type, or MySQL's sequence number."""
    if postgres:
        return tag + (len(body) + 4).to_bytes(4, "big") + body
    return len(body).to_bytes(3, "little") + tag + body


if postgres:
    APPENDED = rb"( \|\| ' ' \|\| excluded\.v)"
    TRUNCATED = rb" || ' ' || left(excluded.v, -1)"
    REFUSAL = frame(b"E", b"SERROR\0C40001\0Mcould not serialize access\0\0") + frame(b"Z", b"I")
else:
    APPENDED = rb"((, ' ', '[^']*)[^']')"
    TRUNCATED = rb"\2'"
    REFUSAL = frame(b"\1", b"\xff" + (1213).to_bytes(2, "little") + b"#40001Deadlock found")


def change(request: bytes, refuse: Event) -> bytes:
    if flaw == "truncates":
        return re.sub(APPENDED, TRUNCATED, request)
    if flaw == "doubles":
        return re.sub(APPENDED, rb"\1\1", request)
    if request.strip(b"\0\3") == b"commit" and next(commits) % 5 == 0:
        if flaw == "loses":
            return request.replace(b"commit", b"rollback")
        if flaw == "applies-refused":
            refuse.set()
    return request


def pass_answers(server: socket.socket, client: socket.socket, refuse: Event) -> None:
    with suppress(OSError), server, client:
        while answer := server.recv(1 << 16):
            if refuse.is_set():
                refuse.clear()
                answer = REFUSAL
            client.sendall(answer)


def pass_requests(client: socket.socket) -> None:
    try:
        server = socket.create_connection(("db", port))
    except OSError:  # the database is still starting
        client.close()
        return
    refuse = Event()
    Thread(target=pass_answers, args=[server, client, refuse]).start()
    head_size = 4  # PostgreSQL's first message has no type
    try:
        with suppress(OSError), client.makefile("rb") as stream:
            while head := stream.read(head_size):
                if postgres:
                    tag = head[:-4]
                    size = int.from_bytes(head[-4:], "big") - 4
                    head_size = 5
                else:
                    tag = head[3:]
                    size = int.from_bytes(head[:3], "little")
                server.sendall(frame(tag, change(stream.read(size), refuse)))
    finally:
        with suppress(OSError):
            server.shutdown(socket.SHUT_WR)


listener = socket.create_server(("", port))
while True:
    Thread(target=pass_requests, args=[listener.accept()[0]]).start()
