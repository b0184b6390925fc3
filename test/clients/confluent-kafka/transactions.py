"""Copies a topic exactly once, with confluent-kafka. ../doc.go describes the arguments."""

import json
import select
import sys
import threading

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition


def retried(call, *arguments):
    """Repeats a call of the producer for as long as the library says that this may help."""
    while True:
        try:
            return call(*arguments)
        except KafkaException as error:
            if not error.args[0].retriable():
                raise
            print(error, file=sys.stderr)


def copy(servers, source, target, member):
    """Each transaction has some copies, and the group's offsets behind their originals."""
    producer = Producer({"bootstrap.servers": servers, "transactional.id": member})
    retried(producer.init_transactions)  # ends what an earlier process with this name has left open
    consumer = Consumer({
        "bootstrap.servers": servers,
        "group.id": target,
        "group.instance.id": member,  # the next process with this name gets the partitions at once
        "isolation.level": "read_committed",
        "enable.auto.commit": False,
        "auto.offset.reset": "earliest",
    })
    records = []
    consumer.subscribe([source], on_revoke=lambda *_: records.clear())  # the next owner reads them again
    while True:
        record = consumer.poll(0 if records else 1)
        if record is not None and record.error():
            print(record.error(), file=sys.stderr)
        elif record is not None:
            records.append(record)
        elif records:
            transact(consumer, producer, records, target)
            records.clear()


def transact(consumer, producer, records, target):
    producer.begin_transaction()
    try:
        for r in records:
            producer.produce(target, r.value(), r.key())
        offsets = {r.partition(): TopicPartition(r.topic(), r.partition(), r.offset() + 1) for r in records}
        retried(producer.send_offsets_to_transaction, list(offsets.values()), consumer.consumer_group_metadata())
        if select.select([sys.stdin], [], [], 0)[0]:
            print(json.dumps({"event": "stalled", "value": f"{records[0].key().decode()} {records[0].value().decode()}"}), flush=True)
            threading.Event().wait()
        retried(producer.commit_transaction)
    except KafkaException as error:
        if not error.args[0].txn_requires_abort():
            raise
        print(error, file=sys.stderr)
        retried(producer.abort_transaction)
        for first in {r.partition(): r for r in reversed(records)}.values():
            consumer.seek(TopicPartition(first.topic(), first.partition(), first.offset()))
