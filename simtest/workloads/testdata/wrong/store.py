"""A store that speaks enough of Redis's protocol for the workload, with the flaw that its argument names.

The primary has port 6379, and a standby port 6380. The flaws "refuses", "times-out" and "fails-reads" break no promise.
"""

import socket
import sys
from threading import Lock, Thread

Command = list[bytes]
Data = dict[bytes, list[bytes]]

flaw = sys.argv[1]
primary: Data = {}
standby: Data = {}
cache: Data = {}
lock = Lock()
requests = 0  # those that write


def text(value: bytes) -> bytes:
    return b"$%d\r\n%s\r\n" % (len(value), value)


def array(parts: list[bytes]) -> bytes:
    return b"*%d\r\n" % len(parts) + b"".join(parts)


def strikes(name: str) -> bool:
    return flaw == name and requests % 5 == 0


def tables() -> list[bytes]:
    return [key for key in primary if key.startswith(b"lockstep_")]


def write(verb: bytes, key: bytes, value: bytes) -> None:
    if strikes("loses"):
        return
    if strikes("truncates"):
        value = value[:-1]
    if strikes("misplaces"):
        key = next(iter(primary))
    if verb == b"set":
        primary[key] = [value]
    else:
        primary[key] = primary.get(key, []) + [value] * (2 if strikes("doubles") else 1)
    lacks = {"standby-stops": True, "standby-lacks-lists": verb == b"rpush", "standby-lacks-registers": key.startswith(b"register")}
    if not lacks.get(flaw):
        standby[key] = primary[key]


def run(data: Data, command: Command) -> bytes:
    match command:
        case [b"set" | b"rpush" as verb, key, value]:
            write(verb, key, value)
            return b"+OK\r\n" if verb == b"set" else b":1\r\n"
        case [b"lrange", key, _, _] if flaw == "breaks-tables" and key.startswith(b"lockstep_") and key in data:
            return b"-ERR cannot read\r\n"
        case [b"lrange", key, _, _] if flaw == "breaks-first-keeps-rest" and tables()[:1] == [key] and len(tables()) > 1:
            return b"-ERR cannot read\r\n"
        case [b"del", _] if flaw == "breaks-first-keeps-rest":
            return b":1\r\n"
        case [b"lrange", key, _, _] if flaw != "hides-lists":
            values = data.get(key, [])
            if flaw == "caches" and requests < 20:  # the final read is right
                values = cache.setdefault(key, values)
            return array([text(value) for value in values])
        case [b"mget", key]:
            return array([text(data[key][-1]) if key in data else b"$-1\r\n"])
        case [b"del", key] | [b"ltrim", key, b"1", b"0"]:
            for copy in {"keeps-deleted": [], "standby-keeps-deleted": [primary]}.get(flaw, [primary, standby]):
                copy.pop(key, None)
            return b":1\r\n"
        case [b"info", *_]:
            return text(b"role:master" if data is primary else b"role:slave")
    return b"-ERR unknown command\r\n"


def answer(data: Data, commands: list[Command], multi: bool) -> bytes:
    global requests
    writes = any(command[0] in (b"set", b"rpush") for command in commands)
    requests += writes
    refusal = b"-EXECABORT Transaction discarded\r\n" if multi else b"-OOM command not allowed\r\n"
    if writes and strikes("refuses"):
        return refusal
    answers = [run(data, command) for command in commands]
    if writes and strikes("applies-refused-multi" if multi else "applies-refused"):
        return refusal
    if writes and strikes("times-out"):
        return b"-ERR Connection timed out\r\n"
    if writes and strikes("fails-reads") and commands[-1][0] in (b"lrange", b"mget"):
        answers[-1] = b"-ERR cannot read\r\n"
    return array(answers) if multi else answers[0]


def serve(data: Data, client: socket.socket) -> None:
    queue: list[Command] | None = None
    with client, client.makefile("rb") as stream:
        while head := stream.readline():
            command = [stream.read(int(stream.readline()[1:]) + 2)[:-2] for _ in range(int(head[1:]))]
            with lock:
                if command == [b"multi"]:
                    queue = []
                    reply = b"+OK\r\n"
                elif queue is None:
                    reply = answer(data, [command], multi=False)
                elif command == [b"exec"]:
                    reply = answer(data, queue, multi=True)
                    queue = None
                else:
                    queue.append(command)
                    reply = b"+QUEUED\r\n"
            client.sendall(reply)


def listen(data: Data, port: int) -> None:
    listener = socket.create_server(("", port))
    while True:
        Thread(target=serve, args=[data, listener.accept()[0]]).start()


Thread(target=listen, args=[standby, 6380]).start()
listen(primary, 6379)
