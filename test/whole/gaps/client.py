"""Runs a producer and a consumer of librdkafka for the conductor, whose package comment has the protocol."""

import os
import socket
import sys
import threading
import time
from typing import Optional

from confluent_kafka import Consumer, KafkaError, Message, Producer

TOPIC, PAUSE_SECONDS = "measured", 0.2
SHORT_TIMEOUTS = {"socket.timeout.ms": 2000, "socket.connection.setup.timeout.ms": 1000}

servers, timeouts = sys.argv[1:]
common = {"bootstrap.servers": servers} | (SHORT_TIMEOUTS if timeouts == "short" else {})
time.sleep(1)  # the conductor starts at the same time
conductor = socket.create_connection(("conductor", 7000))


def report(role: str, error: Optional[KafkaError], record: Message) -> None:
    if error:
        print(role, error, file=sys.stderr)
    else:
        conductor.sendall(f"{role} {record.offset()}\n".encode())


def produce() -> None:
    producer = Producer(common | {"acks": "all"})
    due = time.monotonic()
    while True:
        producer.produce(TOPIC, "librdkafka", on_delivery=lambda error, record: report("producer", error, record))
        due += PAUSE_SECONDS
        while (left := due - time.monotonic()) > 0:
            producer.poll(left + 0.001)  # the library rounds down to milliseconds


def consume(group: str) -> None:
    consumer = Consumer(common | {"group.id": group})
    consumer.subscribe([TOPIC])
    while True:
        if (record := consumer.poll(1)) is not None:
            report("consumer", record.error(), record)


def main() -> None:
    conductor.sendall(b"librdkafka\n")
    orders = conductor.makefile()
    group = orders.readline().strip()
    threading.Thread(target=produce).start()
    threading.Thread(target=consume, args=(group,)).start()
    orders.readline()
    os._exit(0)


main()
