"""Does with librdkafka what Copier.java does, in the same group."""

import os
import sys
import threading
import time
import traceback
from collections import Counter
from collections.abc import Callable
from typing import Optional

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer, TopicPartition

PARTITIONS, WRITERS, PER_SECOND, ABORT_EVERY, TIMEOUT_MS = 3, 2, 4, 5, 150_000

servers, protocol, duration = sys.argv[1:]
numbers = PER_SECOND * (3 + int(duration.removesuffix("s")))  # that each writer writes to each partition
complete = threading.Event()
common = {"bootstrap.servers": servers, "socket.timeout.ms": 5000, "log_level": 2}
reading = common | {"isolation.level": "read_committed", "enable.auto.commit": False, "auto.offset.reset": "earliest"}


def fail(reason: object) -> None:
    print(reason, file=sys.stderr)
    os._exit(1)


def write() -> None:
    def delivered(error: Optional[KafkaError], _: Message) -> None:
        if error:
            fail(f"a record was refused: {error}")

    producer = Producer(common | {"enable.idempotence": True, "message.timeout.ms": TIMEOUT_MS})
    for n in range(1, numbers + 1):
        for partition in range(PARTITIONS):
            producer.produce("in", str(n), f"librdkafka-{partition}", partition, delivered)
        time.sleep(1 / PER_SECOND)
    producer.flush()


def retried(call: Callable[..., object], *arguments: object) -> None:
    """Repeats a call of the producer for as long as the library says that this may help."""
    while True:
        try:
            call(*arguments)
            return
        except KafkaException as error:
            if not error.args[0].retriable():
                raise
            print(error, file=sys.stderr)


def poll(consumer: Consumer, seconds: float) -> Optional[Message]:
    record = consumer.poll(seconds)
    if record is None or not record.error():
        return record
    if record.error().fatal():
        fail(record.error())
    print(record.error(), file=sys.stderr)
    return None


def uncommitted(consumer: Consumer, partitions: list[TopicPartition]) -> set[int]:
    """Returns the numbers of the partitions in which the group has not committed an offset."""
    while partitions and not complete.is_set():  # a consumer that is closing gets no answer
        try:
            offsets = consumer.committed(partitions, timeout=5)
            if not any(p.error for p in offsets):
                return {p.partition for p in offsets if p.offset < 0}
            print(offsets, file=sys.stderr)
        except KafkaException as error:
            print(error, file=sys.stderr)
        time.sleep(0.2)
    return set()


def assigned(consumer: Consumer, partitions: list[TopicPartition]) -> None:
    """Starts partitions without a committed offset at 0, so that librdkafka sends no ListOffsets.

    If such a request ends after a seek or a change of leader, librdkafka repeats it and goes back to the offset in the
    answer, even if it has read records since (rd_kafka_toppar_handle_Offset). They would be copied twice.
    """
    new = uncommitted(consumer, partitions)
    for p in partitions:
        if p.partition in new:
            p.offset = 0
    if protocol == "classic":
        consumer.assign(partitions)
    else:
        consumer.incremental_assign(partitions)


def copy() -> None:
    # send_offsets_to_transaction hangs if librdkafka has forgotten the group's coordinator, until a connection changes its
    # state (its issue 5511). It forgets all brokers when all are down, and those that the metadata no longer lists.
    keeps_going = {"metadata.recovery.strategy": "none", "connections.max.idle.ms": 10_000}
    producer = Producer(common | keeps_going | {"transactional.id": "librdkafka", "transaction.timeout.ms": TIMEOUT_MS})
    retried(producer.init_transactions)
    timeouts = {"session.timeout.ms": 6000, "heartbeat.interval.ms": 1000, "max.poll.interval.ms": 30_000} if protocol == "classic" else {}
    consumer = Consumer(reading | timeouts | {"group.id": "copy", "group.protocol": protocol})
    records: list[Message] = []

    def revoked(_: Consumer, partitions: list[TopicPartition]) -> None:  # their next owner reads the records again
        gone = {p.partition for p in partitions}
        records[:] = [r for r in records if r.partition() not in gone]

    consumer.subscribe(["in"], on_assign=assigned, on_revoke=revoked)
    transactions = 0
    while not complete.is_set():
        if (record := poll(consumer, 0 if records else 1)) is not None:
            records.append(record)
        elif records:
            transactions += 1
            if not transact(consumer, producer, records, commit=transactions % ABORT_EVERY != 0):
                retried(producer.abort_transaction)
                for first in {r.partition(): r for r in reversed(records)}.values():
                    consumer.seek(TopicPartition("in", first.partition(), first.offset()))
            records.clear()
    consumer.close()


def transact(consumer: Consumer, producer: Producer, records: list[Message], commit: bool) -> bool:
    """Copies records in a transaction, and reports whether it is committed. If not, the caller must abort it."""
    producer.begin_transaction()
    try:
        for r in records:
            producer.produce("out", r.value(), r.key(), r.partition())
        offsets = {r.partition(): TopicPartition("in", r.partition(), r.offset() + 1) for r in records}
        retried(producer.send_offsets_to_transaction, list(offsets.values()), consumer.consumer_group_metadata())
        producer.flush()
        if commit:
            retried(producer.commit_transaction)
        return commit
    except KafkaException as error:
        if not error.args[0].txn_requires_abort():
            raise
        print(error, file=sys.stderr)
        return False


def await_topics(reader: Consumer) -> None:
    """Waits until Copier.java has created the topics."""
    while True:
        try:
            if {"in", "out"} <= reader.list_topics(timeout=1).topics.keys():
                return
        except KafkaException:
            pass  # no node is up yet
        time.sleep(0.2)


def check(reader: Consumer) -> None:
    """Reads the copies until all have come."""
    reader.assign([TopicPartition("out", partition, 0) for partition in range(PARTITIONS)])
    last: Counter[bytes] = Counter()
    while last.total() < WRITERS * PARTITIONS * numbers:
        if (record := poll(reader, 1)) is not None:
            last[record.key()] += 1
            if int(record.value()) != last[record.key()]:
                fail(f"the copy of {record.key().decode()} has {int(record.value())} where {last[record.key()]} is due")
    complete.set()


def main() -> None:
    threading.excepthook = lambda failure: fail("".join(traceback.format_exception(failure.exc_value)).strip())
    reader = Consumer(reading | {"group.id": "reader"})
    await_topics(reader)
    threads = [threading.Thread(target=work) for work in (write, copy)]
    for thread in threads:
        thread.start()
    check(reader)
    for thread in threads:
        thread.join()
    reader.close()


main()
