#include "cluster/stress_commands.h"

#include <algorithm>

#include "cluster/workload.h"

namespace orrery::cluster {
namespace {

// NOLINTBEGIN(bugprone-suspicious-missing-comma): long patterns take several lines
constexpr std::string_view kDataPatterns[] = {
    "SET @s %v ; GET @s ; GET @s ; STRLEN @s",
    "SET hot %n ; SET hot %v ; SET hot %n ; SET hot %v",
    "EXISTS %absent",
    "SET @s %v PX %n1 ; GETEX @s PX 50 ; PERSIST @s",
    "MSET @s %v @s %v @s %v ; MGET @s @s @s @s ; DEL @s @s",
    "APPEND @s %m ; SETBIT @s %n 1 ; BITOP OR @s @s @s ; DGET @s",
    "INCR @c ; INCRBY @c %n ; INCRBYFLOAT @f 0.5",
    "SET @s %v ; COPY @s @s REPLACE ; MOVE @s 1 ; TYPE @s ; OBJECT ENCODING @s ; DUMP @h",
    "SET renamed %v ; RENAME renamed @s",
    "HSET @h %m %v %m %v ; HGETALL @h ; HDEL @h %m ; HSCAN @h 0 ; HRANDFIELD @h",
    "HSET @h %m %v ; HPEXPIRE ^1 %n FIELDS 1 ^2 ; HINCRBY @h count 1",
    "RPUSH @l %v %v ; LPUSH @l %m ; LRANGE @l 0 9 ; LPOP @l ; LTRIM @l 0 20",
    "LMOVE @l @l LEFT RIGHT ; BLPOP @l @l 0.01 ; SORT @l ALPHA LIMIT 0 3",
    "SADD @t %m %m %n ; SMEMBERS @t ; SPOP @t ; SINTER @t @t ; SUNIONSTORE @t @t @t",
    "ZADD @z %n %m %n %m ; ZRANGE @z 0 9 WITHSCORES ; ZRANK @z %m ; BZPOPMIN @z @z 0.01 ; ZUNION 2 @z @z",
    "GEOADD @g 13.3 38.1 %m ; GEOSEARCH @g FROMLONLAT 13 38 BYRADIUS 99 km ; PFADD @p %m ; PFCOUNT @p @p",
    "XADD @x MAXLEN 20 * %m %v ; XRANGE @x - + ; XREAD BLOCK 5 STREAMS @x @x $ $",
    "XADD j MAXLEN 99 * %m %v ; XGROUP DESTROY j g ; XGROUP CREATE j g 0 ; XREADGROUP GROUP g %m STREAMS j >",
    "WATCH @c ; MULTI ; INCR @c ; HSET @h %m %v ; RPUSH @l %v ; PUBLISH @news %m ; EXEC",
    "EVAL redis.call('set',KEYS[1],cjson.encode(ARGV))~return~redis.call('incr',KEYS[2]) 2 @s @c %v",
    "EVAL local~n=0~for~i=1,3e5~do~n=n+i~end~return~{pcall(redis.call,'hgetall',KEYS[1])} 1 @h",
    "EVAL return~redis.pcall('incr',KEYS[1])~and~pcall(error,'caught') 1 @h",
    "FCALL stress_count 1 @c",
    "PUBLISH @news %v ; SPUBLISH @news %m ; PUBSUB NUMSUB @news",
    "SCAN %n COUNT 20 ; RANDOMKEY",
};

constexpr std::string_view kAdminPatterns[] = {
    "FUNCTION LOAD REPLACE "
    "#!lua~name=stress\nredis.register_function('stress_count',function(k)~return~redis.call('incr',k[1])~"
    "end)",
    "INFO ALL ; DBSIZE ; CLIENT LIST ; MEMORY STATS ; SLOWLOG GET ; LATENCY HISTOGRAM",
    "RING STATUS ; RING DIGEST ; CLUSTER INFO ; CLUSTER SLOTS ; WAIT 0 0",
    "CONFIG SET slowlog-max-len %n ; CONFIG GET max* ; CONFIG RESETSTAT",
    "SCRIPT LOAD return~1 ; SCRIPT FLUSH",
    "KEYS h*",
    "SELECT 1 ; FLUSHDB ; SELECT 0",
    "ZADD large %many ; ZCARD large ; DEL large",  // a range deletion
    "DEBUG RELOAD",                                // a flush
    "SAVE",
};

constexpr std::string_view kListenerPatterns[] = {
    "SUBSCRIBE @news @news",
    "PSUBSCRIBE news* __keyevent@0__:*",
    "SSUBSCRIBE @news",
    "CLIENT TRACKING ON BCAST PREFIX s ; SUBSCRIBE __redis__:invalidate",
    "CLIENT TRACKING ON ; MGET @s @s @s ; SUBSCRIBE __redis__:invalidate",
    "MONITOR",
};
// NOLINTEND(bugprone-suspicious-missing-comma)

void DrawWord(std::string word, std::mt19937_64* random, std::vector<std::string>* command) {
  const auto below = [&](uint64_t limit) { return std::to_string((*random)() % limit); };
  if (word == "%many") {
    for (int i = 0; i < 1200; ++i) command->insert(command->end(), {below(99), "m" + std::to_string(i)});
  } else if (word == "%absent") {
    const std::string tag = "{" + below(16384) + "}";
    for (int i = 0; i < 200; ++i) command->push_back(tag + below(1'000'000));
  } else if (word == "%v") {
    command->emplace_back((*random)() % ((*random)() % 50 == 0 ? 100'000 : 200), 'v');
  } else if (word == "%m") {
    command->push_back("m" + below(30));
  } else if (word.starts_with('@')) {
    command->push_back(word.substr(1) + below(200));
  } else {
    if (const size_t at = word.find("%n"); at != std::string::npos) word.replace(at, 2, below(20));
    std::replace(word.begin(), word.end(), '~', ' ');
    command->push_back(std::move(word));
  }
}

}  // namespace

std::span<const std::string_view> DataPatterns() {
  return kDataPatterns;
}

std::span<const std::string_view> AdminPatterns() {
  return kAdminPatterns;
}

std::span<const std::string_view> ListenerPatterns() {
  return kListenerPatterns;
}

Pipeline Draw(std::string_view pattern, std::mt19937_64* random) {
  Pipeline pipeline(1);
  for (const std::string& word : SplitReply(std::string(pattern), ' ')) {
    if (word == ";") {
      pipeline.emplace_back();
    } else if (word.starts_with('^')) {
      pipeline.back().push_back(pipeline.front().at(std::stoul(word.substr(1))));
    } else {
      DrawWord(word, random, &pipeline.back());
    }
  }
  return pipeline;
}

}  // namespace orrery::cluster
