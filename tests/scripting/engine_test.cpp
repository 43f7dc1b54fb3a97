#include "orrery/scripting/engine.h"

#include <gmock/gmock.h>
#include <sys/mman.h>

#include <deque>
#include <set>

namespace orrery::scripting {
namespace {

using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;
using Step = Run::Step;

Run StartRun(Engine& engine, std::string_view source, std::string_view arg = "",
             std::string_view function = {}) {
  static std::deque<SharedStringsPtr> all_args;  // they must outlive their runs
  all_args.push_back(ShareCopyOf({&arg, 1}));
  return engine.Start({Sha1Hex(source), source, function}, {}, all_args.back()->strings,
                      resp::Protocol::kResp2);
}

/// Answers every call with the same reply.
std::string Finish(Run run, std::string_view reply = ":1\r\n") {
  for (Step step = run.Resume(); step != Step::kDone;)
    step = run.Resume(std::string(step == Step::kCall ? reply : ""));
  return std::string(run.reply());
}

std::string Eval(Engine& engine, std::string_view source) {
  return Finish(StartRun(engine, source));
}

EngineOptions SmallLimits() {
  EngineOptions options;
  options.memory_bytes_max = 1 << 20;
  options.reply_bytes_max = 100'000;
  options.scripts_max = 2;
  return options;
}

TEST(EngineTest, SuspendedRunsKeepTheirOwnState) {
  constexpr std::string_view kScript = R"(
    redis.setresp(ARGV[1]) math.randomseed(ARGV[1])
    redis.call('echo', ARGV[1] + 0.5)
    return {ARGV[1], math.random(1e6), false})";
  Engine engine;
  auto first = StartRun(engine, kScript, "2");
  auto second = StartRun(engine, kScript, "3");
  ASSERT_EQ(first.Resume(), Step::kCall);
  ASSERT_EQ(second.Resume(), Step::kCall);
  engine.FlushScripts();
  EXPECT_EQ(first.call()[1], "2.5");
  EXPECT_EQ(first.protocol(), resp::Protocol::kResp2);
  EXPECT_EQ(second.protocol(), resp::Protocol::kResp3);
  ASSERT_EQ(first.Resume(":1\r\n"), Step::kDone);
  ASSERT_EQ(second.Resume(":1\r\n"), Step::kDone);
  EXPECT_EQ(second.reply(), Finish(StartRun(engine, kScript, "3")));
  EXPECT_EQ(first.reply(), Finish(StartRun(engine, kScript, "2")));
  EXPECT_NE(Eval(engine, "return math.random(1e9)"), Eval(engine, "return math.random(1e9)"));
}

TEST(EngineTest, OverlappingCallsDoNotShareALibrarysVariables) {
  constexpr std::string_view kLibrary = R"(#!lua name=a
    local calls, state = 0, {}
    redis.register_function('f', function(keys, args)
      calls, state.arg = calls + 1, args[1]
      redis.call('ping')
      return state.arg .. calls
    end))";
  Engine engine;
  EXPECT_EQ(Finish(StartRun(engine, kLibrary, "a", "f")), "$2\r\na1\r\n");
  auto first = StartRun(engine, kLibrary, "b", "f");
  auto second = StartRun(engine, kLibrary, "c", "f");
  ASSERT_EQ(first.Resume(), Step::kCall);
  ASSERT_EQ(second.Resume(), Step::kCall);
  engine.FlushLibraries();
  ASSERT_EQ(first.Resume(":1\r\n"), Step::kDone);
  ASSERT_EQ(second.Resume(":1\r\n"), Step::kDone);
  EXPECT_EQ(first.reply(), "$2\r\nb2\r\n");
  EXPECT_EQ(second.reply(), "$2\r\nc1\r\n");
}

