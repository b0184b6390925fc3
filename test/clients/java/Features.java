import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Uses each feature of the client once, and prints whether it works. ../doc.go describes the features. */
class Features {
    interface Feature {
        void use() throws Exception;
    }

    final String servers;
    final String prefix;
    final TopicPartition data;
    final Admin admin;

    Features(String servers, String prefix) {
        this.servers = servers;
        this.prefix = prefix;
        data = new TopicPartition(prefix + "-data", 0);
        admin = Admin.create(Map.of("bootstrap.servers", servers));
    }

    void all() {
        use("produce", this::produce);
        use("compression", this::compression);
        use("idempotence", this::idempotence);
        use("transactions", this::transactions);
        use("time", this::time);
        use("group", () -> group("classic"));
        use("new group", () -> group("consumer"));
        use("offsets", this::offsets);
        use("groups", this::groups);
        use("topics", this::topics);
        use("settings", this::settings);
        use("delete records", this::deleteRecords);
        use("cluster", () -> check(admin.describeCluster().nodes().get().size() == 3, "not 3 nodes"));
        admin.close();
    }

    static void use(String name, Feature feature) {
        String reason = "";
        try {
            feature.use();
        } catch (Exception e) {
            Throwable cause = e instanceof ExecutionException ? e.getCause() : e;
            reason = cause.getClass().getSimpleName() + ": " + cause.getMessage();
            e.printStackTrace();
        }
        reason = reason.replace("\\", "\\\\").replace("\"", "\\\"").replaceAll("\\s+", " ");
        System.out.printf("{\"feature\": \"%s\", \"reason\": \"%s\"}%n", name, reason);
    }

    static void check(boolean condition, String otherwise) {
        if (!condition) {
            throw new IllegalStateException(otherwise);
        }
    }

    interface Condition {
        boolean holds() throws Exception;
    }

    /** Waits for a change that one node has made, and that the others learn a little later. */
    static void soon(Condition condition, String otherwise) throws Exception {
        long end = System.currentTimeMillis() + 60_000;
        while (!condition.holds()) {
            check(System.currentTimeMillis() < end, otherwise);
            Thread.sleep(100);
        }
    }

    KafkaProducer<String, String> producer(Map<String, Object> more) {
        var settings = new HashMap<String, Object>(more);
        settings.put("bootstrap.servers", servers);
        return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    }

    KafkaConsumer<String, String> consumer(Map<String, Object> more) {
        var settings = new HashMap<String, Object>(more);
        settings.put("bootstrap.servers", servers);
        settings.put("auto.offset.reset", "earliest");
        settings.put("enable.auto.commit", false);
        return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    }

    /** Reads the first partition of the data topic from an offset to its end. */
    List<ConsumerRecord<String, String>> read(long offset) {
        var records = new ArrayList<ConsumerRecord<String, String>>();
        try (var consumer = consumer(Map.of())) {
            consumer.assign(List.of(data));
            consumer.seek(data, offset);
            long end = consumer.endOffsets(List.of(data)).get(data);
            while (consumer.position(data) < end) {
                consumer.poll(Duration.ofSeconds(1)).forEach(records::add);
            }
        }
        return records;
    }

    void produce() throws Exception {
        long time = System.currentTimeMillis() - 60_000;
        RecordMetadata sent;
        try (var producer = producer(Map.of())) {
            sent = producer.send(new ProducerRecord<>(data.topic(), 0, time, "key", "value",
                List.of(new RecordHeader("header", new byte[] {1, 2})))).get();
        }
        var records = read(sent.offset());
        var r = records.get(0);
        check(records.size() == 1 && r.key().equals("key") && r.value().equals("value") && r.timestamp() == time
            && r.headers().lastHeader("header").value()[1] == 2, "the record was changed: " + records);
    }

    void compression() throws Exception {
        for (String codec : List.of("gzip", "snappy", "lz4", "zstd")) {
            String value = codec.repeat(1000);
            try (var producer = producer(Map.of("compression.type", codec))) {
                long offset = producer.send(new ProducerRecord<>(data.topic(), 0, null, value)).get().offset();
                check(read(offset).get(0).value().equals(value), codec + ": the record was changed");
            }
        }
    }

    void idempotence() throws Exception {
        try (var producer = producer(Map.of("enable.idempotence", true))) {
            var sent = new ArrayList<java.util.concurrent.Future<RecordMetadata>>();
            for (int i = 0; i < 100; i++) {
                sent.add(producer.send(new ProducerRecord<>(data.topic(), 0, null, "" + i)));
            }
            long first = sent.get(0).get().offset();
            check(sent.get(99).get().offset() == first + 99, "offsets have gaps");
        }
    }

