#include "scripting/script_generator.h"

#include <map>
#include <random>

namespace orrery::scripting {
namespace {

using Choices = std::vector<std::string_view>;

/// `show` writes down values, and for a table also its length and the order of its keys.
constexpr std::string_view kPrelude = R"lua(
local function text(v, depth)
  if type(v) ~= 'table' then return type(v) .. ':' .. tostring(v):gsub('0x%x%x%x%x%x+', '') end
  if depth > 3 then return '...' end
  local parts = {'#' .. #v}
  for k, x in pairs(v) do parts[#parts + 1] = text(k, depth + 1) .. '=' .. text(x, depth + 1) end
  return '{' .. table.concat(parts, ' ') .. '}'
end
local out = {}
local function show(...)
  for i = 1, select('#', ...) do out[#out + 1] = text((select(i, ...)), 0) end
  out[#out + 1] = ';'
end
local function id(...) return ... end
local function packed(...) return {...} end
local function old(first, ...) return arg end
local function count(...) return select('#', ...), select('#', unpack({...})) end
local function started(f) local co = coroutine.create(f) coroutine.resume(co) return co end
local function reader(...) local parts = {...} return function() return table.remove(parts, 1) end end
math.randomseed(7)
)lua";

/// In a choice, `$x` stands for a choice of the rule x, and `@x` for up to four of them with commas.
const std::map<char, Choices>& Grammar() {
  static const std::map<char, Choices> kRules = {
      // Small integers, all numbers, strings, scalars, and all values.
      {'i', {"0", "1", "1", "2", "2", "3", "4", "5", "7", "9", "17", "-1", "-2", "'2'", "2.5", "-1.5"}},
      {'n', {"$i",     "$i",     "$i",    "255",   "0.1", "2^31", "2^31-1", "-2^31", "2^32+2",
             "2^53",   "2^63",   "-2^63", "1e100", "1/0", "-1/0", "0/0",    "1e15",  "123456789012345.5",
             "'0x10'", "' 1e1 '"}},
      {'s',
       {"''", "'a'", "'abcdef'", "'a b,c'", "'(a(b))'", "'10'", R"('A\0b\200')", R"('\n"\x41')", "'1e'",
        "12.5", "('ab'):rep(60)", "'inf'", "'0b1'", "'-ff'"}},
      {'v', {"nil", "nil", "nil", "true", "false", "$i", "$i", "$s"}},
      {'a', {"$v", "$v", "$n", "$t", "id", "cjson.null"}},
      // Tables, their keys, and values whose encoding does not depend on the order of keys.
      {'t',
       {"{@v}", "{@v, @v}", "{@i}", "{@s}", "{@v, [$k]=$i}", "{[$k]=$i, [$k]=$s, [$k]=1, @v}", "{id(@v)}",
        "{@v, id(@v)}", "packed(@v, @v)", "old(@v, @v)", "{x=1, y=2, name=3, id=4, @v}"}},
      {'k', {"1", "2", "3", "4", "5", "6", "8", "9", "0", "-1", "1.5", "true", "'a'", "'n'", "'key'"}},
      {'e', {"$v", "$n", "{@i}", "{@s}", "{a=$e}", "{{}, 1, {@i}}", "{[$k]=$i}"}},
      // Patterns, their items, formats, JSON, source code, and functions.
      {'p', {"'$q'", "'$q$q'", "'$q$q$q'", "'^$q$q'", "'($q)$q'", "'($q)($q)%1'"}},
      {'q',
       {"a", ".", ".-", "%a+", "%s*", "b?", "[a-c]", "[^b]*", "()", "%b()", "%f[%w]", "%z", "%", "[", "(",
        "%g"}},
      {'o', {"'%d'", "'%5.2f|%s'", "'%q'", "'%x %c'", "'%-8s|%g'", "'%a'", "'%.3s%%'", "'%i %e'", "'%'"}},
      {'j',
       {"1", "-0.5e3", "null", "true", R"("a\\u00e9")", "[$j, $j]", "[$j, null, $j]", "{}", "0x1", "nan", "[",
        R"({"a": $j, "bb": $j, "c": 1, "id": 2})"}},
      {'c',
       {"'return 1, ...'", "'return arg'", "'x = 1'", "'return +'", "'goto a ::a::'", "'return 1LL'",
        "'return 0x1p4'", R"('\27Lua')", "'return [[ [[ ]]'", "'break; x()'", "'f\\n(1)'", "';'"}},
      {'f',
       {"id", "count", "error", "type", "function() end", "function(a, b) return a < b end",
        "function(a, b) return tostring(a) > tostring(b) end", "function(...) return arg end",
        "function(...) error({code=$i}) end", "function(a) error($s, $i) end",
        "function(...) return coroutine.yield(...) end", "function(...) show(...) end"}},
      {'r', {"coroutine.create($f)", "started(function() end)", "started(function() coroutine.yield() end)"}},
      {'m',
       {"{}", "{__index=$t}", "{__index=$f}", "{__metatable=$i}", "{__call=$f}", "{__tostring=$f}",
        "{__len=id, __concat=$f, __unm=$f}", "{__lt=$f, __eq=$f}", "{__newindex=$f}"}},
      {'b', {"'>I2'", "'<i4b'", "'Bc0'", "'sd'", "'!4bl'", "'c2'"}},
      // Expressions and statements of a program, which has the tables t and u.
      {'T', {"t", "t", "u"}},
      {'O', {"+", "-", "*", "/", "%", "^", "..", "==", "<", "<=", "and", "or"}},
      {'X',
       {"$v", "$n", "#$T", "$T[$k]", "$T", "($X) $O ($X)", "$T[$k] $O $i", "-($X)", "not $T[$k]", "..."}},
      {'L',
       {"@v", "@v, ...", "unpack($T)", "unpack($T, $i, $i)", "id($L)", "(id($L))", "select($i, $L)",
        "count($L)", "pcall($f, $L)", "unpack({pcall($f, $L)})", "unpack({$L})", "unpack(old($L))",
        "coroutine.resume($r, $L)", "$X, $L", "table.maxn($T), table.getn($T)", "$T($L)"}},
      {'S',
       {"$T = $t",
        "$T = {$L}",
        "$T = old($L)",
        "$T[$i + 0] = $v",
        "$T[$k] = $i",
        "$T[#$T + 1] = $v",
        "$T[#$T] = nil",
        "for i = $i, $i do $T[i] = $v end",
        "for i = 9, 1, -$i - 3 do $T[i] = i end",
        "table.insert($T, $v)",
        "table.insert($T, $i, $v)",
        "show(table.remove($T))",
        "show(table.remove($T, $i))",
        "table.sort($T)",
        "show($L)",
        "show($L)",
        "show($X)",
        "for i, v in ipairs($T) do show(i, v) end",
        "show(table.concat($T, ','))",
        "setmetatable($T, $m)",
        "local a, b, c = $L show(c, b, a)",
        "show((function(a, ...) return arg.n, #arg end)($L))",
        "show((function(...) return arg, ... end)($L))",
        "show(redis.call('echo', #$T))"}},
  };
  return kRules;
}

/// For each function, what follows its name in a call.
const std::map<std::string_view, Choices>& Calls() {
  static const auto kCalls = [] {
    const std::pair<std::string_view, Choices> groups[] = {
        {"assert rawequal type tostring", {"(@a)", "(setmetatable({}, $m))"}},
        {"collectgarbage", {"('count') > 0", "('collect')", "($s)"}},
        {"gcinfo", {"() > 0"}},
        {"error", {"($v)", "($s, $i)"}},
        {"getmetatable", {"($n)", "(setmetatable(t, $m))", "()"}},
        {"setmetatable", {"(t, $m)", "(setmetatable(t, $m), $m)", "($a, $v)"}},
        {"ipairs pairs table.getn table.maxn table.setn", {"(t)", "($a)"}},
        {"next rawget", {"(t)", "(t, $k)", "(@a)"}},
        {"rawset", {"(t, $k, $v)", "(@a)"}},
        {"load", {"(reader($c))", "(reader('return ', $i, $v))(1)", "(reader($c), $s)", "(error)", "($v)"}},
        {"loadstring", {"($c)", "($c)(@v)", "($c, $s)", "(@a)"}},
        {"pcall", {"($f, @a)", "($a)"}},
        {"xpcall", {"($f, $f)", "($f, $v)", "(@v)"}},
        {"select", {"($n, @v)", "('#', @v)", "(@a)"}},
        {"tonumber", {"($s)", "($n)", "($s, $i)", "($s, 16)", "(@a)"}},
        {"unpack", {"(t)", "(t, $n)", "(t, $n, $n)", "(@a)"}},
        {"coroutine.create", {"($f)", "($a)"}},
        {"coroutine.wrap", {"($f)(@v)", "($a)"}},
        {"coroutine.resume coroutine.status", {"($r, @v)", "(@a)"}},
        {"coroutine.running coroutine.yield", {"(@v)"}},
        {"string.byte string.sub", {"($s, $n)", "($s, $n, $n)", "(@a)"}},
        {"string.char", {"(@i)", "(@n)"}},
        {"string.dump", {"($f):sub(1, 12)", "($v)"}},
        {"string.find string.match", {"($s, $p)", "($s, $p, $n)", "($s, $s, $i, $v)", "(@a)"}},
        {"string.format", {"($o, $n, $n)", "($o, $s, $v)", "($o)"}},
        {"string.gfind string.gmatch", {"($s, $p)()", "(@a)"}},
        {"string.gsub", {"($s, $p, $s)", "($s, $p, '%1%0%', $n)", "($s, $p, $f)", "($s, $p, t)", "(@a)"}},
        {"string.len string.lower string.reverse string.upper", {"($s)", "(@a)"}},
        {"string.rep", {"($s, $i)", "($s, $i, $s)", "($s, 2^32 + 2)", "(@v)"}},
        {"table.concat", {"(t)", "({@s}, $s)", "(t, $s, $n, $n)", "(@a)"}},
        {"table.foreach table.foreachi table.sort", {"(t, $f)", "({@i, @i}, $f)", "(t)", "(@a)"}},
        {"table.insert", {"(t, $v)", "(t, $i, $v)", "(t, @v)", "(@v)"}},
        {"table.remove", {"(t)", "(t, $n)", "(@a)"}},
        {"math.abs math.acos math.asin math.atan math.ceil math.cos math.cosh math.deg math.exp math.floor "
         "math.frexp math.log math.log10 math.modf math.rad math.sin math.sinh math.sqrt math.tan math.tanh "
         "math.randomseed bit.bnot bit.bswap bit.tobit",
         {"($n)", "($n)", "(@a)"}},
        {"math.atan2 math.fmod math.ldexp math.max math.min math.mod math.pow bit.arshift bit.band bit.bor "
         "bit.bxor bit.lshift bit.rol bit.ror bit.rshift bit.tohex",
         {"($n, $n)", "(@n)", "(@a)"}},
        {"math.random", {"()", "(@i)", "($v)"}},
        {"cjson.decode", {"('$j')", "($s)", "(@v)"}},
        {"cjson.encode cmsgpack.pack", {"($e)", "(@e)"}},
        {"cjson.new", {"().encode($e)", "().encode_max_depth(@i)", "().decode_invalid_numbers($v)"}},
        {"cmsgpack.unpack", {"(cmsgpack.pack(@e))", "($s)", "(@v)"}},
        {"cmsgpack.unpack_limit cmsgpack.unpack_one", {"(cmsgpack.pack(@e), @i)", "(@v)"}},
        {"struct.pack", {"($b, $i, $n)", "($b, @v)"}},
        {"struct.size struct.unpack", {"($b, $s)", "($b, $s, $i)", "(@v)"}},
    };
    std::map<std::string_view, Choices> calls;
    for (const auto& [names, choices] : groups) {
      for (size_t start = 0, end = 0; end != std::string_view::npos; start = end + 1) {
        end = names.find(' ', start);
        calls[names.substr(start, end - start)] = choices;
      }
    }
    return calls;
  }();
  return kCalls;
}

class Expander {
 public:
  explicit Expander(uint32_t seed) : random_(seed) {}

  std::string Choose(const Choices& choices) { return Expand(choices[random_() % choices.size()]); }

  std::string Expand(std::string_view form) {
    std::string text;
    for (size_t i = 0; i < form.size(); ++i) {
      if (form[i] != '$' && form[i] != '@') {
        text += form[i];
        continue;
      }
      const size_t more = form[i] == '@' ? random_() % 4 : 0;
      const Choices& rule = Grammar().at(form[++i]);
      text += Choose(rule);
      for (size_t n = 0; n < more; ++n) text.append(", ").append(Choose(rule));
    }
    return text;
  }

 private:
  std::mt19937 random_;
};

}  // namespace

std::vector<std::string_view> GeneratedFunctions() {
  std::vector<std::string_view> names;
  for (const auto& [name, choices] : Calls()) names.push_back(name);
  return names;
}

std::string GenerateCall(std::string_view function, uint32_t seed) {
  Expander expander(seed);
  std::string script = std::string(kPrelude) + expander.Expand("local t = $t\n");
  const std::string call = std::string(function) + expander.Choose(Calls().at(function));
  // Without a pcall around it, Redis's load returns what Redis's own error handler makes of a reader's error.
  script += seed % 4 == 0 && function != "load" ? "show(" + call + ")"
                                                : "show(pcall(function() return " + call + " end))";
  return script + "\nshow(t) return table.concat(out, ' ')";
}

std::string GenerateProgram(uint32_t seed) {
  Expander expander(seed);
  std::string script = std::string(kPrelude) + expander.Expand("local t, u = $t, $t\n");
  for (int i = 0; i < 8; ++i)
    script += expander.Expand("show(pcall(function(...) $S end, @v)) show(#t, #u)\n");
  return script + "show(t, u) return table.concat(out, ' ')";
}

}  // namespace orrery::scripting
