package import AuditLog
import CloudBackups
package import JSON
package import PlatformKit
import VolumeBackups

/// Copies the audit log to backup targets in packs, each with the batches that are new, and brings it back.
package final class AuditCopies: CopyPart {
    /// The one record of the part.
    private struct Record: StoredValue {
        /// The clouds whose packs can have the log, the most recent first.
        let clouds: [String]
    }

    /// `CLOUD.NUMBER.LATEST`. A cloud's packs sort in the order in which it has written them.
    private struct PackName {
        let text, cloud: String
        let number, latest: Int

        /// All numbers have as many digits.
        static let firstNumber = 1_000_000_001

        init(cloud: String, number: Int, latest: Int) {
            text = "\(cloud).\(number).\(latest)"
            self.cloud = cloud
            self.number = number
            self.latest = latest
        }

        init?(_ text: String) {
            let parts = text.split(separator: ".")
            guard parts.count == 3, let number = UInt32(parts[1]), let latest = Int(parts[2]) else { return nil }
            self.init(cloud: String(parts[0]), number: Int(number), latest: latest)
            guard self.text == text else { return nil }
        }
    }

    package let name = "audit-log"
    package let title = "audit log"
    package let stage = CopyPartStage.afterServers

    private let world: World
    private let maxPackBytes: Int
    private let archive: @Sendable () throws -> AuditArchive
    private let report: @Sendable (String) -> Void
    private let turns: CopyTurns

    /// - Parameters:
    ///   - maxPackBytes: the default leaves room for the description of the chains.
    ///   - report: shows the progress of a command.
    package init(
        world: World, maxPackBytes: Int = PartObjects.maxBytes - (3 << 20),
        archive: @escaping @Sendable () throws -> AuditArchive,
        lease: @escaping @Sendable (String) throws -> Lease?, report: @escaping @Sendable (String) -> Void
    ) {
        self.world = world
        self.maxPackBytes = maxPackBytes
        self.archive = archive
        self.report = report
        turns = CopyTurns("audit log", world: world, lease: lease)
    }

    private static func packs(in objects: PartObjects) throws -> [String: [PackName]] {
        Dictionary(grouping: try objects.names().compactMap { PackName($0) }, by: \.cloud)
    }

    /// Passes over those that are damaged.
    private static func newest(of packs: [PackName], in objects: PartObjects) throws -> AuditPack? {
        for pack in packs.reversed() {
            do { return try AuditPack(decoding: objects.read(pack.text)) } catch BackupError.damaged {}
        }
        return nil
    }

    // MARK: Copying

    /// A recovery reads all packs, also those that are newer than its copy. So new records need no new copy.
    package func changeMark() -> String { "" }

    package func export(for place: PartPlace, write: (JSONValue) throws -> Void) throws {
        try write(Record(clouds: [place.cloud] + place.ancestors.reversed()).stored)
    }

    package func sendObjects(to place: PartPlace, goesOn: () -> Bool) throws {
        try turns.take(at: place, goesOn: goesOn) {
            CopyTurns.Job(mark: "") { [self] in try send(to: place, goesOn: $0) }
        }
    }

    private func send(to place: PartPlace, goesOn: () -> Bool) throws -> Bool {
        let objects = try PartObjects(name, at: place.endpoint)
        let all = try Self.packs(in: objects)
        let earlier = all[place.cloud] ?? []
        let newest = try Self.newest(of: earlier, in: objects)
        // First, so that a full target gets room. The last pack says how far the copy has come.
        let expired = earlier.dropLast().filter { $0.latest < newest?.horizon ?? 0 }
        var refusal: BackupError?
        do { try remove(expired, from: objects, goesOn: goesOn) } catch let error as BackupError { refusal = error }

        let date = place.endpoint.lockDate(at: world.now / Moment.second)
        var number = earlier.last.map { $0.number + 1 } ?? PackName.firstNumber
        let isWhole = try archive().export(after: newest?.chains ?? [], maxBytes: maxPackBytes, goesOn: goesOn) {
            pack in
            let text = PackName(cloud: place.cloud, number: number, latest: pack.latest).text
            try objects.write(text, pack.encoded)
            number += 1
            if let date { _ = try objects.lock([text], until: date) { true } }
        }
        guard isWhole else { return false }

        let gone = Set(expired.map(\.text))
        let kept = earlier.map(\.text).filter { !gone.contains($0) }
        if let date, let first = kept.first, try !objects.isLocked(first, until: date) {
            guard try objects.lock(kept, until: date, goesOn: goesOn) else { return false }
        }
        // This cloud's own packs now have what it has recovered of theirs.
        for cloud in place.predecessors where cloud != place.cloud {
            guard let packs = all[cloud], try objects.timesOfCopies(of: [cloud]).isEmpty else { continue }
            try remove(packs, from: objects, goesOn: goesOn)
        }
        if let refusal { throw refusal }
        return goesOn()
    }

    private func remove(_ packs: [PackName], from objects: PartObjects, goesOn: () -> Bool) throws {
        for pack in packs where goesOn() { try objects.remove(pack.text) }
    }

    // MARK: Recovering

    /// A cloud's packs, with the chains that they have.
    private typealias Source = (cloud: String, packs: [PackName], chains: [AuditChain])

    /// An earlier cloud counts only if the later ones have not copied all that it had.
    private func sources(of copy: PartCopy, in objects: PartObjects) throws -> [Source] {
        let clouds = try copy.records().first.map { try $0.read(as: Record.self).clouds } ?? [copy.cloud]
        let all = try Self.packs(in: objects)
        var sources: [Source] = []
        for cloud in clouds {
            guard let packs = all[cloud], let chains = try Self.newest(of: packs, in: objects)?.chains else { continue }
            let heads = sources.flatMap(\.chains).map(\.head)
            let isCovered = chains.allSatisfy { chain in
                heads.contains { $0.chain == chain.head.chain && $0.sequence >= chain.head.sequence }
            }
            if !isCovered { sources.append((cloud, packs, chains)) }
        }
        return sources
    }

    package func plan(_ copy: PartCopy, _ recovery: Recovery) throws {
        guard recovery.request.projects == nil else {
            return recovery.note(.skipped, title, id: "", name: "", "its chains cannot be limited to projects")
        }
        let objects = try PartObjects(name, at: RemoteEndpoint(recovery.request.endpoint))
        guard let latest = try sources(of: copy, in: objects).flatMap(\.chains).map(\.latest).max() else {
            return recovery.note(.skipped, title, id: "", name: "", "the target has none of its records")
        }
        let time = Moment.text(Int64(latest) / Moment.second)
        recovery.note(.substituted, title, id: "", name: "", "has the records up to \(time)")
    }

    package func apply(_ copy: PartCopy, _ recovery: Recovery) throws -> [PartResult] {
        guard recovery.request.projects == nil else { return [] }
        let objects = try PartObjects(name, at: RemoteEndpoint(recovery.request.endpoint))
        var damage: [String] = []
        for source in try sources(of: copy, in: objects) {
            let archive = try self.archive()
            // First, so that no batch is ever there without its key.
            try archive.adopt(source.chains, renamed: recovery.renamed)
            let due = try archive.remaining(source.packs.map(\.text), of: source.cloud)
            for (index, pack) in due.enumerated() {
                if index % 100 == 0 { report("Restoring the audit log (\(index + 1) of \(due.count) packs)") }
                do { try archive.add(AuditPack(decoding: objects.read(pack))) } catch BackupError.damaged {
                    damage.append(pack)
                }
                if damage.isEmpty { try archive.noteAdded(pack, of: source.cloud) }
            }
        }
        guard !damage.isEmpty else { return [] }
        // No repetition would bring them back, so the recovery can still be complete.
        let detail = "\(damage.count) of its packs are damaged; `ringfort audit verify` shows what is missing"
        return [PartResult(title, name: "", detail: detail)]
    }
}
