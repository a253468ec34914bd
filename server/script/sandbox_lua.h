// The globals of scripts, in Lua: what can be paused must be Lua, since no coroutine yields through
// C.
//
// Lua has no read-only tables. Scripts see views instead: empty tables whose metatables find the
// fields in another table. Each function that would reach around a metatable knows the views.
#pragma once

#include <string_view>

namespace cartwheel::server {

// Gets what C++ adds to the globals as its argument. Returns the table of globals, functions that
// call a script's function, restore settings, are told whether a library is loaded, and make
// scripts pause before commands, and at last the environment of scripts.
inline constexpr std::string_view kSandbox = R"lua(
local native = ...
local collectgarbage, error, load, type, unpack = collectgarbage, error, load, type, unpack
local getmetatable, setmetatable, rawget, rawset = getmetatable, setmetatable, rawget, rawset
local next, pairs, pcall, xpcall = next, pairs, pcall, xpcall
local create, isyieldable, resume, yield =
  coroutine.create, coroutine.isyieldable, coroutine.resume, coroutine.yield
local insert, min, sort = table.insert, math.min, table.sort
local deep, doomed, paused = native.deep, native.doomed, native.paused
local run_on, outermost = native.run_on, native.outermost

-- Views

local behind = {}  -- view -> the table with its fields
local READ_ONLY = 'Attempt to modify a readonly table'

local function refuse()
  error(READ_ONLY, 2)
end

local function view(fields)
  local seen = setmetatable({}, {__index = fields, __newindex = refuse})
  behind[seen] = fields
  return seen
end

local function missing(_, name)
  error("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'", 2)
end

local globals = setmetatable({}, {__index = missing})
local environment_meta = {__index = globals, __newindex = refuse}
local environment = setmetatable({}, environment_meta)
behind[environment] = globals
local seen_environment_meta = view({__index = native.functions and environment or missing})

function globals.getmetatable(value)
  if behind[value] then
    return value == environment and seen_environment_meta or nil
  end
  return getmetatable(value)
end

function globals.setmetatable(value, meta)
  if behind[value] then error(READ_ONLY, 0) end
  return setmetatable(value, meta)
end

function globals.rawget(value, key)
  return rawget(behind[value] or value, key)
end

function globals.rawset(value, key, field)
  if behind[value] then error(READ_ONLY, 0) end
  return rawset(value, key, field)
end

function globals.next(value, key)
  return next(behind[value] or value, key)
end

function globals.pairs(value)
  if behind[value] then return globals.next, value, nil end
  return pairs(value)
end

function table.insert(value, ...)
  if behind[value] then error(READ_ONLY, 0) end
  return insert(value, ...)
end

-- In Lua, since a comparison that C calls could not be paused. A merge sort: it compares least.
function table.sort(list, before)
  if type(list) ~= 'table' or type(before) ~= 'function' then return sort(list, before) end
  local count, from, to = #list, {}, {}
  for i = 1, count do from[i] = list[i] end
  local width = 1
  while width < count do
    for first = 1, count, 2 * width do
      local middle, last = min(first + width, count + 1), min(first + 2 * width, count + 1)
      local left, right = first, middle
      for i = first, last - 1 do
        if left < middle and (right == last or not before(from[right], from[left])) then
          to[i], left = from[left], left + 1
        else
          to[i], right = from[right], right + 1
        end
      end
    end
    from, to, width = to, from, 2 * width
  end
  for i = 1, count do list[i] = from[i] end
end

-- Errors: the one that ends a script passes all that would catch it.

local function passed(ok, ...)
  if not ok and doomed() then error((...), 0) end
  return ok, ...
end

-- Redis shows errors of commands as strings here.
local function caught(ok, ...)
  if ok then return true, ... end
  local thrown = ...
  if doomed() then error(thrown, 0) end
  local text = type(thrown) == 'table' and rawget(thrown, 'err')
  if type(text) == 'string' then return false, text end
  return false, thrown
end

function globals.pcall(called, ...)
  return caught(pcall(called, ...))
end

function globals.xpcall(called, handler)
  return passed(xpcall(called, function(thrown)
    if doomed() then return thrown end
    return handler(thrown)
  end))
end

-- For what calls back. The error is the caller's.
local function check_stack()
  if deep() then error('C stack overflow', 3) end
end

-- Coroutines: a pause goes from the innermost to the outermost.

local function resumed(thread, ...)
  if paused() then
    if isyieldable() then yield() else run_on() end
    return resumed(thread, resume(thread))
  end
  return passed(...)
end

local function unwrapped(ok, ...)
  if ok then return ... end
  error((...), 2)
end

globals.coroutine = view({
  create = create,
  status = coroutine.status,
  resume = function(thread, ...)
    check_stack()
    return resumed(thread, resume(thread, ...))
  end,
  wrap = function(called)
    local thread = create(called)
    return function(...)
      check_stack()
      return unwrapped(resumed(thread, resume(thread, ...)))
    end
  end,
  yield = function(...)
    if outermost() then error('attempt to yield across metamethod/C-call boundary', 0) end
    return yield(...)
  end,
  running = function()
    if outermost() then return nil end
    return coroutine.running()
  end,
})

-- Code from text alone: bytecode can do anything. `load` catches what its reader throws.

local function loaded(...)
  if doomed() then error('the script is ended', 0) end
  return ...
end

function globals.loadstring(code, name)
  if type(code) ~= 'string' then
    error("bad argument #1 to 'loadstring' (string expected, got " .. type(code) .. ')', 2)
  end
  return loaded(load(native.as_51(code), name or code, 't'))
end

function globals.load(reader, name)
  if type(reader) ~= 'function' then
    error("bad argument #1 to 'load' (function expected, got " .. type(reader) .. ')', 2)
  end
  check_stack()
  return loaded(load(reader, name, 't'))
end

-- How the collector works is not for scripts to say.
function globals.collectgarbage(option, argument)
  if option == 'stop' or option == 'restart' or option == 'setpause' or option == 'setstepmul' then
    return 0
  end
  return collectgarbage(option, argument)
end

-- cjson's texts are not in Lua's heap. So what they will need is known before, and there is but one
-- buffer, which is kept while scripts run.

local json = native.cjson
local encode, keep_buffer = native.sorting(json.encode), json.encode_keep_buffer
local max_depth, sparse_array = json.encode_max_depth, json.encode_sparse_array
function json.encode(...)
  native.check_size((...), max_depth(), sparse_array())
  return encode(...)
end
function json.encode_keep_buffer() return true end
json.new = nil

local initial = {}
for _, name in ipairs({'encode_sparse_array', 'encode_max_depth', 'decode_max_depth',
                       'encode_number_precision', 'encode_invalid_numbers',
                       'decode_invalid_numbers'}) do
  local setting = json[name]
  initial[setting] = {setting()}
  json[name] = function(...)
    native.settings_changed()
    return setting(...)
  end
end

local function restore()
  for setting, values in pairs(initial) do setting(unpack(values)) end
  keep_buffer(false)  -- frees it: it is as large as the longest text so far
  keep_buffer(true)
end

-- The rest

for _, name in ipairs({'_VERSION', 'error', 'gcinfo', 'ipairs', 'rawequal', 'select', 'tonumber',
                       'tostring', 'type', 'unpack'}) do
  globals[name] = _G[name]
end
globals._G = environment
globals.assert = native.assert

math.random, math.randomseed, math.mod = native.random, native.randomseed, math.fmod
string.gfind = string.gmatch
local tohex = bit.tohex
function bit.tohex(number, digits)  -- LuaJIT negates the count, and the least one overflows
  return tohex(number, digits == -2 ^ 31 and -8 or digits or 8)
end
table.move = nil  -- of a later Lua
for name, library in pairs({
  bit = bit, math = math, os = {clock = native.clock}, string = string, table = table,
  cjson = json, cmsgpack = native.cmsgpack, redis = native.redis, struct = native.struct,
}) do
  globals[name] = view(library)
end
globals.server = globals.redis  -- Valkey's name
local string_meta = getmetatable('')
string_meta.__metatable = view({__index = globals.string})

setmetatable(native.loading_redis, {__index = missing})
local while_loading = setmetatable({redis = view(native.loading_redis)}, {__index = missing})
while_loading.server = while_loading.redis
local function set_loading(loading)
  environment_meta.__index = loading and while_loading or globals
end

-- A function that string.gsub calls could not be paused. So it runs between two passes.
local gsub = string.gsub
local function gsub_in_passes(text, pattern, replacement, most)
  if type(replacement) ~= 'function' then return gsub(text, pattern, replacement, most) end
  local matches, count = {}, 0
  gsub(text, pattern, function(...)
    count = count + 1
    matches[count] = {...}
  end, most)
  for i = 1, count do matches[i] = replacement(unpack(matches[i])) or false end
  count = 0
  return gsub(text, pattern, function()
    count = count + 1
    return matches[count]
  end, most)
end

local function pause_for_commands()
  string.gsub = gsub_in_passes
  for _, name in pairs({'call', 'pcall'}) do
    local announce, run = native.announce, native.redis[name]
    native.redis[name] = function(...)
      announce(...)
      return run(...)
    end
  end
end

-- The first result is false for an error. The handler sees the stack as it was.
local function call(called, ...)
  return xpcall(called, native.locate, ...)
end

return globals, call, restore, set_loading, pause_for_commands, environment
)lua";

}  // namespace cartwheel::server
