import Cryptography
import NIOCore
import PlatformKit
import SQL
import ServiceAPI
import VirtualDisk

/// Moves files of the log between a guest and the store. Calls block.
///
/// They are encrypted with a key that only the data volume and its backups have, so they are as safe as that volume, and
/// end with its key. Any node may do this at any time: a file that is stored twice does no harm.
struct ArchiveTransfer {
    /// Of one file, and of a part of it in a message.
    private static let (maxFileBytes, partBytes) = (20 << 20, 180 << 10)
    /// For how long one call goes on with further files.
    private static let maxMilliseconds = 5000

    let context: Context
    let instance: Instance
    private let guest: Guest

    init(_ instance: Instance, _ context: Context, _ requestID: String) throws {
        self.context = context
        self.instance = instance
        guest = try Guest(instance, context, requestID)
    }

    // MARK: From the guest

    /// Stores the guest's waiting files for some seconds. Returns whether more may wait.
    func fetch() throws -> Bool {
        let deadline = context.monotonic + Self.maxMilliseconds
        while context.monotonic < deadline {
            guard let first = try ignoring(404, body: { try guest.send(Agent.readArchive, Agent.ArchiveFile()) }) else {
                return false
            }
            guard [first.label, first.name].allSatisfy(Agent.isName) else { throw GuestAgentClient.malformed }
            let archive = try context.write(in: instance.projectID) { rows in
                try Archive.ensure(first.label, of: Instance.require(instance.id, in: rows), context, in: rows)
            }
            do { try store(first, in: archive) } catch {
                try change(archive) { $0.problem = Finding.reason(error) }
                throw error
            }
        }
        return true
    }

    private func store(_ first: Agent.ArchivePart, in archive: Archive) throws {
        // Only a base lets older files go, so this bounds the archive.
        guard archive.bytes - (archive.bases.last?.bytes ?? 0) < instance.size << 31 else {
            throw Fault(413, "The log since the last base backup is twice the size of the volume.")
        }
        var file = Agent.ArchiveFile(label: first.label, name: first.name)
        var (part, data) = (first, [UInt8]())
        while true {
            guard let bytes = ByteText.bytes(base64: Array(part.data.utf8)), !part.more || bytes.count >= 1 << 16,
                data.count + bytes.count <= Self.maxFileBytes
            else { throw GuestAgentClient.malformed }
            data += bytes
            guard part.more else { break }
            file.offset = data.count
            part = try guest.send(Agent.readArchive, file)
        }
        let name = archive.objectName(archive.files)
        let sealed = try Self.box(first.key).seal(Array(first.name.utf8) + [10] + data, context: Array(name.utf8))
        let objects = try context.configuration.archiveStore()
        // If the number is taken, by an interrupted attempt or another node, the file gets the next one.
        let isStored = try objects.put(name, ByteBuffer(bytes: sealed), if: .absent)
        let isKept = try change(archive) { current in
            if current.files == archive.files { current.bytes += sealed.count }
            current.files = max(current.files, archive.files + 1)
            current.problem = nil
        }
        guard isKept else { return try objects.delete([name]) }
        if isStored { try guest.send(Agent.dropArchive, file) }
    }

    /// Returns false if the archive has been deleted.
    @discardableResult
    private func change(_ archive: Archive, _ body: (inout Archive) -> Void) throws -> Bool {
        try context.write(in: archive.projectID) { rows in
            guard var current = try Archive.find(archive.id, in: rows) else { return false }
            body(&current)
            try current.update(in: rows)
            return true
        }
    }

    private static func box(_ key: String) throws -> SealedBox {
        guard let bytes = ByteText.bytes(hex: key.utf8), bytes.count == 32 else { throw GuestAgentClient.malformed }
        return SealedBox(key: bytes)
    }

    // MARK: To the guest

    /// Sends a recovering guest the files that it has room for, for some seconds. Returns whether it still recovers.
    func feed(from point: RecoveryPoint) throws -> Bool {
        let deadline = context.monotonic + Self.maxMilliseconds
        while context.monotonic < deadline {
            guard let recovery = try ignoring(404, body: { try guest.send(Agent.getRecovery, EmptyDocument()) }) else {
                return false
            }
            guard let number = recovery.number, number >= 0 else { break }
            // It ends as soon as the engine has reached the time.
            try ignoring(404) { try send(number, of: point, Self.box(recovery.key)) }
        }
        return true
    }

    private func send(_ number: Int, of point: RecoveryPoint, _ box: SealedBox) throws {
        guard let archive = try context.read({ try Archive.find(point.archiveID, in: $0) }) else {
            throw Fault.conflict("The archive has been deleted.")
        }
        let name = archive.objectName(number)
        let stored: ByteBuffer?
        do { stored = try context.configuration.archiveStore().get(name) } catch DiskError.corrupt {
            throw Fault.conflict("File \(number) of the archive is damaged.")
        } catch let error as DiskError {
            throw Fault(503, "The store is not available.", detail: "\(error)")
        }
        guard let stored else {
            guard number >= archive.files else { throw Fault.conflict("File \(number) of the archive is missing.") }
            try guest.send(Agent.writeRecovery, Agent.RecoveryPart(number: number))
            return
        }
        guard let plain = try? box.open(Array(stored.readableBytesView), context: Array(name.utf8)),
            let end = plain.firstIndex(of: 10)
        else { throw Fault.conflict("File \(number) of the archive is damaged.") }
        let data = plain[(end + 1)...]
        for offset in stride(from: 0, to: max(1, data.count), by: Self.partBytes) {
            let text = ByteText.base64(data.dropFirst(offset).prefix(Self.partBytes))
            let part = Agent.RecoveryPart(
                number: number, name: String(decoding: plain[..<end], as: UTF8.self), offset: offset,
                data: String(decoding: text, as: UTF8.self), more: offset + Self.partBytes < data.count)
            try guest.send(Agent.writeRecovery, part)
        }
    }
}
