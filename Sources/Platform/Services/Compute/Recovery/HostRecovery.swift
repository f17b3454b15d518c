import Logging
import PlatformKit
import SQL
import ServiceAPI

/// Restarts the servers of lost hosts elsewhere. Any node may run it: the API admits one evacuation of a server.
struct HostRecovery: Sendable {
    /// With the value `False`, a server stays where it is. Masakari uses the same key.
    static let metadataKey = "HA_Enabled"

    private let context: Context
    private let moves: OwnMoves

    init(context: Context) {
        self.context = context
        moves = OwnMoves(context: context)
    }

    static func restarts(_ metadata: [String: String]) -> Bool {
        metadata[metadataKey].flatMap { ValueDecoder.boolean($0) } ?? true
    }

    /// The servers that are still on lost hosts. The largest come first, while there is the most room.
    static func stranded(in rows: SQLConnection) throws -> [Server] {
        try Server.all(
            where: "deleted_at IS NULL AND host IN (SELECT name FROM compute_host WHERE lost_at IS NOT NULL) "
                + "ORDER BY ram DESC, number", in: rows)
    }

    /// Why a server is left where it is, whatever room there is; `nil` if it is to move.
    static func exemption(of server: Server) -> String? {
        guard restarts(server.metadata) else { return "it has \(metadataKey)=False" }
        // An operation that the loss has interrupted may have left a running server in ERROR.
        let wasRunning = server.vmState == .error && server.powerState == .running && server.launchedAt != nil
        return wasRunning || [.active, .paused, .stopped].contains(server.vmState) ? nil : "it is \(server.status)"
    }

    func run(goesOn: () -> Bool) throws {
        guard context.configuration.cluster.canDeclareHostsLost else { return }
        for server in try context.read(Self.stranded) where server.lastJobID == nil && goesOn() {
            guard Self.exemption(of: server) == nil, try moves.isDue(server),
                try moves.request(EvacuateRequest(), on: server)
            else { continue }
            context.logger.notice(
                "Restarting a server of a lost host",
                metadata: ["server": "\(server.id)", "host": "\(server.host ?? "")"])
        }
    }
}