TEST(EngineTest, CopiesOfALargeLibraryAreBounded) {
  constexpr std::string_view kLibrary = R"(#!lua name=a
    local rows = {}
    for i = 1, 50000 do rows[i] = {i} end
    redis.register_function('f', function() redis.call('ping') return #rows end))";
  Engine engine;
  std::vector<scripting::Run> runs(100);
  for (auto& run : runs) {
    run = StartRun(engine, kLibrary, "", "f");
    ASSERT_EQ(run.Resume(), Step::kCall);
  }
  EXPECT_LT(engine.stats().function_memory_bytes, size_t{64} << 20);
  for (auto& run : runs) {
    ASSERT_EQ(run.Resume(":1\r\n"), Step::kDone);
    EXPECT_EQ(run.reply(), ":50000\r\n");
  }
}

TEST(EngineTest, JsonSettingsOfARunReachOthersOnlyWhenItEnds) {
  constexpr std::string_view kScript = R"(
    cjson.encode_number_precision(ARGV[1]) cjson.encode_sparse_array(true) cjson.encode_invalid_numbers('null')
    redis.call('ping')
    return cjson.encode({1.23456, 0/0, {[99] = 1}}))";
  Engine engine;
  auto first = StartRun(engine, kScript, "2");
  auto second = StartRun(engine, kScript, "3");
  auto abandoned = StartRun(engine, kScript, "4");
  for (auto* run : {&first, &second, &abandoned}) ASSERT_EQ(run->Resume(), Step::kCall);
  EXPECT_EQ(Eval(engine, "cjson.decode_max_depth(7) return cjson.encode_number_precision()"), ":14\r\n");
  ASSERT_EQ(first.Resume(":1\r\n"), Step::kDone);
  ASSERT_EQ(second.Resume(":1\r\n"), Step::kDone);
  EXPECT_EQ(first.reply(), "$19\r\n[1.2,null,{\"99\":1}]\r\n");
  EXPECT_EQ(second.reply(), "$20\r\n[1.23,null,{\"99\":1}]\r\n");
  abandoned = {};
  EXPECT_EQ(Eval(engine, "return cjson.encode_number_precision()"), ":3\r\n");
  EXPECT_EQ(Eval(engine, "return cjson.decode_max_depth()"), ":7\r\n");
}

// As in Redis 8. Redis 7.0 sends "-0", which no command takes as an integer.
TEST(EngineTest, ANegatedZeroIsSentAsZero) {
  Engine engine;
  auto run = StartRun(engine, "return redis.call('incrby', 'k', -tonumber(ARGV[1]))", "0");
  ASSERT_EQ(run.Resume(), Step::kCall);
  EXPECT_EQ(run.call()[2], "0");
}

// Each call's command says whether it counts as ignored.
TEST(EngineTest, KnowsWhichRepliesAScriptIgnores) {
  Engine engine;
  for (const char* source : {
           "redis.call('yes')\nlocal x = redis.call('no')\nredis.pcall('no')",
           "local call, half, flag = redis.call, 0.5, {[true] = 1} call('yes', call('no'), "
           "unpack({call('no')}))",
           "local function f(...) redis.call(...) end f('yes')",
           "local function f() return redis.call('no') end f()",
           "for i = 1, 2 do\nif redis.call('no') then\nredis.call(\n'yes',\ni) end end",
           "for _ in redis.call, 'no', 1 do break end local a, b, c tostring(1)",
           "coroutine.wrap(function()\nredis.call('yes')\nend)() coroutine.wrap(redis.call)('no')",
           "pcall(redis.call, 'no') string.gsub('no', 'no', redis.call)",
           "local f = loadstring([[local a local b = redis.call('no')]], '@user_script') f()",
           "redis.call('no') return redis.call('no') -- the sites look alike",
       }) {
    auto run = StartRun(engine, source);
    ASSERT_EQ(run.Resume(), Step::kCall) << source;
    do {
      EXPECT_EQ(run.IgnoresReply(), run.call()[0] == "yes") << source;
    } while (run.Resume(":1\r\n") == Step::kCall);
  }
  auto run = StartRun(engine, "#!lua name=a\nredis.register_function('f', function() redis.call('yes') end)",
                      "", "f");
  ASSERT_EQ(run.Resume(), Step::kCall);
  EXPECT_TRUE(run.IgnoresReply());
}

