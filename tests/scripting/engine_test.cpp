#include "orrery/scripting/engine.h"

#include <gmock/gmock.h>

namespace orrery::scripting {
namespace {

using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;
using Step = Run::Step;

Run StartRun(Engine& engine, std::string_view source, std::string_view arg = "",
             std::string_view function = {}) {
  return engine.Start({Sha1Hex(source), source, function}, {}, {&arg, 1}, resp::Protocol::kResp2);
}

/// Answers every call with the same reply.
std::string Finish(Run run, std::string_view reply = ":1\r\n") {
  for (Step step = run.Resume(); step != Step::kDone;) step = run.Resume(step == Step::kCall ? reply : "");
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
  options.unpaused_slices_max = 3;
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

TEST(EngineTest, EndlessScriptsPauseAndCanBeAborted) {
  Engine engine;
  for (const char* loop :
       {"spin()", "while true do pcall(spin) end", "xpcall(error, spin)", "load(spin)",
        "tostring(setmetatable({}, {__tostring=tostring}))",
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
      for i = 1, 2e4 do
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
  EXPECT_EQ(run.reply(), ":400100000\r\n");
  EXPECT_GT(pauses, 1000);
}

TEST(EngineTest, CallbackThatCannotPauseGetsErrors) {
  Engine engine(SmallLimits());
  const std::string sort = " local m = {__lt=f} table.sort{setmetatable({}, m), setmetatable({}, m)}";
  for (const std::string body :
       {"pcall(spin)", "xpcall(spin, spin)", "coroutine.resume(coroutine.create(spin))"}) {
    EXPECT_THAT(Eval(engine, "local function spin() while true do end end local function f() while true do " +
                                 body + " end end" + sort),
                StartsWith("-ERR Script ran too long"));
  }
  EXPECT_THAT(Eval(engine, "local f = coroutine.wrap(function() redis.call('ping') end)" + sort),
              StartsWith("-ERR Commands cannot be called"));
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
    ASSERT_EQ(StartRun(engine, "coroutine.wrap(redis.call)('x')").Resume(), Step::kCall);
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
  options.check_permission = [](Arguments command) {
    return command[0] == "get" ? Permission::kDenied : Permission::kUnknownCommand;
  };
  Engine engine(options);
  EXPECT_EQ(Eval(engine, "redis.log(redis.LOG_WARNING, 'a', 1) return redis.acl_check_cmd('get')"),
            "$-1\r\n");
  EXPECT_EQ(warning, "a 1");
  EXPECT_THAT(Eval(engine, "redis.acl_check_cmd('x')"), StartsWith("-ERR Invalid command passed"));
}

}  // namespace
}  // namespace orrery::scripting
