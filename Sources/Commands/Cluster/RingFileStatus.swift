import ClusterMap
import Daemon
import Encoding
import JSON
import NIOCore
import Ring
import StorageWire

/// How far a store of ring files has come in its upgrade. Each process takes the level from its own `cluster.json`.
struct RingFileStatus {
    /// By name. `nil` for a storage process that does not respond.
    private let processes: [(name: String, formats: ProcessFormats?)]
    /// Of the directory that the command was given.
    let formats: FormatLevel

    /// Asks the storage processes in the rings, which also know the proxies.
    init(_ directory: ClusterDirectory) throws {
        let identity = try directory.open()
        let client = try NodeClient(identity: identity)
        defer { client.close() }
        let rings = try directory.ringFiles()
        let devices = ([rings.account, rings.container] + rings.objects).flatMap { $0.devices.compactMap { $0 } }
        let replies = Dictionary(devices.map { ("storage \($0.ip):\($0.port)", $0) }) { first, _ in first }
            .mapValues { client.begin(.nodeCall(ProcessFormats.Report.request), host: $0.ip, port: $0.port) }
        var found: [String: ProcessFormats?] = [:]
        for (name, reply) in replies {
            let report = Self.report(in: try reply.wait())
            found[name] = .some(report?.own)
            for (number, formats) in report?.proxies ?? [:] { found["proxy \(number)"] = formats }
        }
        processes = found.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
        formats = identity.formats
    }

    private static func report(in reply: StorageReply) -> ProcessFormats.Report? {
        if case .nodeCall(let bytes) = reply { return ProcessFormats.Report(decoding: bytes) }
        if case .failed(let failure) = reply, failure.reason == .refused { return .init(own: .unannounced) }
        return nil
    }

    /// Whether this directory or a process allows this version's formats.
    private var isBegun: Bool { formats >= .current || processes.contains { $0.formats?.written == .current } }
    private var isFinished: Bool { formats >= .current && waiting.isEmpty }

    /// The processes that are not known to write this version's formats.
    private var waiting: [String] { processes.filter { $0.formats?.written != .current }.map(\.name) }

    /// One phrase for each process that is not known to run this version.
    var obstacles: [String] {
        processes.compactMap { name, formats in
            guard let formats else { return "\(name) is unreachable" }
            return formats.known == .current ? nil : "\(name) runs \(formats.known)"
        }
    }

    var json: JSONValue {
        let rows = processes.map { name, formats -> JSONValue in
            JSONValue(fields: [
                "name": name, "version": formats.map { "\($0.known)" }, "format_level": formats?.written.rawValue,
            ])
        }
        return JSONValue(fields: [
            "version": "\(FormatLevel.current)", "finished": isFinished, "format_level": formats.rawValue,
            "rollback_possible": !isBegun, "obstacles": obstacles, "processes": rows,
        ])
    }

    var table: [String] {
        let rows = processes.map { [$0, $1?.known.description ?? "unreachable"] }
        return TextTable(rows: [["PROCESS", "VERSION"]] + rows).lines
    }

    var summary: String {
        if isFinished { return UpgradeCommand.finished }
        if formats >= .current {
            return "This cluster.json allows the formats of \(formats). A rollback is not possible.\n"
                + "Copy it to every machine, and then restart these one at a time: \(waiting.joined(separator: ", "))."
        }
        let rollback = isBegun ? "A rollback is not possible." : "You can roll back to \(formats)."
        return "The upgrade to \(FormatLevel.current) is not finished. \(rollback)\n" + UpgradeCommand.advice(obstacles)
    }
}
