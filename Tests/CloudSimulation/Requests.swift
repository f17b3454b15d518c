import JSON
import NIOCore
import PlatformKit
import TestWorld

@testable import Compute

/// What a user of the cloud does. Only the `new` functions wait for their result.
extension SimulatedCloud {
    static let project = "project"

    static var user: Caller {
        let named = Caller.Named(id: project, name: project)
        return Caller(
            user: named, domain: named, scope: .project(named, domain: named), roles: ["admin", "member", "reader"])
    }

    @discardableResult
    func send(
        _ service: String, _ method: String, _ path: String, _ body: JSONValue = .null,
        query: [(name: String, value: String)] = [], upload: (() throws -> ByteBuffer?)? = nil, minor: Int = 85
    ) throws -> JSONValue {
        guard let local = node.services[service] else { throw Fault.ending }
        if method != "GET" { trace("request: \(method) \(path) \(body.text)") }
        let reply = try local.send(
            method, path.split(separator: "/").map { String($0) }, query: query,
            version: service == "compute" ? Microversion(2, minor) : nil, body: body, upload: upload,
            as: Self.user, requestID: "request", isByService: false)
        return reply.body ?? .null
    }

    /// Returns the id of what the request has made.
    @discardableResult
    func create(_ service: String, _ path: String, _ name: String, _ fields: JSONValue) throws -> String {
        try send(service, "POST", path, .object([JSONMember(name, fields)]))[name]?["id"]?.string ?? ""
    }

    func act(on server: String, _ action: String, _ arguments: JSONValue = .null, minor: Int = 85) throws {
        try send(
            "compute", "POST", "v2.1/servers/\(server)/action", .object([JSONMember(action, arguments)]), minor: minor)
    }

    func act(onVolume volume: String, _ action: String, _ arguments: JSONValue) throws {
        try send("volume", "POST", "v3/volumes/\(volume)/action", .object([JSONMember(action, arguments)]))
    }

    func new(_ kind: String, _ fields: JSONValue) throws -> String {
        let id = try create("volume", "v3/\(kind)s", kind, fields)
        try finishOperations()
        return id
    }

    func newImage(properties: [JSONMember] = []) throws -> String {
        let fields: JSONValue = [
            "name": "image", "disk_format": "raw", "container_format": "bare", "visibility": "public",
        ]
        let id = try send("image", "POST", "v2/images", fields.with(properties)).field("id")
        var bytes: ByteBuffer? = ByteBuffer(repeating: 7, count: 4096)
        try send("image", "PUT", "v2/images/\(id)/file", upload: { bytes.take() })
        return id
    }

    func newNetwork() throws -> String {
        let id = try create("networking", "v2.0/networks", "network", ["name": "network"])
        try create(
            "networking", "v2.0/subnets", "subnet", ["network_id": .string(id), "cidr": "10.0.0.0/24", "ip_version": 4])
        return id
    }

    func server(_ id: String) throws -> Server {
        guard let server = try servers().first(where: { $0.id.text == id }) else { throw Fault.missing("server", id) }
        return server
    }

    /// Tells the cloud that a host is down, or no longer, without waiting for its heartbeat to expire.
    func force(_ host: String?, down: Bool) throws {
        let id = try readCompute { try Host.find(named: host, in: $0)?.id.text } ?? ""
        _ = try withoutFaults { try send("compute", "PUT", "v2.1/os-services/\(id)", ["forced_down": .bool(down)]) }
    }

    /// Brings back the host that is down, or else loses one: with its guests, or only cut off from the others.
    func toggleHost(mayLosePower: Bool = true) throws {
        if let node = nodes.first(where: { !$0.isUp }) {
            trace("host \(node.name) is back")
            try node.start()
            return try force(node.name, down: false)
        }
        let node = nodes[time.random(below: nodes.count)]
        let losesPower = mayLosePower && time.random(below: 2) == 0
        trace("host \(node.name) \(losesPower ? "loses its power" : "is cut off")")
        try node.kill()
        if losesPower { node.host.crashGuests() }
        try force(node.name, down: true)
    }

    /// Throws a `Fault` if there is nothing to choose from.
    func pick<Item>(_ items: [Item]) throws -> Item {
        guard !items.isEmpty else { throw Fault.invalid("There is none.") }
        return items[time.random(below: items.count)]
    }

    /// At one in so many checkpoints each: a failure, lost leases, and a crash.
    func randomFaults(oneIn count: Int) -> (Checkpoint, SimulatedNode) throws -> Void {
        { [time] point, node in
            switch time.random(below: count) {
            case 0: if !point.isUndoing { throw Fault(500, "Injected.") }
            case 1: try node.loseLeases()
            case 2:
                try node.kill()
                try node.start()
                throw Fault.ending
            default: break
            }
        }
    }
}

/// A cloud with what every server needs.
struct Tenant {
    let cloud: SimulatedCloud
    let image: String
    let network: String

    init(seed: UInt64, nodes: [String] = ["a", "b"], imageProperties: [JSONMember] = []) throws {
        cloud = try SimulatedCloud(seed: seed, nodes: nodes)
        image = try cloud.newImage(properties: imageProperties)
        network = try cloud.newNetwork()
    }

    /// With a local root disk, or else with a new volume as its root disk.
    @discardableResult
    func launch(fromVolume: Bool = false, attaching volume: String? = nil, with more: JSONValue = [:]) throws -> String
    {
        var mappings: [JSONValue] = []
        if fromVolume {
            mappings.append([
                "source_type": "image", "destination_type": "volume", "uuid": .string(image), "volume_size": 1,
                "boot_index": 0, "delete_on_termination": true,
            ])
        }
        if let volume {
            mappings.append(["source_type": "volume", "destination_type": "volume", "uuid": .string(volume)])
        }
        let fields: JSONValue = [
            "name": "server", "flavorRef": "1", "imageRef": .string(fromVolume ? "" : image),
            "networks": [["uuid": .string(network)]], "block_device_mapping_v2": .array(mappings),
        ]
        return try cloud.create("compute", "v2.1/servers", "server", fields.with(more.members ?? []))
    }

    /// An active server, after these actions.
    func newServer(after actions: [String: JSONValue] = [:], fromVolume: Bool = false, attaching volume: String? = nil)
        throws -> String
    {
        let id = try launch(fromVolume: fromVolume, attaching: volume)
        try cloud.finishOperations()
        for (action, arguments) in actions {
            try cloud.act(on: id, action, arguments)
            try cloud.finishOperations()
        }
        return id
    }

    func newVolume() throws -> String { try cloud.new("volume", ["size": 1]) }
}

extension JSONValue {
    func field(_ name: String) -> String { self[name]?.string ?? "" }
    func items(_ name: String) -> [JSONValue] { self[name]?.array ?? [] }
}
