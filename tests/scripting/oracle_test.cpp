// Runs the same programs in the engine and in redis-server, and compares the replies byte for byte.

#include <gtest/gtest.h>

#include <fstream>
#include <random>

#include "orrery/scripting/engine.h"
#include "real_redis/real_redis.h"
#include "scripting/script_generator.h"

namespace orrery::scripting {
namespace {

/// A case begins in the first column and continues in indented lines. Lines that begin with "--" are
/// headings.
std::vector<std::string> ReadCases(const std::string& name) {
  std::ifstream file(ORRERY_SCRIPTING_TESTS "/" + name);
  std::vector<std::string> cases;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with(' ')) {
      cases.back() += "\n" + line;
    } else if (!line.empty() && !line.starts_with("--")) {
      cases.push_back(line);
    }
  }
  EXPECT_FALSE(cases.empty());
  return cases;
}

/// ORRERY_LUA_ROUNDS=100 makes a hundred times as many scripts.
uint32_t GeneratedCount(uint32_t usual) {
  const char* rounds = std::getenv("ORRERY_LUA_ROUNDS");
  return usual * (rounds == nullptr ? 1 : std::atoi(rounds));
}

class OracleTest : public testing::Test {
 protected:
  void Speak(resp::Protocol protocol) {
    if (std::exchange(spoken_, protocol) != protocol)
      redis_.Call({"HELLO", protocol == resp::Protocol::kResp2 ? "2" : "3"});
  }

  /// Redis also executes the commands that the engine's run calls.
  void Compare(std::string_view source, std::string_view function = {}, std::string_view first = "10",
               std::string_view second = "b") {
    const std::string_view keys[] = {"key"};
    const std::string_view args[] = {first, second};
    Speak(client_);
    const std::string expected =
        redis_.Call({function.empty() ? "EVAL" : "FCALL", function.empty() ? source : function, "1", keys[0],
                     first, second});
    redis_.Call({"FLUSHDB"});
    auto run = engine_.Start({Sha1Hex(source), source, function}, keys, args, client_);
    using enum scripting::Run::Step;
    for (auto step = run.Resume(); step != kDone;) {
      Speak(run.protocol());
      step = run.Resume(step == kCall ? redis_.Call({run.call().begin(), run.call().end()}) : "");
    }
    redis_.Call({"FLUSHDB"});
    EXPECT_EQ(run.reply(), expected) << source << "\n" << testing::PrintToString(args);
  }

  void CompareLibrary(const std::string& source) {
    redis_.Call({"FUNCTION", "FLUSH"});
    const Result<LibraryInfo> library = engine_.InspectLibrary(source);
    std::string reply;
    resp::ReplyWriter writer(&reply);
    library.ok() ? writer.BulkString(library->name) : writer.Error(library.status().message());
    EXPECT_EQ(reply, redis_.Call({"FUNCTION", "LOAD", source})) << source;
    if (library.ok()) Compare(source, "f");
  }

  std::string RandomText(const std::vector<std::string_view>& pieces, size_t count_max) {
    std::string text;
    for (size_t n = random_() % (count_max + 1); n > 0; --n) text += pieces[random_() % pieces.size()];
    return text;
  }

  std::string RandomBytes(size_t size_max) {
    std::string bytes(random_() % (size_max + 1), '\0');
    for (char& byte : bytes) byte = static_cast<char>(random_() % 3 == 0 ? random_() : random_() % 3);
    return bytes;
  }

  static constexpr int kRounds = 1000;
  RealRedis redis_;
  Engine engine_;
  resp::Protocol client_ = resp::Protocol::kResp2;
  resp::Protocol spoken_ = resp::Protocol::kResp2;
  std::mt19937 random_{1};
};

TEST_F(OracleTest, Scripts) {
  for (const std::string& source : ReadCases("scripts.txt")) Compare(source);
}

TEST_F(OracleTest, ScriptsOfResp3Client) {
  client_ = resp::Protocol::kResp3;
  for (const std::string& source : ReadCases("scripts.txt")) Compare(source);
}

TEST_F(OracleTest, Libraries) {
  for (const std::string& source : ReadCases("libraries.txt")) CompareLibrary("#!lua name=lib\n" + source);
}