TEST(EngineTest, EndlessScriptsPauseAndCanBeAborted) {
  Engine engine;
  for (const char* loop :
       {"spin()", "while true do pcall(spin) end", "xpcall(error, spin)", "load(spin)", "load(math.random)",
        "local m = {__lt=spin} table.sort{setmetatable({}, m), setmetatable({}, m)}",
        "local function f(n) for i = 1, math.min(n, 2) do coroutine.wrap(f)(n - 1) end end f(60)",
        "coroutine.wrap(function() coroutine.resume(coroutine.create(spin)) end)()",
        "table.sort({1, 2}, spin)", "string.gsub('a', '.', spin)", "while true do redis.call('ping') end",
        "tostring(setmetatable({}, {__tostring=spin}))", "local function f() return f() end f()"}) {
    const std::string source = std::string("\nlocal function spin() while true do end end ") + loop;
    auto run = StartRun(engine, source);
    Step step = Step::kPaused;
    for (int pauses = 0; pauses < 3; pauses += step == Step::kPaused ? 1 : 0) {
      step = run.Resume(step == Step::kCall ? ":1\r\n" : "");
      ASSERT_NE(step, Step::kDone) << loop << run.reply();
    }
    run.Abort("ERR killed");
    EXPECT_EQ(run.reply(), "-ERR killed script: " + Sha1Hex(source) + ", on @user_script:2.\r\n") << loop;
  }
}

