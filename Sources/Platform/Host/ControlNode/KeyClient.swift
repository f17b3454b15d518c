import HTTPClient
import JSON
import PlatformKit
import Synchronization

/// Reads and writes `DatabaseKeys` through etcd's v2 API, which Patroni uses too. Calls block for a few seconds at most.
final class KeyClient: Sendable {
    /// A key with its value, or a directory.
    private struct Node: Decodable {
        let key, value: String?
        let modifiedIndex: Int?
        let nodes: [Node]?
    }

    private let client: HTTPClient
    private let members: @Sendable () -> [ControlMember]
    /// The member that has responded last.
    private let last = Mutex<ControlMember?>(nil)

    /// - Parameter members: in the order in which they are asked.
    init(_ directory: ControlDirectory, members: @escaping @Sendable () -> [ControlMember]) {
        var configuration = HTTPClientConfiguration(caFile: directory.authorityFile, proxies: .direct)
        configuration.identityFile = directory.path + "/identity.pem"
        client = HTTPClient(configuration)
        self.members = members
    }

    /// Through a majority. Also returns the member that has responded.
    func read() throws -> (keys: DatabaseKeys, from: ControlMember) {
        for member in members() {
            guard let response = try? send("GET", "?recursive=true&quorum=true", to: member),
                response.isSuccess || response.status == 404
            else { continue }
            var keys = DatabaseKeys()
            var nodes = [try JSONValue(parsing: response.body)["node"]?.read(as: Node.self)].compactMap { $0 }
            while let node = nodes.popLast() {
                nodes += node.nodes ?? []
                guard let name = node.key, let value = node.value else { continue }
                keys.entries[String(name.dropFirst("/service/".count))] = .init(
                    value: value, index: node.modifiedIndex ?? 0)
            }
            last.withLock { $0 = member }
            return (keys, member)
        }
        throw ControlError("no majority of the control nodes responds")
    }

    /// Sets a key, or with `nil` deletes it. With `index`, it returns false and does nothing if the key has changed.
    @discardableResult
    func write(_ name: String, _ value: String?, ifAt index: Int? = nil) throws -> Bool {
        guard let member = last.withLock({ $0 }) ?? members().first else {
            throw ControlError("there is no control node")
        }
        let path = "/\(name.split(separator: "/").map { RequestTarget.encoded(String($0)) }.joined(separator: "/"))"
        let response = try send(
            value == nil ? "DELETE" : "PUT", path + (index.map { "?prevIndex=\($0)" } ?? ""), value, to: member)
        guard response.isSuccess || [404, 412].contains(response.status) else {
            throw ControlError(
                "etcd has refused a change: \(String(decoding: response.body.prefix(300), as: UTF8.self))")
        }
        return response.isSuccess
    }

    /// Whether a member's etcd responds, with or without a majority.
    func responds(_ member: ControlMember) -> Bool { (try? send("GET", url: member.etcdURL + "/version", nil)) != nil }

    private func send(_ method: String, _ path: String, _ value: String? = nil, to member: ControlMember) throws
        -> HTTPClientResponse
    {
        try send(method, url: member.etcdURL + "/v2/keys/service" + path, value)
    }

    private func send(_ method: String, url: String, _ value: String?) throws -> HTTPClientResponse {
        let form = value.map { _ in [(name: "Content-Type", value: "application/x-www-form-urlencoded")] } ?? []
        var request = try HTTPClientRequest(method, url: url, headers: form)
        request.connectTimeout = .seconds(1)
        request.idleTimeout = .seconds(2)
        return try client.send(
            request, body: value.map { .bytes(Array("value=\(RequestTarget.encoded($0))".utf8)) } ?? .none)
    }
}