TEST_F(OracleTest, GeneratedCalls) {
  uint32_t seed = 0;
  for (const std::string_view function : GeneratedFunctions()) {
    for (uint32_t i = 0; i < GeneratedCount(24); ++i) Compare(GenerateCall(function, ++seed));
  }
}

TEST_F(OracleTest, GeneratedPrograms) {
  for (uint32_t seed = 0; seed < GeneratedCount(kRounds); ++seed) Compare(GenerateProgram(seed));
}

// The settings of cjson outlive a script, so the generator changes only those of cjson.new().
TEST_F(OracleTest, GeneratorKnowsEveryFunction) {
  constexpr std::string_view kScript = R"(
    local names = {}
    local function add(prefix, library)
      for name, value in pairs(library) do
        if type(value) == 'function' and not name:find('^..code_') then names[#names + 1] = prefix .. name end
        if type(value) == 'table' and value ~= _G and value ~= redis then add(name .. '.', value) end
      end
    end
    add('', _G) table.sort(names) return names)";
  auto run = engine_.Start({Sha1Hex(kScript), kScript, {}}, {}, {}, client_);
  ASSERT_EQ(run.Resume(), scripting::Run::Step::kDone);
  std::string expected;
  resp::ReplyWriter writer(&expected);
  writer.Array(GeneratedFunctions().size());
  for (const std::string_view name : GeneratedFunctions()) writer.BulkString(name);
  EXPECT_EQ(run.reply(), expected);
}

TEST_F(OracleTest, RandomShebangs) {
  for (int i = 0; i < kRounds && !HasFailure(); ++i) {
    const std::string line =
        (i % 8 == 0 ? "#!" : "#!lua") +
        RandomText({" flags=", " name=a", " NAME=", "no-writes", "allow-oom", ",", " ", "\"", "'", "LUA"}, 4);
    Compare(line + (i % 20 == 1 ? "" : "\nreturn 1"));
    CompareLibrary(line + (i % 20 == 1 ? "" : "\nredis.register_function('f', function() end)"));
  }
}

TEST_F(OracleTest, RandomMessagePack) {
  constexpr std::string_view kScript = R"(
    local ok, offset, value = pcall(cmsgpack.unpack_one, ARGV[1])
    if not ok or value ~= value then return offset end
    local packed = cmsgpack.pack(value)
    return {offset, type(value) == 'table' and #packed or packed})";
  for (int i = 0; i < 2 * kRounds && !HasFailure(); ++i)
    Compare(kScript, {}, static_cast<char>(0x7e + i % 100) + RandomBytes(20));
}

TEST_F(OracleTest, RandomStructs) {
  for (int i = 0; i < kRounds && !HasFailure(); ++i) {
    const std::string format =
        RandomText({"b", "B", "h", "H",  "i",   "I3", "i7", "I12", "l",  "L",  "T", "f", "d",
                    "x", "s", "c", "c2", "Bc0", "<",  ">",  "!",   "!2", "!3", " ", "?"},
                   4);
    Compare("return struct.size(ARGV[1])", {}, format);
    Compare("return struct.pack(ARGV[1], -2, 70000.5, 2^40, 3, -2^33)", {}, format);
    Compare("return {struct.unpack(ARGV[1], ARGV[2])}", {}, format, RandomBytes(40));
  }
}

TEST_F(OracleTest, RandomFormats) {
  for (int i = 0; i < kRounds && !HasFailure(); ++i) {
    const std::string format = RandomText({"-", "0", "#", " ", "5", "12", "."}, 3) +
                               RandomText({"d", "x", "u", "c", "f", "g", "e", "s", "q", "%", "n"}, 3);
    Compare("return string.format('%' .. ARGV[1], ARGV[2])", {}, format,
            RandomText({"2.5", "-7", "1e19", "65"}, 1));
  }
}

TEST_F(OracleTest, RandomSubstitutions) {
  for (int i = 0; i < kRounds && !HasFailure(); ++i) {
    const std::string pattern = RandomText({"a", "b*", ".-", "(a?)", "()", "^", "$", "%f[b]", "(.)"}, 3);
    Compare(
        "return {ARGV[1]:gsub(ARGV[2], function(x, y) return x ~= 'b' and '<' .. x .. (y or '') .. '>' end)}",
        {}, RandomText({"a", "b", "c"}, 6), pattern);
  }
}

}  // namespace
}  // namespace orrery::scripting
