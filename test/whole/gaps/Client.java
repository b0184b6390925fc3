import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.Socket;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Runs a producer and a consumer of Kafka's Java client for the conductor, whose package comment has the protocol. */
class Client {
    static final String TOPIC = "measured";
    static final int PAUSE_MS = 200;
    static final Map<String, Object> SHORT_TIMEOUTS = Map.of(
        "request.timeout.ms", 2000, "socket.connection.setup.timeout.ms", 1000, "socket.connection.setup.timeout.max.ms", 1000);

    static final Map<String, Object> common = new HashMap<>();
    static PrintStream reports;

    public static void main(String[] args) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, e) -> {
            e.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        common.put("bootstrap.servers", args[0]);
        if (args[1].equals("short")) {
            common.putAll(SHORT_TIMEOUTS);
        }
        Thread.sleep(1000); // the conductor starts at the same time
        var conductor = new Socket("conductor", 7000);
        var orders = new BufferedReader(new InputStreamReader(conductor.getInputStream()));
        reports = new PrintStream(conductor.getOutputStream());
        reports.print("java\n");
        String group = orders.readLine();
        produce();
        new Thread(() -> consume(group)).start();
        orders.readLine();
        Runtime.getRuntime().halt(0);
    }

    static Map<String, Object> settings(String key, String value) {
        var settings = new HashMap<>(common);
        settings.put(key, value);
        return settings;
    }

    static void produce() {
        var producer = new KafkaProducer<>(settings("acks", "all"), new StringSerializer(), new StringSerializer());
        Runnable send = () -> producer.send(new ProducerRecord<>(TOPIC, "java"), (stored, error) -> {
            if (error == null) {
                reports.print("producer " + stored.offset() + "\n");
            } else {
                System.err.println("producer " + error);
            }
        });
        Executors.newSingleThreadScheduledExecutor().scheduleAtFixedRate(send, 0, PAUSE_MS, TimeUnit.MILLISECONDS);
    }

    static void consume(String group) {
        try (var consumer = new KafkaConsumer<>(settings("group.id", group), new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(TOPIC));
            while (true) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> reports.print("consumer " + record.offset() + "\n"));
            }
        }
    }
}
