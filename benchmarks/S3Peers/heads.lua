-- wrk script: cycles through a file of request heads, with "|" for CRLF. Arguments: FILE BODY_FILE
local heads, at, body = {}, 0, ""
function init(args)
    for line in io.lines(args[1]) do heads[#heads + 1] = (line:gsub("|", "\r\n")) end
    body = assert(io.open(args[2], "rb")):read("*a")
end

function request()
    at = at % #heads + 1
    return heads[at] .. body
end

function done(summary)
    local e = summary.errors
    print(string.format("RESULT %d %d %d", summary.requests, summary.duration,
        e.status + e.connect + e.read + e.write + e.timeout))
end