TEST(EngineTest, PausesAndCollectionsChangeNoResult) {
  constexpr std::string_view kScript = R"(
    local function echo(...) return ... end
    local numbers = coroutine.wrap(function()
      for i = 1, 4e4 do
        for k, v in pairs{a={i}, b={i}} do coroutine.yield(select(2, pcall(echo, v[1] .. '', #{echo(k, k)}))) end
        for _ = 1, i % 7 do end
      end
    end)
    local sum = 0
    for a, b in numbers do sum = sum + a + b end
    return sum)";
  EngineOptions options;
  options.now_us = [now = int64_t{0}]() mutable { return now += 1000; };
  Engine engine(options);
  auto run = StartRun(engine, kScript);
  int pauses = 0;
  for (; run.Resume() == Step::kPaused; ++pauses) engine.FlushScripts();
  EXPECT_EQ(run.reply(), ":1600200000\r\n");
  EXPECT_GT(pauses, 1000);
}

EngineOptions WithAFastClock() {
  EngineOptions options;
  options.now_us = [now = int64_t{0}]() mutable { return now += 100; };
  return options;
}

TEST(EngineTest, EncodersPauseBetweenLongStrings) {
  Engine engine;
  for (const std::string encode : {"cjson.encode", "cmsgpack.pack", "table.concat"}) {
    const std::string source = "local t = {} for i = 1, 80 do t[i] = ARGV[1] end return #" + encode + "(t)";
    auto run = StartRun(engine, source, std::string(500'000, 'x'));
    int pauses = 0;
    while (run.Resume() == Step::kPaused) ++pauses;
    EXPECT_THAT(run.reply(), StartsWith(":40000")) << encode;
    EXPECT_GE(pauses, 3) << encode;
  }
}

TEST(EngineTest, EncodersPauseWithinALongString) {
  const auto pauses_of = [](const std::string& source, std::string_view reply) {
    Engine engine;
    auto run = StartRun(engine, source, std::string(40'000'000, 'x') + "\n");
    int pauses = 0;
    while (run.Resume() == Step::kPaused) ++pauses;
    EXPECT_EQ(run.reply(), reply) << source;
    return pauses;
  };
  const int more = pauses_of("return #ARGV[1]", ":40000001\r\n") + 6;
  EXPECT_GE(pauses_of("return cjson.encode(ARGV[1]):sub(-5)", "$5\r\nxx\\n\"\r\n"), more);
  EXPECT_GE(pauses_of("return cmsgpack.unpack(cmsgpack.pack(ARGV[1])) == ARGV[1]", ":1\r\n"), more);
  EXPECT_GE(pauses_of("return table.concat(ARGV) == ARGV[1]", ":1\r\n"), more);
  EXPECT_GE(pauses_of("return struct.pack('c0', ARGV[1]) == ARGV[1]", ":1\r\n"), more);
}

TEST(EngineTest, BuffersOfPausedRunsShareTheMemoryLimit) {
  constexpr std::string_view kScript =
      "local t = {} for i = 1, 1e4 do t[i] = ARGV[1] end return #table.concat(t)";
  EngineOptions options = WithAFastClock();
  options.memory_bytes_max = 8 << 20;
  Engine engine(options);
  std::vector<scripting::Run> runs(16);
  for (auto& run : runs) run = StartRun(engine, kScript, std::string(300, 'x'));
  std::multiset<std::string> replies;
  for (size_t i = 0; replies.size() < runs.size(); i = (i + 1) % runs.size()) {
    if (!runs[i] || runs[i].Resume() != Step::kDone) continue;
    replies.insert(std::exchange(runs[i], {}).TakeReply());
  }
  EXPECT_THAT(*replies.begin(), HasSubstr("memory limit"));
  EXPECT_EQ(*replies.rbegin(), ":3000000\r\n");
  EXPECT_EQ(Finish(StartRun(engine, kScript, std::string(600, 'x'))), ":6000000\r\n");
}

TEST(EngineTest, LibraryFunctionsPauseOnLargeTables) {
  const std::string fill = "local t = {} for i = 1, 5e4 do t[i] = i * 7919 % 5e4 end ";
  const std::pair<const char*, const char*> cases[] = {
      {"'' redis.call('go') table.sort(t) return t[2] + t[5e4]", ":50000\r\n"},
      {"'' redis.call('go') return #table.concat(t, ',')", ":288889\r\n"},
      {"'' redis.call('go') return #cjson.encode(t)", ":288891\r\n"},
      {"'' redis.call('go') return #cmsgpack.pack(t)", ":149619\r\n"},
      {"cmsgpack.pack(t) redis.call('go') return cmsgpack.unpack(packed)[1]", ":7919\r\n"}};
  Engine engine(WithAFastClock());
  for (const auto& [rest, reply] : cases) {
    auto run = StartRun(engine, fill + "local packed = " + rest);
    while (run.Resume() == Step::kPaused) continue;
    int pauses = 0;
    for (Step step = run.Resume(":1\r\n"); step != Step::kDone; step = run.Resume()) ++pauses;
    EXPECT_EQ(run.reply(), reply) << rest;
    EXPECT_GE(pauses, 4) << rest;
  }
}

/// A script that passes its arguments to a call, and returns the reply of that call.
class LargeValuesTest : public testing::TestWithParam<std::pair<size_t, size_t>> {
 protected:
  static constexpr std::string_view kScript = "return redis.call('echo', #ARGV, ARGV[#ARGV])";

  LargeValuesTest() {
    resp::ReplyWriter writer(&reply_);
    writer.Array(args_.size());
    for (const std::string_view arg : args_) writer.BulkString(arg);
  }
  scripting::Run Start() {
    return engine_.Start({Sha1Hex(kScript), kScript, {}}, {}, args_, resp::Protocol::kResp2);
  }
  static int PausesUntil(Step end, scripting::Run* run, std::string reply = {}) {
    int pauses = 0;
    Step step = run->Resume(std::move(reply));
    for (; step == Step::kPaused; step = run->Resume()) ++pauses;
    EXPECT_EQ(step, end);
    return pauses;
  }

  Engine engine_{WithAFastClock()};
  const std::string value_ = std::string(GetParam().second, 'x') + "end";
  const std::vector<std::string_view> args_ = std::vector<std::string_view>(GetParam().first, value_);
  std::string reply_;
};

TEST_P(LargeValuesTest, ArgumentsRepliesAndResultsAreCopiedWithPauses) {
  auto run = Start();
  const int pauses = PausesUntil(Step::kCall, &run);
  EXPECT_GE(pauses, 4);
  EXPECT_EQ(run.call()[1], std::to_string(args_.size()));
  const SharedStringsPtr call = run.shared_call();
  EXPECT_EQ(call != nullptr, args_.size() == 1);
  EXPECT_GE(PausesUntil(Step::kDone, &run, reply_), pauses);
  EXPECT_TRUE(run.reply() == reply_);
  run = {};
  engine_.FlushScripts();
  EXPECT_TRUE(call == nullptr || call->strings[2] == value_);
}

TEST_P(LargeValuesTest, RunCanEndAtEachOfThesePauses) {
  for (int steps = 1;; steps += 5) {
    auto run = Start();
    Step step = Step::kPaused;
    for (int i = 0; i < steps && step != Step::kDone; ++i)
      step = run.Resume(step == Step::kCall ? reply_ : "");
    if (step == Step::kDone) break;
    EXPECT_EQ(Eval(engine_, "return #ARGV"), ":1\r\n");
    run.Abort("ERR killed");
    EXPECT_EQ(run.Resume(), Step::kDone);
    EXPECT_THAT(std::string(run.reply()), StartsWith("-ERR killed"));
  }
}

INSTANTIATE_TEST_SUITE_P(CountAndSize, LargeValuesTest,
                         testing::Values(std::pair<size_t, size_t>(40'000, 1),
                                         std::pair<size_t, size_t>(1, 10 << 20)));

TEST(EngineTest, AbandonedRunExecutesNothingMore) {
  constexpr std::string_view kLibrary = R"(#!lua name=a
    local seen, inner = 0
    local function note() seen = seen + 1 end
    redis.register_function('wait', function()
      inner = coroutine.create(function() pcall(load, function() redis.call('x') end) note() end)
      xpcall(coroutine.wrap(function() coroutine.resume(inner) note() end), note)
      note()
    end)
    redis.register_function('look', function() return seen .. coroutine.status(inner) end))";
  Engine engine;
  ASSERT_EQ(StartRun(engine, kLibrary, "", "wait").Resume(), Step::kCall);
  EXPECT_EQ(Finish(StartRun(engine, kLibrary, "", "look")), "$5\r\n0dead\r\n");
}

TEST(EngineTest, DeepRunsWaitSideBySide) {
  constexpr std::string_view kScript = R"(
    local function descend(n)
      if n == 0 then return redis.call('x') .. #('a'):rep(9999):match(('a?'):rep(9999)) end
      return (select(2, pcall(string.gsub, 'a', 'a', function() error(descend(n - 1), 0) end)))
    end
    return descend(90) .. ARGV[1])";
  Engine engine;
  std::vector<scripting::Run> runs;
  for (int i = 0; i < 5; ++i) {
    runs.push_back(StartRun(engine, kScript, std::to_string(i)));
    ASSERT_EQ(runs.back().Resume(), Step::kCall);
  }
  for (const int i : {2, 0, 4}) {
    engine.FlushScripts();
    ASSERT_EQ(runs[i].Resume(":1\r\n"), Step::kDone);
    EXPECT_EQ(runs[i].reply(), "$6\r\n19999" + std::to_string(i) + "\r\n");
  }
}

TEST(EngineTest, KnownFlawsOfLuaAreClosed) {
  Engine engine;
  for (const auto& [source, reply] : std::initializer_list<std::pair<const char*, const char*>>{
           // CVE-2024-31449
           {"return bit.tohex(65535, -2^31) .. bit.tohex(1, 2^31)", "0000FFFF00000001"},
           // CVE-2024-46981
           {"newproxy(true)", "nonexistent global"},
           // CVE-2025-46817
           {"unpack({}, -2^31, 2^31 - 1)", "too many results"},
           {"unpack({}, 0, 2^31 - 1)", "too many results"},
           // CVE-2025-46818
           {"getfenv(0)", "nonexistent global"},
           {"setfenv(0, {})", "nonexistent global"},
           {"rawset(getmetatable(''), '__index', {})", "readonly table"},
           // CVE-2025-49844
           {"for i = 1, 20 do local parts = {' error()', 'local a' .. i}"
            "  local f = load(function() collectgarbage() return table.remove(parts) end) assert(not "
            "pcall(f))"
            "  local _, e = pcall(loadstring('error(1)', '=n' .. i .. '\\0x'))"
            "  assert(e == 'n' .. i .. ':1: 1') end return 'whole'",
            "whole"},
           // CVE-2014-5461
           {"local names = ('p,'):rep(190) return loadstring('return function(' .. names .. '...) return 7 "
            "end')()()",
            ":7"},
           // CVE-2022-24834 needs a string of 2 GiB.
           {"return ('x'):rep(2^31 - 1)", "memory limit"},
           // CVE-2015-4335
           {"return select(2, loadstring(string.dump(function() end)))", "unexpected symbol"},
           {"local code = {string.dump(function() end)}"
            "return select(2, load(function() return table.remove(code) end))",
            "unexpected symbol"},
           // Recursion in C
           {"return ('a'):rep(3e5):find(('a?'):rep(3e5))", "pattern too complex"},
           {"return ('%'):rep(3e5):gsub(('%%?'):rep(3e5), '')", "pattern too complex"},
           {"return ('-'):rep(2e4):find(('%-'):rep(2e4))", ":1"},
           {"local j = cjson.new() j.decode_max_depth(1e9) j.decode(('['):rep(1e6))", "too many nested"},
           {"local j, t = cjson.new(), {} t[1] = t j.encode_max_depth(1e9) j.encode(t)", "excessive nesting"},
           {"return select(2, loadstring('return ' .. ('('):rep(1e6)))", "too many syntax levels"},
       }) {
    EXPECT_THAT(Eval(engine, source), HasSubstr(reply)) << source;
  }
}

// CVE-2025-46819
TEST(EngineTest, RefusesSourceThatWouldOverflowTheLexer) {
  constexpr size_t kBytes = size_t{1} << 31;
  void* zeros = mmap(nullptr, kBytes, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  ASSERT_NE(zeros, MAP_FAILED);
  EXPECT_THAT(Engine().CheckScript("a", {static_cast<char*>(zeros), kBytes}).status().message(),
              HasSubstr("too long"));
  munmap(zeros, kBytes);
}

TEST(EngineTest, MemoryLimitEndsScriptAndFreesItsMemory) {
  Engine engine(SmallLimits());
  for (const std::string hog :
       {"local t = {} while true do t = {t} end", "local t = {} for i = 1, 1e9 do t[i] = i end",
        "local s = 'x' while true do s = s .. s end", "string.rep('x', 1e9)",
        "local s = ('x'):rep(4e5) local function f() return s..s..s..s..s..s..s..s..s..s..s..s..s..s..s..s "
        "end f()",
        "local t = {} for i = 1, 40 do t = {t, t} end cjson.encode(t)",
        "local t = {('x'):rep(999)} for i = 1, 14 do t = {t, t, t} end cmsgpack.pack(t)",
        "local s, t = ('x'):rep(1e5), {} for i = 1, 99 do t[i] = s end redis.call('del', unpack(t))",
        "cjson.decode('[' .. ('{},'):rep(1e5) .. '1]')",
        "cmsgpack.unpack('\\221\\1\\0\\0\\0' .. ('\\144'):rep(2e5))"}) {
    for (const std::string& source : {hog, "pcall(function() " + hog + " end) redis.call('ping')",
                                      "coroutine.resume(coroutine.create(function() " + hog + " end))"}) {
      EXPECT_THAT(Eval(engine, source), StartsWith("-ERR Script exceeded the memory limit")) << source;
      EXPECT_LT(engine.stats().script_memory_bytes, 200'000U) << source;
    }
  }
  EXPECT_EQ(Eval(engine, "for i = 1, 200 do local garbage = ('x'):rep(1e5) .. i end return 1"), ":1\r\n");
  engine.set_memory_bytes_max(0);
  EXPECT_EQ(Eval(engine, "return #('x'):rep(1e7)"), ":10000000\r\n");
}

TEST(EngineTest, LibraryThatHoardsMemoryIsReloaded) {
  constexpr std::string_view kLibrary = R"(#!lua name=a
    local t
    redis.register_function('hoard', function() while true do t = {t} end end)
    redis.register_function('look', function() return type(t) end))";
  Engine engine(SmallLimits());
  EXPECT_THAT(Finish(StartRun(engine, kLibrary, "", "hoard")), HasSubstr("memory limit"));
  EXPECT_EQ(Finish(StartRun(engine, kLibrary, "", "look")), "$3\r\nnil\r\n");
}

TEST(EngineTest, EndlessRecursionIsAnError) {
  Engine engine;
  for (const std::string step :
       {"f()", "redis.call('ping') f()", "assert(pcall(f))", "coroutine.wrap(f)()",
        "string.gsub('a', '.', f)", "string.gsub('a', '.', setmetatable({}, {__index=f}))",
        "tostring(setmetatable({}, {__tostring=tostring}))",
        "local m = {__lt=f} table.sort{setmetatable({}, m), setmetatable({}, m)}"}) {
    EXPECT_THAT(Eval(engine, "local function f() " + step + " end f()"), HasSubstr("stack overflow")) << step;
  }
}

TEST(EngineTest, RepliesAreBounded) {
  Engine engine(SmallLimits());
  EXPECT_THAT(Eval(engine, "local t = {} t[1] = t return t"),
              EndsWith("*1\r\n-ERR reached lua stack limit\r\n"));
  EXPECT_THAT(Eval(engine, "local t = {} t[1] = t t[2] = t return t"), HasSubstr("too large"));
  EXPECT_THAT(Eval(engine, "local t = {} for i = 1, 50 do t = {t, t} end return t"), HasSubstr("too large"));
}

TEST(EngineTest, ConvertsRareReplies) {
  Engine engine;
  const auto seen = [&](std::string_view reply) {
    return Finish(StartRun(engine, "return cjson.encode(redis.call('x'))"), reply);
  };
  EXPECT_THAT(seen("|1\r\n+a\r\n+b\r\n*3\r\n#t\r\n(12\r\n*-1\r\n"),
              HasSubstr(R"([true,{"big_number":"12"},false])"));
  EXPECT_THAT(seen("=5\r\ntxt:a\r\n"), HasSubstr(R"("string":"a")"));
  EXPECT_THAT(seen("*2\r\n:1\r\n"), HasSubstr("cannot be converted"));
}

TEST(EngineTest, TellsWhoseErrorItIs) {
  Engine engine;
  for (const auto& [source, repeats] : {std::pair{"redis.call('x')", true},
                                        {"return redis.pcall('x')", true},
                                        {"redis.pcall('x') error('y')", false}}) {
    auto run = StartRun(engine, source);
    ASSERT_EQ(run.Resume(), Step::kCall);
    ASSERT_EQ(run.Resume("-ERR x\r\n"), Step::kDone);
    EXPECT_EQ(run.repeats_call_error(), repeats) << source;
  }
}

TEST(EngineTest, RunsAndCachesDoNotGrow) {
  Engine engine(SmallLimits());
  for (int i = 0; i < 2000; ++i) {
    Eval(engine, "return redis.call('x') + " + std::to_string(i));
    ASSERT_LT(engine.stats().script_memory_bytes, 100U << 10);
  }
  for (int i = 0; i < 2000; ++i)
    ASSERT_EQ(StartRun(engine, "coroutine.wrap(function() redis.call('x') end)()").Resume(), Step::kCall);
  EXPECT_LT(engine.stats().script_memory_bytes, 200U << 10);
  EXPECT_EQ(engine.stats().scripts, 2U);
  engine.FlushScripts();
  EXPECT_EQ(engine.stats().scripts, 0U);
  EXPECT_EQ(engine.stats().script_memory_bytes, 0U);
}

TEST(EngineTest, EqualTablesHaveEqualEncodings) {
  Engine first;
  Engine second;
  const std::string rest = " do t['k' .. i] = i end return {cjson.encode(t), cmsgpack.pack(t), {map=t}}";
  EXPECT_EQ(Eval(first, "local t = {} for i = 1, 30" + rest),
            Eval(second, "local t = {} for i = 30, 1, -1" + rest));
}

TEST(EngineTest, ReportsFlagsAndDescriptions) {
  Engine engine;
  EXPECT_FALSE(engine.CheckScript("a", "return 1")->declared);
  EXPECT_THAT(FlagNames(*engine.CheckScript("b", "#!lua flags=no-cluster,no-writes\n")),
              ElementsAre("no-writes", "no-cluster"));
  const auto library = engine.InspectLibrary(R"(#!lua name=a
    redis.register_function{function_name='f', callback=function() end, description='d', flags={'allow-oom'}})");
  EXPECT_EQ(library->functions.at(0).description, "d");
  EXPECT_THAT(FlagNames(library->functions.at(0).flags), ElementsAre("allow-oom"));
}

TEST(EngineTest, ServerIsAnotherNameForRedis) {
  constexpr std::string_view kLibrary =
      "#!lua name=a\nserver.register_function('f', function() return server.call('x') end)";
  Engine engine;
  EXPECT_EQ(Eval(engine, "return server == redis and server.call('x')"), ":1\r\n");
  EXPECT_EQ(Finish(StartRun(engine, kLibrary, "", "f")), ":1\r\n");
}

TEST(EngineTest, CallsHooks) {
  std::string warning;
  EngineOptions options;
  options.log = [&](LogLevel level, std::string_view message) {
    warning = level == LogLevel::kWarning ? message : "";
  };
  Engine engine(options);
  const auto checked = [&](std::string_view source) {
    auto run = StartRun(engine, source);
    run.SetPermissionCheck([](Arguments command) {
      return command[0] == "get" ? Permission::kDenied : Permission::kUnknownCommand;
    });
    return Finish(std::move(run));
  };
  EXPECT_EQ(checked("redis.log(redis.LOG_WARNING, 'a', 1) return redis.acl_check_cmd('get')"), "$-1\r\n");
  EXPECT_EQ(warning, "a 1");
  EXPECT_THAT(checked("redis.acl_check_cmd('x')"), StartsWith("-ERR Invalid command passed"));
  EXPECT_EQ(Eval(engine, "return redis.acl_check_cmd('get')"), ":1\r\n");
}

}  // namespace
}  // namespace orrery::scripting
