#include "server/scripts/confined_scripts.h"

#include <gtest/gtest.h>

namespace orrery::server {
namespace {

bool SeemsConfined(const std::string& source) {
  EXPECT_TRUE(scripting::Engine().CheckScript(scripting::Sha1Hex(source), source).ok()) << source;
  return ConfinedScripts().Contains({source, std::make_shared<const std::string>(source), ""});
}

TEST(ConfinedScriptsTest, LocksAndRateLimitersAreConfined) {
  for (const char* source : {
           "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0",
           "local key = KEYS[1] local n = redis.call('INCR', key) redis.pcall('PEXPIRE', key, 9) return n",
           "#!lua\nlocal now = server.call('TIME') return server.call(\"ZADD\", KEYS[1], now[1], ARGV[1])",
           "for i = 1, #KEYS do redis.call('SET', KEYS[i], redis.sha1hex('_G' .. KEYS[i])) end",
           "-- redis.call('GET', 'x')\nreturn {KEYS[1], [[ redis.call(x) ]]} --[==[ load ]==]",
       })
    EXPECT_TRUE(SeemsConfined(source)) << source;
}

TEST(ConfinedScriptsTest, NoWayToAnotherKeyGoesUnnoticed) {
  for (const char* source : {
           "redis.call('GET', 'x')",
           "redis.call('GET', KEYS[1] .. ':x')",
           "redis.call('GET', KEYS[1]:upper())",
           "redis.call(ARGV[1], KEYS[1])",
           "redis.call('GET' .. 'X', KEYS[1])",
           "redis.call('DEL', KEYS[1], 'x')",
           "redis.call('RENAME', KEYS[1], 'x')",
           "redis.call('SORT', KEYS[1])",
           "redis.call('OBJECT', KEYS[1], 'x')",
           "redis.call('PUBLISH', KEYS[1], 'x')",
           "redis.call('FLUSHALL')",
           "redis.call('SET', KEYS[1], redis.call('GET', 'x'))",
           "local call = redis.call call('GET', 'x')",
           "local r = server r.call('GET', 'x')",
           "redis['call']('GET', 'x')",
           "_G.redis.call('GET', 'x')",
           "loadstring(ARGV[1])()",
           "local n = 5. redis.call('GET', 'x')",
           "return 'a'..redis.call('GET', 'x')",
           "local s = '\\'--' redis.call('GET', 'x')",
           "--[[ a ]] redis.call('GET', 'x')",
           "KEYS[1] = 'x' redis.call('GET', KEYS[1])",
           "local a a, KEYS[1] = 1, 'x' redis.call('GET', KEYS[1])",
           "local keys = KEYS keys[1] = 'x' redis.call('GET', KEYS[1])",
           "local KEYS = ARGV redis.call('GET', KEYS[1])",
           "table.insert(KEYS, 'x') redis.call('GET', KEYS[2])",
           "local key = KEYS[1] .. 'x' redis.call('GET', key)",
           "local key = KEYS[2] or 'x' redis.call('GET', key)",
           "local key = KEYS[1] key = 'x' redis.call('GET', key)",
           "local key = KEYS[1] local function f(key) redis.call('GET', key) end f('x')",
           "local key = KEYS[1] for _, key in ipairs(ARGV) do redis.call('GET', key) end",
           "local self = KEYS[1] local t = {} function t:f() redis.call('GET', self) end t.f('x')",
           "do local _VERSION = KEYS[1] end redis.call('GET', _VERSION)",
       })
    EXPECT_FALSE(SeemsConfined(source)) << source;
}

TEST(ConfinedScriptsTest, AFunctionIsNeverConfined) {
  EXPECT_FALSE(ConfinedScripts().Contains({"sha", std::make_shared<const std::string>("return 1"), "f"}));
}

}  // namespace
}  // namespace orrery::server
