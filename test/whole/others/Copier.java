import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Writes numbers to the topic "in", copies its share of that topic to "out" in transactions, and checks that "out" gets
 * the numbers of each writer once and in order. copier.py does the same in the same group. All timeouts are longer than
 * the faults last, so an error that the library calls fatal fails the run.
 */
class Copier {
    static final int PARTITIONS = 3, WRITERS = 2, PER_SECOND = 4, ABORT_EVERY = 5, TIMEOUT_MS = 150_000;

    static String servers;
    static int numbers; // that each writer writes to each partition
    static volatile boolean complete;

    public static void main(String[] args) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, e) -> {
            e.printStackTrace();
            System.err.println(e);
            Runtime.getRuntime().halt(1);
        });
        servers = args[0];
        numbers = PER_SECOND * (3 + Integer.parseInt(args[2].replace("s", "")));
        createTopics();
        Thread copier = new Thread(() -> copy(args[1]));
        copier.start();
        try (var reader = consumer(Map.of("group.id", "copy"))) {
            Thread writer = new Thread(Copier::write);
            writer.start();
            check(reader, copier);
            writer.join();
        }
    }

    static void createTopics() throws InterruptedException {
        try (var admin = Admin.create(Map.<String, Object>of("bootstrap.servers", servers))) {
            for (String topic : List.of("in", "out")) {
                while (true) {
                    try {
                        admin.createTopics(List.of(new NewTopic(topic, PARTITIONS, (short) 3))).all().get();
                        break;
                    } catch (ExecutionException e) {
                        if (e.getCause() instanceof TopicExistsException) {
                            break;
                        }
                        System.err.println(e);
                        Thread.sleep(500);
                    }
                }
            }
        }
    }

    static KafkaProducer<String, String> producer(Map<String, Object> more) {
        var settings = new HashMap<>(more);
        settings.putAll(Map.of("bootstrap.servers", servers, "max.block.ms", TIMEOUT_MS, "delivery.timeout.ms", TIMEOUT_MS, "request.timeout.ms", 5000));
        return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    }

    static KafkaConsumer<String, String> consumer(Map<String, Object> more) {
        var settings = new HashMap<>(more);
        settings.putAll(Map.of("bootstrap.servers", servers, "isolation.level", "read_committed", "enable.auto.commit", false,
            "auto.offset.reset", "earliest", "default.api.timeout.ms", TIMEOUT_MS, "request.timeout.ms", 5000));
        return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    }

    static void write() {
        // The limit is for each connection. With more than one request, the batches that an old leader has not answered can
        // fall out of the five that a partition remembers while the new leader takes further ones.
        try (var producer = producer(Map.of("max.in.flight.requests.per.connection", 1))) {
            List<Future<?>> sent = new ArrayList<>();
            for (int n = 1; n <= numbers; n++) {
                for (int partition = 0; partition < PARTITIONS; partition++) {
                    sent.add(producer.send(new ProducerRecord<>("in", partition, "java-" + partition, "" + n)));
                }
                Thread.sleep(1000 / PER_SECOND);
            }
            for (var one : sent) {
                one.get();
            }
        } catch (InterruptedException | ExecutionException e) {
            throw new IllegalStateException("a record was refused", e);
        }
    }

    static void copy(String protocol) {
        Map<String, Object> member = new HashMap<>(Map.of("group.id", "copy", "group.protocol", protocol));
        if (protocol.equals("classic")) {
            member.putAll(Map.of("session.timeout.ms", 6000, "heartbeat.interval.ms", 1000, "max.poll.interval.ms", 30_000));
        }
        try (var consumer = consumer(member); var producer = producer(Map.of("transactional.id", "java", "transaction.timeout.ms", TIMEOUT_MS))) {
            producer.initTransactions();
            consumer.subscribe(List.of("in"));
            for (int transactions = 0; !complete; ) {
                var records = consumer.poll(Duration.ofSeconds(1));
                if (!records.isEmpty() && !transact(consumer, producer, records, ++transactions % ABORT_EVERY != 0)) {
                    producer.abortTransaction(); // throws after a fatal error
                    records.partitions().forEach(p -> consumer.seek(p, records.records(p).get(0).offset()));
                }
            }
        }
    }

    /** Copies records in a transaction, and reports whether it is committed. If not, the caller must abort it. */
    static boolean transact(KafkaConsumer<String, String> consumer, KafkaProducer<String, String> producer, ConsumerRecords<String, String> records, boolean commit) {
        producer.beginTransaction();
        try {
            records.forEach(r -> producer.send(new ProducerRecord<>("out", r.partition(), r.key(), r.value())));
            producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
            producer.flush();
            if (commit) {
                producer.commitTransaction();
            }
            return commit;
        } catch (RetriableException e) {
            throw e; // even the long timeout has passed
        } catch (KafkaException e) {
            System.err.println(e);
            return false;
        }
    }

    /** Reads the copies until all have come. Then the group must be at the end of "in", or some would come again. */
    static void check(KafkaConsumer<String, String> reader, Thread copier) throws InterruptedException {
        reader.assign(partitions("out"));
        Map<String, Integer> last = new HashMap<>();
        for (int read = 0; read < WRITERS * PARTITIONS * numbers; ) {
            for (var r : reader.poll(Duration.ofSeconds(1))) {
                int due = last.merge(r.key(), 1, Integer::sum);
                if (Integer.parseInt(r.value()) != due) {
                    throw new AssertionError("the copy of " + r.key() + " has " + r.value() + " where " + due + " is due");
                }
                read++;
            }
        }
        complete = true;
        copier.join();
        var committed = reader.committed(new HashSet<>(partitions("in")));
        reader.endOffsets(partitions("in")).forEach((partition, end) -> {
            if (committed.get(partition) == null || committed.get(partition).offset() != end) {
                throw new AssertionError(partition + " is copied up to " + end + ", but the group is at " + committed.get(partition));
            }
        });
    }

    static List<TopicPartition> partitions(String topic) {
        return IntStream.range(0, PARTITIONS).mapToObj(p -> new TopicPartition(topic, p)).toList();
    }
}
