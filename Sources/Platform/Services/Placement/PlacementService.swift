import Daemon
import HTTPServer
import JSON
package import PlatformKit
import SQL

/// OpenStack's placement API: what resource providers have, and what consumers hold of it.
package struct PlacementService: Sendable {
    static let newest = Microversion(1, 39)

    package let service: Service

    /// `database` is the path of a file or the URL of a PostgreSQL schema.
    package init(
        database path: String, world: World = .system(), caller: @escaping @Sendable (_ token: String) throws -> Caller?
    )
        throws
    {
        let routes = Routes(database: try Database(path: path, migrations: Schema.migrations), world: world).all
        var service = Service(name: "placement", routes: routes, caller: caller, challenge: { _ in "Keystone" }) {
            Self.errorBody($0, title: $1, call: nil)
        }
        service.versions = Microversions(of: "placement", Microversion(1, 0)...Self.newest, [])
        self.service = service
    }

    /// Checks the media types before a handler, and adds what every response has in the client's microversion.
    static func respond(to call: Call, method: String, _ world: World, _ handler: Route.Handler) throws -> Reply {
        do {
            if call.body != .null, call.header("content-type")?.hasPrefix("application/json") != true {
                throw Fault(415, "The media type is not supported. Use application/json.")
            }
            let accepted = call.header("accept") ?? "*/*"
            guard method != "GET" || ["*/*", "application/*", "application/json"].contains(where: accepted.contains)
            else { throw Fault(406, "Only application/json is provided.") }
            var reply = try handler(call)
            if call.has(15), method == "GET" || reply.body != nil || reply.isDated {
                reply.headers.append(("Cache-Control", "no-cache"))
                if !reply.isDated {
                    reply = reply.modified(at: world.seconds)
                }
            }
            return reply
        } catch let fault as Fault where fault.status < 500 && call.version != nil {
            let title = "\(HTTPStatus(rawValue: fault.status).reason)"
            return Reply(fault.status, errorBody(fault, title: title, call: call))
        }
    }

    private static func errorBody(_ fault: Fault, title: String, call: Call?) -> JSONValue {
        var error = [
            JSONMember("status", .integer(Int(fault.status))), JSONMember("title", .string(title)),
            JSONMember("detail", .string(fault.message)),
        ]
        if let call {
            error.append(JSONMember("request_id", .string(call.id)))
            if call.has(23) { error.append(JSONMember("code", .string("placement.\(fault.name ?? "undefined_code")"))) }
        } else if fault.status == 406 {
            error += [JSONMember("min_version", "1.0"), JSONMember("max_version", .string("\(newest)"))]
        }
        return ["errors": [.object(error)]]
    }
}

extension World {
    /// Seconds since 1970.
    var seconds: Int { Int(clock.seconds) }
}

extension Call {
    /// Whether the client speaks microversion `1.minor` or a later one.
    func has(_ minor: Int) -> Bool { version.map { $0.minor >= minor } ?? true }
}

extension Reply {
    var isDated: Bool { headers.contains { $0.name == "Last-Modified" } }

    func modified(at seconds: Int) -> Reply {
        Reply(
            status, body,
            headers: headers + [("Last-Modified", String(decoding: HTTPDate.text(seconds), as: UTF8.self))])
    }
}

extension Fault {
    /// The same with an error code, which clients see behind `placement.`.
    func coded(_ code: String) -> Fault {
        var fault = self
        fault.name = code
        return fault
    }
}
