-- Arguments after `--`: method, path of the container, token, prefix of the names, bytes of a body, number of names.
-- PUT writes the names in turn, and GET reads them at random. A name's number is scattered, so that keys are in no order.
-- With the prefix `ascending`, each name is above all earlier ones instead, also those of earlier runs.
-- With a further argument, the number of a first name, each of the names gets exactly one PUT or DELETE.
local method, base, headers, prefix, body, count, first
local turn, succeeded, began = 0, 0, os.time()

local function count_response(status)
  if status == 200 then return end
  if status ~= 201 and status ~= 204 then
    print("status " .. status)
    os.exit(1)
  end
  succeeded = succeeded + 1
  if succeeded == count then
    print("@@complete")
    os.exit(0)
  end
end

function init(args)
  method, base, headers, prefix = args[1], args[2], { ["X-Auth-Token"] = args[3] }, args[4]
  body, count = method == "PUT" and string.rep("x", tonumber(args[5])) or nil, tonumber(args[6])
  first = tonumber(args[7])
  if first then response = count_response end
  math.randomseed(os.time())
end

function request()
  turn = turn + 1
  if prefix == "ascending" then
    return wrk.format(method, string.format("%s/%d-%09d", base, began, turn), headers, body)
  end
  local number = method == "PUT" and turn % count or math.random(count) - 1
  if first then
    -- wrk never sends the first request, and wants more while the last ones are under way.
    if turn == 1 or turn > count + 1 then return wrk.format("GET", "/info") end
    number = first + turn - 2
  end
  return wrk.format(method, string.format("%s/%08d%s", base, number * 7919 % 99999989, prefix), headers, body)
end

function done(summary, latency)
  local errors = summary.errors
  print(string.format('@@{"requests": %d, "seconds": %f, "failed": %d, "p99_ms": %f}', summary.requests,
    summary.duration / 1e6, errors.status + errors.timeout + errors.read + errors.write, latency:percentile(99) / 1e3))
end
