"""Uses each feature of confluent-kafka once, and prints whether it works. ../doc.go describes the features."""

import json
import time
import traceback

from confluent_kafka import Consumer, ConsumerGroupTopicPartitions, Producer, TopicPartition
from confluent_kafka.admin import (
    AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewPartitions, NewTopic, ResourceType,
)


def check(condition, otherwise):
    if not condition:
        raise ValueError(otherwise)


def soon(condition, otherwise):
    """Waits for a change that one node has made, and that the others learn a little later."""
    end = time.monotonic() + 60
    while not condition():
        check(time.monotonic() < end, otherwise)
        time.sleep(0.1)


def result(futures):
    """Waits for the answers of an administrative request, and returns the last one."""
    value = None
    for future in futures.values():
        value = future.result(timeout=60)
    return value


class Features:
    def __init__(self, servers, prefix):
        self.servers, self.prefix = servers, prefix
        self.data, self.shared = prefix + "-data", prefix + "-group"
        self.admin = AdminClient({"bootstrap.servers": servers})

    def all(self):
        self.use("produce", self.produce)
        self.use("compression", self.compression)
        self.use("idempotence", self.idempotence)
        self.use("transactions", self.transactions)
        self.use("time", self.time)
        self.use("group", lambda: self.group("classic"))
        self.use("new group", lambda: self.group("consumer"))
        self.use("offsets", self.offsets)
        self.use("groups", self.groups)
        self.use("topics", self.topics)
        self.use("settings", self.settings)
        self.use("delete records", self.delete_records)
        self.use("cluster", self.cluster)

    @staticmethod
    def use(name, feature):
        reason = ""
        try:
            feature()
        except Exception as error:
            traceback.print_exc()
            reason = f"{type(error).__name__}: {error}"
        print(json.dumps({"feature": name, "reason": reason}), flush=True)

    def consumer(self, **more):
        return Consumer({
            "bootstrap.servers": self.servers, "group.id": "unused", "auto.offset.reset": "earliest",
            "enable.auto.commit": False, **{k.replace("_", "."): v for k, v in more.items()},
        })

    def send(self, topic, *values, settings=None, **record):
        """Sends each value to one partition of the topic, and returns their offsets."""
        offsets, errors = [], []

        def answered(error, r):
            errors.append(error) if error else offsets.append(r.offset())

        producer = Producer({"bootstrap.servers": self.servers, **(settings or {})})
        for value in values:
            producer.produce(topic, value, **{"partition": 0, "on_delivery": answered, **record})
        producer.flush()
        check(not errors, errors)
        return offsets

    def read(self, offset, **settings):
        """Reads one record of the data topic."""
        consumer = self.consumer(**settings)
        consumer.assign([TopicPartition(self.data, 0, offset)])
        record = consumer.poll(60)
        consumer.close()
        check(record is not None and not record.error(), "there is no record")
        return record

    def produce(self):
        at = int(time.time() * 1000) - 60_000
        sent = self.send(self.data, "value", key="key", headers={"header": b"\1\2"}, timestamp=at)
        r = self.read(sent[0])
        check((r.key(), r.value(), r.headers(), r.timestamp()[1]) == (b"key", b"value", [("header", b"\1\2")], at), "the record was changed")

    def compression(self):
        for codec in "gzip", "snappy", "lz4", "zstd":
            value = codec * 1000
            sent = self.send(self.data, value, settings={"compression.type": codec})
            check(self.read(sent[0]).value().decode() == value, codec + ": the record was changed")

    def idempotence(self):
        sent = self.send(self.data, *map(str, range(100)), settings={"enable.idempotence": True})
        check(sent == list(range(sent[0], sent[0] + 100)), "offsets have gaps")

    def transactions(self):
        """Aborts one transaction and commits the next. Only a reader of uncommitted records may see the first one."""
        producer = Producer({"bootstrap.servers": self.servers, "transactional.id": self.prefix})
        producer.init_transactions(60)
        offsets = []
        for value, end in ("aborted", producer.abort_transaction), ("committed", producer.commit_transaction):
            producer.begin_transaction()
            producer.produce(self.data, value, partition=0, on_delivery=lambda _, r: offsets.append(r.offset()))
            producer.flush()
            end(60)
        check(self.read(offsets[0], isolation_level="read_uncommitted").value() == b"aborted", "the aborted record is not in the log")
        check(self.read(offsets[0], isolation_level="read_committed").value() == b"committed", "the aborted record was read")

    def time(self):
        later = int(time.time() * 1000) + 1000
        sent = self.send(self.data, "later", timestamp=later)
        consumer = self.consumer()
        found = consumer.offsets_for_times([TopicPartition(self.data, 0, later)], timeout=60)
        consumer.close()
        check(found[0].offset == sent[0], "another offset")

    def group(self, protocol):
        """Two members share a topic. Then a third one continues at their offsets."""
        settings = {"group_id": f"{self.prefix}-{protocol}", "group_protocol": protocol}
        members = [self.consumer(**settings), self.consumer(**settings)]
        got = set()

        def poll():
            for m in members:
                record = m.poll(0.1)
                check(record is None or not record.error(), record and record.error())
                if record:
                    got.add(record.value().decode())

        for m in members:
            m.subscribe([self.shared])
        end = time.monotonic() + 120
        while any(len(m.assignment()) != 1 for m in members):
            check(time.monotonic() < end, "the members have not shared the partitions")
            poll()
        sent = {"a " + protocol, "b " + protocol}
        for partition, value in enumerate(sent):
            self.send(self.shared, value, partition=partition)
        while not sent <= got:
            poll()
        for m in members:
            m.commit(asynchronous=False)
            m.close()
        self.send(self.shared, "c " + protocol)
        third = self.consumer(**settings)
        third.subscribe([self.shared])
        record = third.poll(120)
        check(record is not None and not record.error(), "the group does not continue")
        check(record.value().decode() == "c " + protocol, "the group did not continue at its offsets")
        third.commit(asynchronous=False)
        third.close()

    def offsets(self):
        first = TopicPartition(self.shared, 0, 0)
        group = self.prefix + "-classic"
        result(self.admin.alter_consumer_group_offsets([ConsumerGroupTopicPartitions(group, [first])]))
        found = result(self.admin.list_consumer_group_offsets([ConsumerGroupTopicPartitions(group, [TopicPartition(self.shared, 0)])]))
        check(found.topic_partitions[0].offset == 0, "the offset is not the new one")

    def groups(self):
        group = self.prefix + "-classic"

        def listed():
            return any(g.group_id == group for g in self.admin.list_consumer_groups().result(timeout=60).valid)

        check(listed(), "the group is not listed")
        check(not result(self.admin.describe_consumer_groups([group])).members, "the group has members")
        result(self.admin.delete_consumer_groups([group]))
        check(not listed(), "the group is still listed")

    def topics(self):
        name = self.prefix + "-new"
        result(self.admin.create_topics([NewTopic(name, 1, 3)]))
        result(self.admin.create_partitions([NewPartitions(name, 3)]))
        soon(lambda: len(self.admin.list_topics(name, timeout=60).topics[name].partitions) == 3, "not 3 partitions")
        result(self.admin.delete_topics([name]))
        soon(lambda: name not in self.admin.list_topics(timeout=60).topics, "the topic still exists")

    def settings(self):
        change = ConfigEntry("retention.ms", "86400000", incremental_operation=AlterConfigOpType.SET)
        result(self.admin.incremental_alter_configs([ConfigResource(ResourceType.TOPIC, self.data, incremental_configs=[change])]))

        def value():
            return result(self.admin.describe_configs([ConfigResource(ResourceType.TOPIC, self.data)]))["retention.ms"].value

        soon(lambda: value() == "86400000", "the setting is not the new one")

    def delete_records(self):
        result(self.admin.delete_records([TopicPartition(self.data, 0, 2)]))
        consumer = self.consumer()
        low, _ = consumer.get_watermark_offsets(TopicPartition(self.data, 0), timeout=60)
        consumer.close()
        check(low == 2, "the log does not begin at offset 2")

    def cluster(self):
        check(len(self.admin.describe_cluster().result(timeout=60).nodes) == 3, "not 3 nodes")
