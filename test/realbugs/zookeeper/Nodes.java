import java.io.IOException;
import java.io.RandomAccessFile;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/** Creates nodes through each server, and finally reads them from each. Usage: Nodes SERVER,SERVER... OUTAGES */
public final class Nodes {
  private static final Random random = new Random();
  private static final AtomicInteger ids = new AtomicInteger();
  private static RandomAccessFile device;
  private static volatile boolean over;

  private final String server;
  private ZooKeeper session;

  private Nodes(String server) {
    this.server = server;
  }

  private static void say(String line) throws IOException {
    device.write((line + "\n").getBytes());
  }

  private ZooKeeper session() throws IOException {
    if (session == null || !session.getState().isAlive()) {
      session = new ZooKeeper(server, 10_000, event -> {});
    }
    return session;
  }

  private void write(int pauseMs, int size) throws IOException, InterruptedException {
    while (!over) {
      int id = ids.incrementAndGet();
      say("add " + id + " nodes " + id);
      try {
        session().create("/" + id, new byte[size], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        say("ok " + id);
      } catch (KeeperException e) {
        say("unknown " + id);
      }
      Thread.sleep(random.nextInt(50) == 0 ? 5000 : random.nextInt(2 * pauseMs));
    }
  }

  private Set<String> read() throws IOException, InterruptedException {
    while (true) {
      int id = ids.incrementAndGet();
      say("members " + id + " nodes");
      try {
        session().setData("/", null, -1); // a read sees all that precedes a write of its session
        Set<String> nodes = new TreeSet<>(session().getChildren("/", false));
        nodes.remove("zookeeper");
        say("ok " + id + " " + String.join(" ", nodes));
        return nodes;
      } catch (KeeperException e) {
        say("failed " + id);
        Thread.sleep(500);
      }
    }
  }

  /** Cuts off one random server after the other, but at most a minority at a time. */
  private static void cutOff(String[] servers) throws IOException, InterruptedException {
    Map<String, Long> ends = new HashMap<>();
    while (!over) {
      Thread.sleep(random.nextInt(1500));
      long now = System.currentTimeMillis();
      ends.values().removeIf(end -> end <= now);
      String server = servers[random.nextInt(servers.length)];
      int ms = 1000 << random.nextInt(4);
      if (ends.size() < (servers.length - 1) / 2 && ends.putIfAbsent(server, now + ms) == null) {
        say("fault " + ids.incrementAndGet() + " partition " + server + " " + ms + "ms");
      }
    }
  }

  private interface Work {
    void run() throws IOException, InterruptedException;
  }

  private static Thread start(Work work) {
    Thread thread = new Thread(() -> {
      try {
        work.run();
      } catch (IOException | InterruptedException | RuntimeException e) {
        e.printStackTrace();
        System.exit(1);
      }
    });
    thread.start();
    return thread;
  }

  public static void main(String[] args) throws IOException, InterruptedException {
    device = new RandomAccessFile("/dev/lockstep", "rw");
    String[] servers = args[0].split(",");
    int extreme = random.nextInt(5);
    List<Nodes> clients = new ArrayList<>();
    List<Thread> threads = new ArrayList<>();
    for (String server : servers) {
      Nodes client = new Nodes(server);
      clients.add(client);
      threads.add(start(() -> client.write(extreme == 0 ? 200 : 1000, extreme == 1 ? 10_000 : 10)));
    }
    if (Boolean.parseBoolean(args[1])) {
      threads.add(start(() -> cutOff(servers)));
    }
    say("wait faults");
    while (!device.readLine().equals("faults")) {} // the other lines answer the faults
    over = true;
    for (Thread thread : threads) {
      thread.join();
    }

    Set<String> first = clients.get(0).read();
    for (Nodes client : clients.subList(1, clients.size())) {
      Set<String> nodes = client.read();
      String details = servers[0] + " has " + first.size() + ", and " + client.server + " has " + nodes.size();
      String name = "\"all servers have the same nodes\"";
      say(nodes.equals(first) ? "always " + name : "broken " + name + " Nodes.java \"" + details + "\"");
    }
    System.exit(0);
  }
}