    /** Aborts one transaction and commits the next. Only a reader of uncommitted records may see the first one. */
    void transactions() throws Exception {
        long offset;
        try (var producer = producer(Map.of("transactional.id", prefix))) {
            producer.initTransactions();
            producer.beginTransaction();
            offset = producer.send(new ProducerRecord<>(data.topic(), 0, null, "aborted")).get().offset();
            producer.abortTransaction();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(data.topic(), 0, null, "committed"));
            producer.commitTransaction();
        }
        check(first(offset, "read_uncommitted").equals("aborted"), "the aborted record is not in the log");
        check(first(offset, "read_committed").equals("committed"), "the aborted record was read");
    }

    /** Returns the first value that a reader of the data topic gets, from an offset on. */
    String first(long offset, String isolation) throws Exception {
        var values = new ArrayList<String>();
        try (var consumer = consumer(Map.of("isolation.level", isolation))) {
            consumer.assign(List.of(data));
            consumer.seek(data, offset);
            soon(() -> {
                consumer.poll(Duration.ofSeconds(1)).forEach(r -> values.add(r.value()));
                return !values.isEmpty();
            }, "there is no record");
        }
        return values.get(0);
    }

    void time() throws Exception {
        long now = System.currentTimeMillis();
        long offset;
        try (var producer = producer(Map.of())) {
            offset = producer.send(new ProducerRecord<>(data.topic(), 0, now + 1000, null, "later")).get().offset();
        }
        try (var consumer = consumer(Map.of())) {
            check(consumer.offsetsForTimes(Map.of(data, now + 1000)).get(data).offset() == offset, "another offset");
        }
    }

    /** Two members share a topic. Then a third one continues at their offsets. */
    void group(String protocol) throws Exception {
        String topic = prefix + "-group";
        Map<String, Object> settings = Map.of("group.id", prefix + "-" + protocol, "group.protocol", protocol);
        Set<String> got = new HashSet<>();
        try (var one = consumer(settings); var two = consumer(settings)) {
            one.subscribe(List.of(topic));
            two.subscribe(List.of(topic));
            long end = System.currentTimeMillis() + 120_000;
            while (one.assignment().size() != 1 || two.assignment().size() != 1) {
                check(System.currentTimeMillis() < end, "the members have not shared the partitions");
                one.poll(Duration.ofMillis(100)).forEach(r -> got.add(r.value()));
                two.poll(Duration.ofMillis(100)).forEach(r -> got.add(r.value()));
            }
            var sent = List.of("a " + protocol, "b " + protocol);
            send(topic, sent.toArray(String[]::new));
            while (!got.containsAll(sent)) {
                one.poll(Duration.ofMillis(100)).forEach(r -> got.add(r.value()));
                two.poll(Duration.ofMillis(100)).forEach(r -> got.add(r.value()));
            }
            one.commitSync();
            two.commitSync();
        }
        send(topic, "c " + protocol);
        try (var three = consumer(settings)) {
            three.subscribe(List.of(topic));
            var next = three.poll(Duration.ofMillis(100));
            while (next.isEmpty()) {
                next = three.poll(Duration.ofSeconds(1));
            }
            check(next.iterator().next().value().equals("c " + protocol), "the group did not continue at its offsets");
            three.commitSync();
        }
    }

    /** Sends each value to the next partition. */
    void send(String topic, String... values) throws Exception {
        try (var producer = producer(Map.of())) {
            for (int i = 0; i < values.length; i++) {
                producer.send(new ProducerRecord<>(topic, i, null, values[i])).get();
            }
        }
    }

    void offsets() throws Exception {
        String group = prefix + "-classic";
        var first = new TopicPartition(prefix + "-group", 0);
        admin.alterConsumerGroupOffsets(group, Map.of(first, new OffsetAndMetadata(0, Optional.empty(), ""))).all().get();
        var offsets = admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
        check(offsets.get(first).offset() == 0, "the offset is not the new one");
    }

    void groups() throws Exception {
        String group = prefix + "-classic";
        check(admin.listGroups().all().get().stream().anyMatch(g -> g.groupId().equals(group)), "the group is not listed");
        check(admin.describeConsumerGroups(List.of(group)).all().get().get(group).members().isEmpty(), "the group has members");
        admin.deleteConsumerGroups(List.of(group)).all().get();
        check(admin.listGroups().all().get().stream().noneMatch(g -> g.groupId().equals(group)), "the group is still listed");
    }

    void topics() throws Exception {
        String name = prefix + "-new";
        admin.createTopics(List.of(new NewTopic(name, 1, (short) 3))).all().get();
        admin.createPartitions(Map.of(name, NewPartitions.increaseTo(3))).all().get();
        soon(() -> admin.describeTopics(List.of(name)).allTopicNames().get().get(name).partitions().size() == 3, "not 3 partitions");
        admin.deleteTopics(List.of(name)).all().get();
        soon(() -> !admin.listTopics().names().get().contains(name), "the topic still exists");
    }

    void settings() throws Exception {
        var topic = new ConfigResource(ConfigResource.Type.TOPIC, data.topic());
        var change = new AlterConfigOp(new ConfigEntry("retention.ms", "86400000"), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(topic, List.of(change))).all().get();
        soon(() -> admin.describeConfigs(List.of(topic)).all().get().get(topic).get("retention.ms").value().equals("86400000"),
            "the setting is not the new one");
    }

    void deleteRecords() throws Exception {
        admin.deleteRecords(Map.of(data, RecordsToDelete.beforeOffset(2))).all().get();
        try (var consumer = consumer(Map.of())) {
            check(consumer.beginningOffsets(List.of(data)).get(data) == 2, "the log does not begin at offset 2");
        }
    }
}
