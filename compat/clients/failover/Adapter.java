// Adapter.java TIMEOUT plain|cluster PORT...
import com.google.gson.Gson;
import java.util.*;
import redis.clients.jedis.*;

class Adapter {
  static UnifiedJedis connect(String[] args) {
    var config = DefaultJedisClientConfig.builder().timeoutMillis(1000 * Integer.parseInt(args[0])).build();
    var nodes = Arrays.stream(args).skip(2).map(port -> HostAndPort.from("127.0.0.1:" + port)).toList();
    return args[1].equals("plain") ? new JedisPooled(nodes.get(0), config) : new JedisCluster(Set.copyOf(nodes), config);
  }

  static Object call(UnifiedJedis client, String[] words) {
    return switch (words[0]) {
      case "set" -> client.set(words[1], words[2]);
      case "get" -> client.get(words[1]);
      case "scan" -> client.scanIteration(10, words[1]).collect(new ArrayList<>());
      default -> client.ping();
    };
  }

  public static void main(String[] args) {
    var client = connect(args);
    var json = new Gson();
    for (var input = new Scanner(System.in); input.hasNextLine(); ) {
      var answer = new HashMap<String, Object>();
      try {
        answer.put("result", call(client, json.fromJson(input.nextLine(), String[].class)));
      } catch (RuntimeException error) {
        answer.put("error", error.toString());
      }
      System.out.println(json.toJson(answer));
    }
  }
}
