import Access
import Glibc
import HTTPServer
import Identity
import NIOCore
import PlatformKit
import Ring

/// OpenStack's identity service, without the network.
enum IdentityBenchmarks {
    static let all = [
        Benchmark("identity.known-token", "finding out for the store whose token it is, which it has seen before") {
            workspace in
            let (service, token) = try signIn(in: workspace)
            let tokens = service.tokens
            let now = UInt64(time(nil))
            let text = Array(token.utf8)
            return Workload { operations in
                var sum: UInt64 = 0
                for _ in 0..<operations {
                    guard let identity = tokens.verify(text, now: now) else {
                        throw BenchmarkFailure("the token is not accepted")
                    }
                    sum &+= UInt64(identity.user.count)
                }
                return sum
            }
        },
        Benchmark("identity.new-token", "making a token for somebody who has another one") { workspace in
            let (service, token) = try signIn(in: workspace)
            let route = try route(of: service)
            let method: JSONValue = ["methods": ["token"], "token": ["id": .string(token)]]
            let body: JSONValue = ["auth": ["identity": method, "scope": ["project": ["id": "admin"]]]]
            return Workload { operations in
                var sum: UInt64 = 0
                for _ in 0..<operations { sum &+= UInt64(try issue(body, by: route).utf8.count) }
                return sum
            }
        },
    ]

    private static func signIn(in workspace: Workspace) throws -> (IdentityService, token: String) {
        let directory = try workspace.makeDirectory("identity")
        let service = try IdentityService(
            path: "\(directory)/identity.db", keys: try FernetKeys(directory: "\(directory)/keys"),
            secrets: try FernetKeys(directory: "\(directory)/secrets"),
            ask: { _ in throw BenchmarkFailure("nobody is to be asked") }
        ) { Int64(time(nil)) }
        try service.bootstrap(
            password: "secret", places: [.init(type: "identity", name: "keystone", url: "http://here/identity/v3")])
        let user: JSONValue = ["name": "admin", "domain": ["id": "default"], "password": "secret"]
        let identity: JSONValue = ["methods": ["password"], "password": ["user": user]]
        return (service, try issue(["auth": ["identity": identity]], by: try route(of: service)))
    }

    private static func route(of service: IdentityService) throws -> Route {
        let route = service.service.routes.first { $0.method == "POST" && $0.path == "/v3/auth/tokens" }
        guard let route else { throw BenchmarkFailure("there is no such route") }
        return route
    }

    private static func issue(_ body: JSONValue, by route: Route) throws -> String {
        var parser = HTTPRequestParser()
        parser.feed(ByteBuffer(string: "POST /identity/v3/auth/tokens HTTP/1.1\r\nHost: here\r\n\r\n"))
        guard case .head(let head)? = parser.next() else { throw BenchmarkFailure("there is no request") }
        let reply = try route.handler(Call(head: head, body: body, base: "http://here/identity"))
        guard let token = reply.headers.first(where: { $0.name == "X-Subject-Token" }) else {
            throw BenchmarkFailure("no token: \(reply)")
        }
        return token.value
    }
}
