import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.StringReader;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A Kafka client in Java, with kafka-clients. ../doc.go describes its arguments and its output. */
public class Client {
    public static void main(String[] args) throws IOException {
        switch (args[0]) {
            case "produce" -> produce(args[1], args[2], args[3]);
            case "consume" -> consume(args[1], args[2], "");
            case "nearby" -> consume(args[1], args[2], args[3]);
            case "group" -> group(args[1], args[2], args[3]);
            case "pattern" -> pattern(args[1], args[2], args[3]);
            case "newcomers" -> newcomers(args[1], args[2]);
            case "copy" -> new Copy(args[1], args[2], args[3], args[4]).run();
            case "count" -> new WordCount().run(args[1], args[2], args[3], args[4]);
            case "features" -> new Features(args[1], args[2]).all();
            default -> throw new IllegalArgumentException(args[0]);
        }
    }

    /** Sends each line of the standard input as a record. */
    static void produce(String servers, String topic, String codec) throws IOException {
        send(servers, topic, codec, new BufferedReader(new InputStreamReader(System.in)));
    }

    static void send(String servers, String topic, String codec, BufferedReader lines) throws IOException {
        Map<String, Object> settings = Map.of(
            "bootstrap.servers", servers,
            "enable.idempotence", true,
            "compression.type", codec);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                String value = line;
                producer.send(new ProducerRecord<>(topic, value), (metadata, error) -> {
                    if (error != null) {
                        error.printStackTrace();
                    }
                    report(error == null ? "acknowledged" : "failed", metadata.partition(), metadata.offset(), value);
                });
            }
        } // close waits for the acknowledgements
    }

    /** Sends each line of the standard input as a record, with a new producer. */
    static void newcomers(String servers, String topic) throws IOException {
        var lines = new BufferedReader(new InputStreamReader(System.in));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            send(servers, topic, "none", new BufferedReader(new StringReader(line)));
        }
    }

    /** Reads all partitions from the beginning, without a consumer group. The rack may be empty. */
    static void consume(String servers, String topic, String rack) {
        Map<String, Object> settings = Map.of("bootstrap.servers", servers, "client.rack", rack);
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            var partitions = consumer.partitionsFor(topic).stream()
                .map(p -> new TopicPartition(topic, p.partition())).toList();
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            read(consumer);
        }
    }

    /** Reads the partitions that the cluster assigns to this member of a consumer group. */
    static void group(String servers, String topic, String group) {
        Map<String, Object> settings = Map.of(
            "bootstrap.servers", servers,
            "group.id", group,
            "group.protocol", "consumer",
            "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            read(consumer);
        }
    }

    /** Reads, as a member of a consumer group, all topics whose names match a pattern. */
    static void pattern(String servers, String pattern, String group) {
        Map<String, Object> settings = Map.of(
            "bootstrap.servers", servers,
            "group.id", group,
            "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(Pattern.compile(pattern));
            read(consumer);
        }
    }

    static void read(KafkaConsumer<String, String> consumer) {
        while (true) {
            for (var record : consumer.poll(Duration.ofSeconds(1))) {
                report("consumed", record.partition(), record.offset(), record.value());
            }
        }
    }

    /** Prints a record of the open transaction, and never returns. */
    static void stall(String key, String value) {
        report("stalled", 0, 0, key + " " + value);
        while (true) {
            LockSupport.park();
        }
    }

    /** Prints what has happened to a record. */
    static void report(String event, int partition, long offset, String value) {
        System.out.printf("{\"event\": \"%s\", \"partition\": %d, \"offset\": %d, \"value\": \"%s\"}%n", event, partition, offset, value);
    }
}
