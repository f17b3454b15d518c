import Daemon
import HTTPServer
import JSON
package import PlatformKit
import SQL

/// OpenStack's placement API: what resource providers have, and what consumers hold of it.
package struct PlacementService: Sendable {
    static let newest = Microversion(1, 39)

    private static let dialect = Dialect {
        $0.hasStrictTypes = true
        $0.unknownParameters = .refused
        $0.fault = { error in
            let place = error.use == .query ? "Invalid query string parameters" : "JSON does not validate"
            return .invalid("\(place) at '\(error.field)': \(error.reason)")
        }
    }

    package let service: Service
    /// What a project has in this service.
    package let holdings: ProjectHoldings
    private let database: Database

    /// `database` is the path of a file or the URL of a PostgreSQL schema.
    package init(
        database path: String, world: World = .system(), caller: @escaping @Sendable (_ token: String) throws -> Caller?
    )
        throws
    {
        database = try Database(path: path, migrations: Schema.migrations)
        holdings = .allocations(in: database)
        let routes = Routes(database: database, world: world).all
        var service = Service(
            name: "placement", routes: routes, dialect: Self.dialect, caller: caller, challenge: { _ in "Keystone" },
            fault: { [ErrorView($0, title: $1, call: nil)] })
        service.errors = [406, 415]
        service.versions = Microversions(of: "placement", Microversion(1, 0)...Self.newest)
        self.service = service
    }

    /// Changes whenever a backup is due.
    package func changeMark() throws -> String { try database.changeMark() }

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
            let isDated = reply.headers.contains { $0.name == "Last-Modified" }
            if call.has(15), method == "GET" || reply.body != nil || isDated {
                reply.headers.append(("Cache-Control", "no-cache"))
                if !isDated { reply.headers.append(lastModified(world.seconds)) }
            }
            return reply
        } catch let fault as Fault where fault.status < 500 && call.version != nil {
            let title = "\(HTTPStatus(rawValue: fault.status).reason)"
            return [ErrorView(fault, title: title, call: call)].reply(to: call, status: fault.status, in: nil)
        }
    }
}

/// An error. A body has a list of one.
private struct ErrorView: Document {
    static let envelope: Envelope = "error"

    var status = 0
    var title = ""
    var detail = ""
    @Field(.omitsNil) var requestID: String?
    @Field([.since(23), .omitsNil]) var code: String?
    @Field(.omitsNil) var minVersion: String?
    @Field(.omitsNil) var maxVersion: String?
}

extension ErrorView {
    init(_ fault: Fault, title: String, call: Call?) {
        self.init()
        self.title = title
        status = Int(fault.status)
        detail = fault.message
        if let call {
            requestID = call.id
            code = "placement.\(fault.name ?? "undefined_code")"
        } else if fault.status == 406 {
            minVersion = "1.0"
            maxVersion = "\(PlacementService.newest)"
        }
    }
}

extension World {
    /// Seconds since 1970.
    var seconds: Int { Int(clock.seconds) }
}

extension Call {
    /// Whether the client speaks microversion `1.minor` or a later one.
    func has(_ minor: Int) -> Bool { version.map { $0.minor >= minor } ?? true }

    /// A view with the time of its last change in seconds, and with its path if it is new.
    func response<View>(_ view: View, status: UInt16? = nil, modified: Int? = nil, location: String? = nil)
        -> FullResponse<View>
    {
        var headers: [(name: String, value: String)] = []
        if let modified, has(15) { headers.append(lastModified(modified)) }
        if let location { headers.append(("Location", base + location)) }
        return FullResponse(view, status: status, headers: headers)
    }
}

private func lastModified(_ seconds: Int) -> (name: String, value: String) {
    ("Last-Modified", String(decoding: HTTPDate.text(seconds), as: UTF8.self))
}

extension Fault {
    /// The same with an error code, which clients see behind `placement.`.
    func coded(_ code: String) -> Fault {
        var fault = self
        fault.name = code
        return fault
    }
}
