import CloudBackups
import Cryptography
import Daemon
import Encoding
import Synchronization
package import VolumeBackups

/// The large objects of one part at a backup target. They are compressed, and encrypted with the target's key.
package struct PartObjects: Sendable {
    /// With its framing and its encryption, an object this large stays below what a target's client reads.
    package static let maxBytes = 15 << 20
    /// How many requests are under way at once, because one would leave a distant target idle.
    package static let batchSize = 4

    private let archive: OffsiteArchive
    private let folder: String

    /// Before each chunk: its hash in hexadecimal, and its stored length.
    private static let (hashLength, headerLength) = (64, 68)

    package init(_ part: String, at endpoint: RemoteEndpoint) throws {
        archive = try OffsiteArchive(endpoint)
        folder = "cloud-backups/objects/\(part)/"
    }

    /// In ascending order.
    package func names() throws -> [String] {
        var names: [String] = []
        try archive.repository.forEachPage(prefix: folder) { names += $0 }
        return names
    }

    /// A name for some contents that does not tell the target whether it knows them.
    package func opaqueName(for identity: String) -> String {
        let key = Array((archive.endpoint.key?.text ?? "").utf8)
        let code = MessageAuthenticator(key: key).code(Array((folder + identity).utf8))
        return String(decoding: ByteText.hex(Array(code.prefix(16))), as: UTF8.self)
    }

    package func write(_ name: String, _ bytes: [UInt8]) throws {
        var stored: [UInt8] = []
        for start in stride(from: 0, to: bytes.count, by: Chunk.size) {
            let contents = Array(bytes[start..<min(bytes.count, start + Chunk.size)])
            let chunk = Chunk.encode(contents)
            stored.append(contentsOf: ChunkHash(of: contents).hex.utf8)
            withUnsafeBytes(of: UInt32(chunk.count).bigEndian) { stored.append(contentsOf: $0) }
            stored.append(contentsOf: chunk)
        }
        try archive.repository.put(folder + name, stored)
    }

    /// Throws `BackupError.damaged` if the object is missing or damaged.
    package func read(_ name: String) throws -> [UInt8] {
        let damaged = BackupError.damaged("The object \(folder + name) at the backup target is missing or damaged.")
        let found = try archive.repository.get(folder + name) { stored in
            var contents: [UInt8] = []
            var rest = stored[...]
            while !rest.isEmpty {
                let header = rest.prefix(Self.headerLength)
                let length: Int = header.dropFirst(Self.hashLength).reduce(0) { $0 << 8 | Int($1) }
                guard let hash = ChunkHash(hex: String(decoding: header.prefix(Self.hashLength), as: UTF8.self))
                else { throw damaged }
                rest = rest.dropFirst(Self.headerLength)
                contents += try Chunk.decode(Array(rest.prefix(length)), expecting: hash)
                rest = rest.dropFirst(length)
            }
            return contents
        }
        guard let found else { throw damaged }
        return found
    }

    /// Returns false if a lock keeps the object.
    @discardableResult
    package func remove(_ name: String) throws -> Bool {
        do { try archive.repository.delete(folder + name) } catch BackupError.locked { return false }
        return true
    }

    /// Whether the object's lock lasts until then, in seconds since 1970.
    package func isLocked(_ name: String, until date: Int64) throws -> Bool {
        try archive.repository.locks?.end(of: folder + name) ?? 0 >= date
    }

    /// Locks the first of these last, so that its lock vouches for the others. Returns false if it has been stopped.
    package func lock(_ names: [String], until date: Int64, goesOn: () -> Bool) throws -> Bool {
        var rest = names[...]
        while !rest.isEmpty {
            guard goesOn() else { return false }
            let batch = Array(rest.suffix(max(1, min(Self.batchSize, rest.count - 1))))
            _ = try Self.inParallel(batch) { name in
                _ = try archive.repository.locks?.extend(folder + name, until: date)
            }
            rest = rest.dropLast(batch.count)
        }
        return true
    }

    /// Runs `work` for each input of a batch on a thread of its own, and waits for all.
    package static func inParallel<Input: Sendable, Output: Sendable>(
        _ inputs: [Input], _ work: @escaping @Sendable (Input) throws -> Output
    ) throws -> [Output] {
        let outcomes = inputs.map { _ in Outcome<Output>() }
        var threads: [ServiceThread] = []
        for (input, outcome) in zip(inputs, outcomes) {
            let run: @Sendable () -> Void = { outcome.set(Result { try work(input) }) }
            // A thread that cannot be started only costs time.
            if let thread = try? ServiceThread(named: "copy transfer", run) { threads.append(thread) } else { run() }
        }
        for thread in threads { thread.join() }
        return try outcomes.compactMap { try $0.result?.get() }
    }

    /// When the copies of these clouds that the target has were made, in seconds since 1970.
    package func timesOfCopies(of clouds: [String]) throws -> [Int64] {
        try archive.entries().filter { clouds.contains($0.cloud) }.map(\.name.time)
    }
}

private final class Outcome<Value: Sendable>: Sendable {
    private let stored = Mutex<Result<Value, any Error>?>(nil)

    var result: Result<Value, any Error>? { stored.withLock { $0 } }
    func set(_ result: Result<Value, any Error>) { stored.withLock { $0 = result } }
}
