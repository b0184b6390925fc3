"""A Kafka client in Python, with confluent-kafka. ../doc.go describes its arguments and its output."""

import json
import sys

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition

from features import Features
from transactions import copy


def report(event, record):
    """Prints what has happened to a record."""
    print(json.dumps({
        "event": event,
        "partition": record.partition(),
        "offset": record.offset(),
        "value": record.value().decode(),
    }), flush=True)


def answered(error, record):
    if error:
        print(error, file=sys.stderr)
    report("failed" if error else "acknowledged", record)


def produce(servers, topic, codec):
    """Sends each line of the standard input as a record."""
    producer = Producer({
        "bootstrap.servers": servers,
        "enable.idempotence": True,
        "compression.type": codec,
    })
    for line in sys.stdin:
        producer.produce(topic, line.rstrip("\n"), on_delivery=answered)
        producer.poll(0)  # calls answered
    producer.flush()


def consume(servers, topic):
    """Reads all partitions from the beginning, without a consumer group."""
    consumer = Consumer({
        "bootstrap.servers": servers,
        "group.id": "unused",  # the library demands a name
        "enable.auto.commit": False,
    })
    partitions = consumer.list_topics(topic).topics[topic].partitions
    consumer.assign([TopicPartition(topic, p, OFFSET_BEGINNING) for p in partitions])
    read(consumer)


def group(servers, topic, name, protocol="consumer"):
    """Reads the partitions that the cluster assigns to this member of a consumer group."""
    consumer = Consumer({
        "bootstrap.servers": servers,
        "group.id": name,
        "group.protocol": protocol,
        "auto.offset.reset": "earliest",
    })
    consumer.subscribe([topic])
    read(consumer)


def pattern(servers, expression, name):
    """Reads, as a member of a consumer group, all topics whose names match a pattern."""
    group(servers, expression, name, "classic")  # the library knows a pattern by its "^"


def read(consumer):
    while True:
        record = consumer.poll(1)
        if record is None:
            continue
        if record.error():
            print(record.error(), file=sys.stderr)
        else:
            report("consumed", record)


def features(servers, prefix):
    Features(servers, prefix).all()


if __name__ == "__main__":
    tasks = {"produce": produce, "consume": consume, "group": group, "pattern": pattern, "copy": copy, "features": features}
    tasks[sys.argv[1]](*sys.argv[2:])
