import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicReference;

import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

/** Counts words exactly once, with Kafka Streams. It writes each new count of a word as a record. */
class WordCount {
    /** The exception with which a stream thread ends on request. */
    static class Killed extends RuntimeException {}

    /** The line of the standard input that the next stream thread with a count has to obey. */
    final AtomicReference<String> order = new AtomicReference<>("");

    void run(String servers, String from, String to, String member) {
        var builder = new StreamsBuilder();
        var counts = builder.<String, String>stream(from)
            .flatMapValues(line -> List.of(line.split(" ")))
            .groupBy((key, word) -> word)
            .count(Materialized.as(Stores.inMemoryKeyValueStore("counts")))
            .toStream()
            .mapValues(count -> count.toString());
        counts.to(to);
        counts.foreach(this::obey); // after the count was given to the producer

        var streams = new KafkaStreams(builder.build(), settings(servers, to, member));
        streams.setUncaughtExceptionHandler(error -> {
            for (Throwable cause = error; cause != null; cause = cause.getCause()) {
                if (cause instanceof Killed) {
                    return StreamThreadExceptionResponse.REPLACE_THREAD;
                }
            }
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
            return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
        });
        streams.start();
        new BufferedReader(new InputStreamReader(System.in)).lines().forEach(order::set);
        streams.close();
    }

    static Properties settings(String servers, String application, String member) {
        var settings = new Properties();
        settings.put("bootstrap.servers", servers);
        settings.put("application.id", application);
        settings.put("processing.guarantee", "exactly_once_v2");
        settings.put("num.stream.threads", 2);
        settings.put("state.dir", System.getProperty("java.io.tmpdir") + "/" + member);
        settings.put("default.key.serde", Serdes.StringSerde.class);
        settings.put("default.value.serde", Serdes.StringSerde.class);
        settings.put("statestore.cache.max.bytes", 0); // a cache would leave out counts that are outdated soon
        settings.put("session.timeout.ms", 6000); // the tasks of a killed process move after this time
        settings.put("heartbeat.interval.ms", 500);
        return settings;
    }

    void obey(String word, String count) {
        switch (order.getAndSet("")) {
            case "stall" -> Client.stall(word, count);
            case "throw" -> {
                Client.report("thrown", 0, 0, word + " " + count);
                throw new Killed();
            }
            default -> { }
        }
    }
}
