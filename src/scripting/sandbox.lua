-- Builds the globals that scripts see. This file itself sees LuaJIT's own globals, which scripts cannot reach.
-- A wrapper ends in a tail call where it can, so that an error names the script's line.
local native, for_scripts, pass_name = ...
local fail = native.fail
local error, next, pairs, pcall, select, type, unpack = error, next, pairs, pcall, select, type, unpack
local find, sub, insert = string.find, string.sub, table.insert

local function pick(from, names)
  local picked = {}
  for name in names:gmatch("%S+") do picked[name] = from[name] end
  return picked
end

local globals = pick(_G, "_VERSION error gcinfo ipairs rawequal select tonumber type unpack")
globals.bit = pick(bit, "arshift band bnot bor bswap bxor lshift rol ror rshift tobit")
globals.math = pick(math, [[abs acos asin atan atan2 ceil cos cosh deg exp floor fmod frexp huge ldexp log10 max min
                            modf pi pow rad sin sinh sqrt tan tanh]])
globals.string = pick(string, "byte char dump find gmatch len lower match reverse sub upper")
globals.table = pick(table, "concat foreach foreachi getn maxn remove")
globals.coroutine = pick(native, "running status")
for name, value in pairs(pick(native, "cjson cmsgpack loadstring redis struct")) do globals[name] = value end

-- Read-only tables. A script gets an empty proxy, so the functions that ignore metatables must know about proxies.

local contents = {} -- by proxy

local function refuse_assignment() fail("Attempt to modify a readonly table") end
local function refuse_change() error("Attempt to modify a readonly table", 0) end

local function read_only(content, visible_metatable)
  local metatable = {__index = content, __newindex = refuse_assignment, __metatable = visible_metatable}
  local proxy = setmetatable({}, metatable)
  contents[proxy] = content
  return proxy
end

local function guard(change)
  return function(...)
    if contents[...] then refuse_change() end
    return change(...)
  end
end

globals.rawset, globals.setmetatable, globals.table.insert = guard(rawset), guard(setmetatable), guard(insert)

function globals.rawget(t, ...) return rawget(contents[t] or t, ...) end
function globals.next(t, key) return next(contents[t] or t, key) end

function globals.getmetatable(...)
  if contents[...] and ... ~= globals._G then return nil end
  return getmetatable(...)
end

function globals.pairs(t)
  if contents[t] then return globals.next, t, nil end
  return pairs(t)
end

-- Errors.

local function unwrap_error(ok, ...)
  if not ok and type((...)) == "table" and type((...).err) == "string" then return false, (...).err end
  return ok, ...
end

function globals.pcall(f, ...) return unwrap_error(pcall(f, ...)) end

-- The handler runs after the stack has unwound, because the engine could not interrupt it earlier.
local function handle_error(handler, ok, ...)
  if ok then return true, ... end
  local handled, result = pcall(handler, ...)
  if handled then return false, result end
  return false, "error in error handling"
end

function globals.xpcall(f, handler) return handle_error(handler, pcall(f)) end

function globals.assert(...)
  local holds, message = ...
  if not holds then fail(message or "assertion failed!") end
  return ...
end

-- Coroutines: see coroutines.h.

local function pack(...) return {n = select("#", ...), ...} end
local function spread(values) return unpack(values, 1, values.n) end

local function create(f, caller)
  if type(f) ~= "function" then fail("bad argument #1 to '" .. caller .. "' (Lua function expected)") end
  return coroutine.create(function(arguments) return pack(f(spread(arguments))) end)
end

function globals.coroutine.create(f) return create(f, "create") end
function globals.coroutine.yield(...) return spread(native.yield(pack(...))) end

function globals.coroutine.resume(thread, ...)
  if type(thread) ~= "thread" then fail("bad argument #1 to 'resume' (coroutine expected)") end
  local ok, result = native.resume(thread, pack(...))
  if ok then return true, spread(result) end
  return false, result
end

function globals.coroutine.wrap(f)
  local thread = create(f, "wrap")
  return function(...)
    local ok, result = native.resume(thread, pack(...))
    if not ok then fail(result) end
    return spread(result)
  end
end

-- Functions with callbacks. LuaJIT's own are written in C, where a callback can neither pause nor call a command.

local function order_three(t, low, middle, high, less)
  if less(t[high], t[low]) then t[low], t[high] = t[high], t[low] end
  if middle == low then return end
  if less(t[middle], t[low]) then
    t[low], t[middle] = t[middle], t[low]
  elseif less(t[high], t[middle]) then
    t[middle], t[high] = t[high], t[middle]
  end
end

local function partition(t, low, middle, high, less)
  local pivot, left, right = t[middle], low, high - 1
  t[middle], t[right] = t[right], pivot
  while true do
    repeat left = left + 1 until not less(t[left], pivot) or left > high
    repeat right = right - 1 until not less(pivot, t[right]) or right < low
    if left > high or right < low then fail("invalid order function for sorting") end
    if right < left then break end
    t[left], t[right] = t[right], t[left]
  end
  t[left], t[high - 1] = t[high - 1], t[left]
  return left
end

