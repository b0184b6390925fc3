"""Uses each feature of kafka-python once, and prints whether it works. ../doc.go describes the features."""

import json
import time
import traceback
from concurrent.futures import ThreadPoolExecutor

from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer, OffsetAndMetadata, TopicPartition
from kafka.admin import ConfigResource


def check(condition, otherwise):
    if not condition:
        raise ValueError(otherwise)


def soon(condition, otherwise):
    """Waits for a change that one node has made, and that the others learn a little later."""
    end = time.monotonic() + 60
    while not condition():
        check(time.monotonic() < end, otherwise)
        time.sleep(0.1)


class Features:
    def __init__(self, servers, prefix):
        self.servers, self.prefix = servers.split(","), prefix
        self.data, self.shared = TopicPartition(prefix + "-data", 0), prefix + "-group"
        self.admin = KafkaAdminClient(bootstrap_servers=self.servers)

    def all(self):
        """The client has only the classic protocol of groups."""
        self.use("produce", self.produce)
        self.use("compression", self.compression)
        self.use("idempotence", self.idempotence)
        self.use("transactions", self.transactions)
        self.use("time", self.time)
        self.use("group", self.group)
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

    def consumer(self, **settings):
        return KafkaConsumer(bootstrap_servers=self.servers, auto_offset_reset="earliest", enable_auto_commit=False, **settings)

    def send(self, topic, *values, settings=None, **record):
        """Sends each value to one partition of the topic, and returns their offsets."""
        producer = KafkaProducer(bootstrap_servers=self.servers, **(settings or {}))
        sent = [producer.send(topic, v.encode(), **{"partition": 0, **record}) for v in values]
        offsets = [s.get(timeout=60).offset for s in sent]
        producer.close()
        return offsets

    def read(self, offset, **settings):
        """Reads one record of the data topic."""
        consumer = self.consumer(consumer_timeout_ms=60_000, **settings)
        consumer.assign([self.data])
        consumer.seek(self.data, offset)
        record = next(consumer)
        consumer.close()
        return record

    def produce(self):
        at = int(time.time() * 1000) - 60_000
        sent = self.send(self.data.topic, "value", key=b"key", headers=[("header", b"\1\2")], timestamp_ms=at)
        r = self.read(sent[0])
        check((r.key, r.value, list(r.headers), r.timestamp) == (b"key", b"value", [("header", b"\1\2")], at), "the record was changed")

    def compression(self):
        for codec in "gzip", "snappy", "lz4", "zstd":
            value = codec * 1000
            sent = self.send(self.data.topic, value, settings={"compression_type": codec})
            check(self.read(sent[0]).value.decode() == value, codec + ": the record was changed")

    def idempotence(self):
        sent = self.send(self.data.topic, *map(str, range(100)), settings={"enable_idempotence": True})
        check(sent == list(range(sent[0], sent[0] + 100)), "offsets have gaps")

    def transactions(self):
        """Aborts one transaction and commits the next. Only a reader of uncommitted records may see the first one."""
        producer = KafkaProducer(bootstrap_servers=self.servers, transactional_id=self.prefix)
        offsets = []
        try:
            producer.init_transactions()
            for value, end in (b"aborted", producer.abort_transaction), (b"committed", producer.commit_transaction):
                producer.begin_transaction()
                offsets.append(producer.send(self.data.topic, value, partition=0).get(timeout=60).offset)
                end()
        finally:
            producer.close(timeout=1)
        check(self.read(offsets[0], isolation_level="read_uncommitted").value == b"aborted", "the aborted record is not in the log")
        check(self.read(offsets[0], isolation_level="read_committed").value == b"committed", "the aborted record was read")

    def time(self):
        later = int(time.time() * 1000) + 1000
        sent = self.send(self.data.topic, "later", timestamp_ms=later)
        consumer = self.consumer()
        found = consumer.offsets_for_times({self.data: later})
        consumer.close()
        check(found[self.data].offset == sent[0], "another offset")

    def group(self):
        """Two members share a topic. Then a third one continues at their offsets."""
        settings = {"group_id": self.prefix + "-classic"}
        members = [self.consumer(**settings), self.consumer(**settings)]
        got = set()

        # While a rebalance ends, each member must be in a call of poll. Otherwise the client forgets that it has
        # joined, and joins again. If one thread polled the members in turn, this could go on forever.
        threads = ThreadPoolExecutor(len(members))

        def poll():
            for found in threads.map(lambda m: m.poll(100), members):
                for records in found.values():
                    got.update(r.value for r in records)

        for m in members:
            m.subscribe([self.shared])
        end = time.monotonic() + 120
        while any(len(m.assignment()) != 1 for m in members):
            check(time.monotonic() < end, "the members have not shared the partitions")
            poll()
        for partition, value in enumerate(["a", "b"]):
            self.send(self.shared, value, partition=partition)
        while not {b"a", b"b"} <= got:
            poll()
        for m in members:
            m.commit()
            m.close()
        self.send(self.shared, "c")
        third = self.consumer(**settings)
        third.subscribe([self.shared])
        check(next(third).value == b"c", "the group did not continue at its offsets")
        third.commit()
        third.close()

    def offsets(self):
        group, first = self.prefix + "-classic", TopicPartition(self.shared, 0)
        self.admin.alter_group_offsets(group, {first: OffsetAndMetadata(0, "", -1)})
        found = self.admin.list_group_offsets({group: [first]})
        check(found[group][first].offset == 0, "the offset is not the new one")

    def groups(self):
        group = self.prefix + "-classic"

        def listed():
            return any(g["group_id"] == group for g in self.admin.list_groups())

        check(listed(), "the group is not listed")
        check(not self.admin.describe_groups([group])[group]["members"], "the group has members")
        self.admin.delete_groups([group])
        check(not listed(), "the group is still listed")

    def topics(self):
        name = self.prefix + "-new"
        self.admin.create_topics({name: {"num_partitions": 1, "replication_factor": 3}})
        self.admin.create_partitions({name: 3})
        soon(lambda: len(self.admin.describe_topics([name])[0]["partitions"]) == 3, "not 3 partitions")
        self.admin.delete_topics([name])
        soon(lambda: name not in self.admin.list_topics(), "the topic still exists")

    def settings(self):
        self.admin.alter_configs([ConfigResource("topic", self.data.topic, {"retention.ms": "86400000"})])

        def settings():
            return self.admin.describe_configs([ConfigResource("topic", self.data.topic)])["topic"][self.data.topic]

        soon(lambda: "86400000" in str(settings().get("retention.ms")), "the setting is not the new one")

    def delete_records(self):
        self.admin.delete_records({self.data: 2})
        consumer = self.consumer()
        check(consumer.beginning_offsets([self.data])[self.data] == 2, "the log does not begin at offset 2")
        consumer.close()

    def cluster(self):
        check(len(self.admin.describe_cluster()["brokers"]) == 3, "not 3 nodes")
