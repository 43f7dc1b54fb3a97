-- Builds the globals that scripts see. This file itself sees all of Lua's globals, which scripts cannot reach.
local native, for_scripts = ...
local read_only = native.read_only

local function pick(from, names)
  local picked = {}
  for name in names:gmatch("%S+") do picked[name] = from[name] end
  return picked
end

redis.LOG_DEBUG, redis.LOG_VERBOSE, redis.LOG_NOTICE, redis.LOG_WARNING = 0, 1, 2, 3
redis.REPL_NONE, redis.REPL_AOF, redis.REPL_SLAVE, redis.REPL_REPLICA, redis.REPL_ALL = 0, 1, 2, 2, 3
redis.REDIS_VERSION, redis.REDIS_VERSION_NUM = "7.2.11", 0x07020b

if for_scripts then
  function redis.replicate_commands() return true end
  function redis.breakpoint() return false end
  function redis.debug() end
end

-- With getfenv or setfenv, a script could change what others see (CVE-2025-46818). With newproxy, it could leave
-- code for the collector to run (CVE-2024-46981). IsWayToOtherCode must know every global that can lead to `redis`.
local globals = pick(_G, [[
  _VERSION assert collectgarbage error gcinfo getmetatable ipairs load loadstring next pairs pcall rawequal rawget
  rawset select setmetatable tonumber tostring type unpack xpcall
  bit cjson cmsgpack coroutine math redis string struct table]])

for name, value in pairs(globals) do
  if type(value) == "table" then globals[name] = read_only(value) end
end

local strict = {__index = native.refuse_global}
local loading_redis = pick(redis, "log LOG_DEBUG LOG_VERBOSE LOG_NOTICE LOG_WARNING REDIS_VERSION REDIS_VERSION_NUM")
loading_redis.register_function = native.register_function
local loading_globals = {redis = read_only(setmetatable(loading_redis, strict))}

globals.server, loading_globals.server = globals.redis, loading_globals.redis -- Valkey's name
globals._G = read_only(globals, read_only(strict))
getmetatable("").__metatable = read_only({__index = globals.string})

return globals._G, setmetatable(globals, strict), setmetatable(loading_globals, strict)