-- The pivot is the median of three, so that equal elements end up in the same order as in Lua 5.1.
local function quicksort(t, low, high, less)
  if low >= high then return end
  local middle = math.floor((low + high) / 2)
  order_three(t, low, middle, high, less)
  if high - low < 3 then return end
  local split = partition(t, low, middle, high, less)
  if split - low < high - split then
    quicksort(t, low, split - 1, less)
    return quicksort(t, split + 1, high, less)
  end
  quicksort(t, split + 1, high, less)
  return quicksort(t, low, split - 1, less)
end

function globals.table.sort(t, less)
  if type(t) ~= "table" or type(less) ~= "function" then return table.sort(t, less) end
  return quicksort(t, 1, #t, less)
end

local function replace_match(text, replace, found, first, last, ...)
  if not found then fail(first) end
  if not first then return end
  local match = sub(text, first, last)
  local value
  if ... then value = replace(...) or match else value = replace(match) or match end
  if type(value) ~= "string" and type(value) ~= "number" then
    fail("invalid replacement value (a " .. type(value) .. ")")
  end
  return first, last, value
end

function globals.string.gsub(text, pattern, replace, limit)
  if type(replace) ~= "function" or type(text) ~= "string" or type(pattern) ~= "string" then
    return string.gsub(text, pattern, replace, limit)
  end
  limit = tonumber(limit) or math.huge
  if sub(pattern, 1, 1) == "^" then limit = math.min(limit, 1) end
  local pieces, count, copied, position = {}, 0, 0, 1
  while count + 1 <= limit and position <= #text + 1 do
    local first, last, value = replace_match(text, replace, pcall(find, text, pattern, position))
    if not first then break end
    count = count + 1
    pieces[2 * count - 1] = sub(text, copied + 1, first - 1)
    pieces[2 * count] = value
    copied, position = last, math.max(first, last) + 1
  end
  insert(pieces, sub(text, copied + 1))
  return table.concat(pieces), count
end

function globals.load(read, name)
  if type(read) ~= "function" then fail("bad argument #1 to 'load' (function expected, got " .. type(read) .. ")") end
  local pieces = {}
  while true do
    local ok, piece = pcall(read)
    if not ok then return nil, piece end
    if piece == nil or piece == "" then return native.loadstring(table.concat(pieces), name or "=(load)") end
    if type(piece) ~= "string" then return nil, "reader function must return a string" end
    insert(pieces, piece)
  end
end

-- Other functions that differ between LuaJIT and Redis's Lua.

globals.math.mod, globals.string.gfind = math.fmod, string.gmatch
globals.math.random, globals.math.randomseed = native.random, native.randomseed
globals.string.format = native.format

-- The hook counts only Lua's instructions. With __tostring = tostring, LuaJIT's own would loop without any.
function globals.tostring(...) return tostring(...) end

function globals.math.log(x) return math.log(x) end
function globals.table.setn() fail("'setn' is obsolete") end
function globals.bit.tohex(x, digits) return bit.tohex(x, math.max(-8, math.min(8, tonumber(digits) or 8))) end

function globals.string.rep(...)
  local text, count = ...
  if count == nil then return string.rep(...) end
  if text == "" then return "" end
  return string.rep(text, count)
end

-- All scripts share the collector, so none may stop or tune it.
local ignored_options = {stop = 0, restart = 0, setpause = 200, setstepmul = 200}

function globals.collectgarbage(option, size)
  if ignored_options[option] then return ignored_options[option] end
  return collectgarbage(option, size)
end

-- The table `redis`.

local redis = globals.redis
local invoke = redis.invoke
redis.invoke = nil

function redis.pcall(...) return (invoke(...)) end

function redis.call(...)
  local reply, ok = invoke(...)
  if not ok then error(reply) end
  return reply
end

redis.LOG_DEBUG, redis.LOG_VERBOSE, redis.LOG_NOTICE, redis.LOG_WARNING = 0, 1, 2, 3
redis.REPL_NONE, redis.REPL_AOF, redis.REPL_SLAVE, redis.REPL_REPLICA, redis.REPL_ALL = 0, 1, 2, 2, 3
redis.REDIS_VERSION, redis.REDIS_VERSION_NUM = "7.0.15", 0x07000f

if for_scripts then
  function redis.replicate_commands() return true end
  function redis.breakpoint() return false end
  function redis.debug() end
end

-- Seal everything.

local strict = {}

function strict.__index(_, name)
  fail("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'")
end

local loading_redis = pick(redis, "log LOG_DEBUG LOG_VERBOSE LOG_NOTICE LOG_WARNING REDIS_VERSION REDIS_VERSION_NUM")
loading_redis.register_function = native.register_function
local loading_globals = {redis = read_only(setmetatable(loading_redis, strict))}

for name, value in pairs(globals) do
  if type(value) == "table" then globals[name] = read_only(value) end
end

globals.server, loading_globals.server = globals.redis, loading_globals.redis -- Valkey's name

local string_metatable = getmetatable("")
string_metatable.__index = contents[globals.string]
string_metatable.__metatable = read_only({__index = globals.string})

local function pass(...) return ... end -- see dialect.h
globals[pass_name], loading_globals[pass_name] = pass, pass
globals._G = read_only(globals, read_only(strict))

return globals._G, setmetatable(globals, strict), setmetatable(loading_globals, strict)
