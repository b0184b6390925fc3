import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Copies the records of a topic exactly once. Each transaction has the copies of one poll, and the group's
 * offsets behind the originals.
 */
class Copy {
    final KafkaConsumer<String, String> consumer;
    final KafkaProducer<String, String> producer;
    final String to;

    Copy(String servers, String from, String to, String member) {
        this.to = to;
        producer = new KafkaProducer<>(Map.of("bootstrap.servers", servers, "transactional.id", member),
            new StringSerializer(), new StringSerializer());
        Map<String, Object> settings = Map.of(
            "bootstrap.servers", servers,
            "group.id", to,
            "group.instance.id", member, // the next process with this name gets the partitions at once
            "isolation.level", "read_committed",
            "enable.auto.commit", false,
            "auto.offset.reset", "earliest");
        consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(from));
    }

    void run() throws IOException {
        producer.initTransactions(); // ends what an earlier process with this name has left open
        while (true) {
            var records = consumer.poll(Duration.ofSeconds(1));
            if (records.isEmpty()) {
                continue;
            }
            producer.beginTransaction();
            try {
                copy(records);
            } catch (KafkaException e) {
                e.printStackTrace();
                producer.abortTransaction(); // throws if the error is fatal
                records.partitions().forEach(p -> consumer.seek(p, records.records(p).get(0).offset()));
            }
        }
    }

    void copy(ConsumerRecords<String, String> records) throws IOException {
        records.forEach(r -> producer.send(new ProducerRecord<>(to, r.key(), r.value())));
        producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
        if (System.in.available() > 0) {
            var first = records.iterator().next();
            Client.stall(first.key(), first.value());
        }
        producer.commitTransaction();
    }
}
