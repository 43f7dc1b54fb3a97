// Uses Jedis as an application would. compat/clients/failover removes and kills nodes under it.
import java.util.*;
import java.util.concurrent.*;
import java.util.stream.IntStream;
import redis.clients.jedis.*;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.params.*;

class Checks {
  static final ExecutorService THREADS = Executors.newCachedThreadPool();
  static int count, failures;

  interface Body {
    void run() throws Exception;
  }

  static void check(String name, Body body) {
    try {
      THREADS.submit(() -> { body.run(); return null; }).get(120, TimeUnit.SECONDS);
      System.out.println("ok " + ++count + " - " + name);
    } catch (Exception error) {
      ++failures;
      error.printStackTrace();
      System.out.println("# " + error + "\nnot ok " + ++count + " - " + name);
    }
  }

  static void equal(Object got, Object wanted) {
    if (!Objects.deepEquals(got, wanted)) throw new AssertionError(got + " is not " + wanted);
  }

  static void fails(String code, Runnable call) {
    try {
      call.run();
    } catch (JedisException error) {
      equal(error.getMessage().split(" ")[0], code);
      return;
    }
    throw new AssertionError("no " + code);
  }

  static void types(UnifiedJedis client) {
    client.flushAll();
    client.set("string", "ä", SetParams.setParams().nx().exAt(4_000_000_000L));
    equal(List.of(client.get("string"), client.expireTime("string")), List.of("ä", 4_000_000_000L));
    client.hset("hash", Map.of("a", "1", "b", "2"));
    equal(client.hincrByFloat("hash", "a", 0.5), 1.5);
    equal(client.hgetAll("hash"), Map.of("a", "1.5", "b", "2"));
    equal(client.hrandfieldWithValues("hash", 5).size(), 2);
    equal(client.hscan("hash", "0").getResult().size(), 2);
    client.sadd("set", "a", "b");
    equal(client.smembers("set"), Set.of("a", "b"));
    client.zadd("zset", Map.of("a", 1.5, "b", Double.POSITIVE_INFINITY));
    equal(client.zrangeWithScores("zset", 0, -1).get(1).getScore(), Double.POSITIVE_INFINITY);
    equal(client.zrankWithScore("zset", "a").getValue(), 1.5);
    client.geoadd("places", 13, 52, "here");
    equal(Math.round(client.geopos("places", "here").get(0).getLatitude()), 52L);
    fails("WRONGTYPE", () -> client.incr("hash"));
    var large = new byte[10_000_000];
    new Random(1).nextBytes(large);
    client.set("large".getBytes(), large);
    equal(client.get("large".getBytes()), large);
  }

  static void queues(UnifiedJedis client) throws Exception {
    equal(client.blpop(0.01, "list"), null);
    var popped = THREADS.submit(() -> client.blpop(0, "list"));
    client.rpush("list", "job");
    equal(popped.get(), List.of("list", "job"));
    client.xgroupCreate("stream", "group", StreamEntryID.LAST_ENTRY, true);
    var read = THREADS.submit(() -> client.xreadGroup("group", "me", new XReadGroupParams().block(0),
        Map.of("stream", StreamEntryID.UNRECEIVED_ENTRY)));
    var id = client.xadd("stream", StreamEntryID.NEW_ENTRY, Map.of("a", "1"));
    equal(read.get().get(0).getValue().get(0).getID(), id);
    equal(client.xpending("stream", "group").getTotal(), 1L);
    equal(client.xinfoStreamFull("stream").getGroups().get(0).getName(), "group");
    equal(client.xack("stream", "group", id), 1L);
  }

  static void pool(UnifiedJedis client) throws Exception {
    Callable<Object> worker = () -> IntStream.range(0, 50).mapToLong(i -> client.incr("counter")).max();
    for (var result : THREADS.invokeAll(Collections.nCopies(16, worker))) result.get();
    equal(client.get("counter"), "800");
  }

  static void pipelineAndScan(UnifiedJedis client) {
    var keys = IntStream.range(0, 2000).mapToObj(i -> "key:" + i).sorted().toList();
    try (var pipeline = client.pipelined()) {
      keys.forEach(key -> pipeline.set(key, key));
      var replies = keys.stream().map(pipeline::get).toList();
      pipeline.sync();
      equal(replies.stream().map(Response::get).toList(), keys);
    }
    equal(client.scanIteration(100, "key:*").collect(new ArrayList<>()).stream().sorted().toList(), keys);
  }

