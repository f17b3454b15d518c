package import Daemon
package import LocalNode

/// What operators changed about the background workers: `DIR/workers.json`.
package struct WorkerSettingsFile {
    private struct Worker: Codable {
        let name: String
        let paused: Bool
        let pace: UInt64?
    }

    private struct Contents: Codable { let workers: [Worker] }

    private static let maximumFile = 1 << 16
    private static let version = 1

    private let file: JSONFile

    package init(_ directory: ClusterDirectory) {
        file = JSONFile(directory.file("workers.json"), version: Self.version, advice: "Remove it to use the defaults")
    }

    /// The workers of a process, which has none yet, and their settings of the last time.
    package func registry() throws -> WorkerRegistry {
        WorkerRegistry(settings: try read()) { try write($0) }
    }

    private func read() throws -> [String: KeptWorkerSettings] {
        var settings: [String: KeptWorkerSettings] = [:]
        for worker in try file.read(Contents.self, limit: Self.maximumFile)?.workers ?? [] {
            settings[worker.name] = KeptWorkerSettings(isPaused: worker.paused, pace: worker.pace.map { Int64($0) })
        }
        return settings
    }

    private func write(_ settings: [String: KeptWorkerSettings]) throws {
        let workers = settings.sorted { $0.key < $1.key }.map { name, settings in
            Worker(name: name, paused: settings.isPaused, pace: settings.pace.map { UInt64(clamping: $0) })
        }
        try AtomicFile.write(file.encode(Contents(workers: workers)), to: file.path)
    }
}

extension WorkerSettingsFile: Sendable {}
