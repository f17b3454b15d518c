import Daemon
import Logging
import NIOCore
import StorageWire

/// Holds the storage port of a node that is not a member yet. It reports its id, and neither votes nor stores.
final class EmptyNodeListener: StorageHandler {
    private let id: [UInt8]

    private init(id: [UInt8]) { self.id = id }

    /// Listens while `body` runs, for those who have `identity`.
    static func run<Value>(
        id: [UInt8], identity: ClusterIdentity, places: MemberPlaces, process: ServerProcess,
        _ body: () throws -> Value
    ) throws -> Value {
        let server: StorageServer
        do {
            // Members keep calling a node that has lost its data, and refusing them is no news.
            server = try StorageServer.start(
                host: places.listen, port: places.storagePort, group: process.group, handler: EmptyNodeListener(id: id),
                credentials: try identity.wireCredentials(), node: String(decoding: id, as: UTF8.self),
                logger: Logger(label: "peers") { _ in SwiftLogNoOpLogHandler() }
            ).wait()
        } catch {
            throw CommandError("can't listen on \(places.listen):\(places.storagePort) for other nodes: \(error)")
        }
        defer { try? server.close(within: .milliseconds(100)).wait() }
        return try body()
    }

    func handle(_ request: StorageRequest, call: ServerCall) {
        guard case .readMap = request else { return call.reply(.failed(StorageFailure(.busy, "the node is joining"))) }
        call.reply(.mapStanding(MapStanding(node: id, version: 0, clock: WallClock.system.ticks)))
    }

    func ended(_ call: ServerCall) {}
}