  static void scripts(UnifiedJedis client) {
    var sha = client.scriptLoad("return redis.call('INCRBY', KEYS[1], ARGV[1])");
    for (int i = 0; i < 20; ++i) equal(client.evalsha(sha, 1, "script:" + i, "5"), 5L);
    client.scriptFlush();
    fails("NOSCRIPT", () -> client.evalsha(sha, 1, "script:0", "5"));
  }

  static void functions(UnifiedJedis client) {
    client.functionLoad("#!lua name=lib\nredis.register_function('first', function(keys) return keys[1] end)");
    equal(client.fcall("first", List.of("key"), List.of()), "key");
    equal(client.functionDelete("lib"), "OK");
  }

  static void messages(UnifiedJedis client) {
    var received = new ArrayList<String>();
    client.psubscribe(new JedisPubSub() {
      @Override public void onPSubscribe(String pattern, int channels) { client.publish("news", "hello"); }
      @Override public void onPMessage(String pattern, String channel, String message) {
        received.add(message);
        punsubscribe();
      }
    }, "n*");
    equal(received, List.of("hello"));
  }

  static void shardMessages(JedisCluster client) {
    var received = new ArrayList<String>();
    client.ssubscribe(new JedisShardedPubSub() {
      @Override public void onSSubscribe(String channel, int channels) { client.spublish(channel, "hello"); }
      @Override public void onSMessage(String channel, String message) {
        received.add(message);
        sunsubscribe();
      }
    }, "news");
    equal(received, List.of("hello"));
  }

  static void transactions(Jedis connection, UnifiedJedis rival) {
    for (boolean disturbed : new boolean[] {false, true}) {
      connection.watch("from", "to");
      if (disturbed) rival.incr("to");
      var transaction = connection.multi();
      transaction.decrBy("from", 5);
      transaction.incrBy("to", 5);
      equal(transaction.exec(), disturbed ? null : List.of(-5L, 5L));
    }
  }

  static void session(Jedis connection) {
    equal(connection.clientGetname(), "checks");
    equal(connection.clientInfo().contains("lib-name=jedis"), true);
    equal(connection.configGet("databases"), Map.of("databases", "16"));
    fails("WRONGPASS", () -> connection.auth("wrong"));
    connection.select(3);
    equal(connection.get("string"), null);
  }

  static void checkAll(String title, UnifiedJedis client, Jedis connection) {
    check(title + "data types", () -> types(client));
    check(title + "blocking reads and streams", () -> queues(client));
    check(title + "16 threads share a pool", () -> pool(client));
    check(title + "pipeline and SCAN", () -> pipelineAndScan(client));
    check(title + "scripts", () -> scripts(client));
    check(title + "functions", () -> functions(client));
    check(title + "Pub/Sub", () -> messages(client));
    check(title + "WATCH and MULTI", () -> transactions(connection, client));
    check(title + "session", () -> session(connection));
  }

  public static void main(String[] args) {
    var plain = HostAndPort.from("127.0.0.1:" + System.getenv("COMPAT_PORTS").split(" ")[0]);
    for (var protocol : RedisProtocol.values()) {
      var config = DefaultJedisClientConfig.builder().protocol(protocol).password("sesame").clientName("checks")
          .timeoutMillis(30_000).build();
      var connection = new Jedis(plain, config);
      var second = HostAndPort.from("127.0.0.1:" + connection.configGet("*port").get("cluster-client-port"));
      checkAll(protocol + ", plain: ", new JedisPooled(plain, config), connection);
      var cluster = new JedisCluster(Set.of(second), config);
      checkAll(protocol + ", cluster: ", cluster, new Jedis(second, config));
      check(protocol + ", cluster: sharded Pub/Sub", () -> shardMessages(cluster));
      check(protocol + ", cluster: CLUSTER SHARDS", () -> equal(new Jedis(second, config).clusterShards().size(), 3));
    }
    System.out.println("1.." + count);
    System.exit(failures == 0 ? 0 : 1);
  }
}
