import CloudBackups
import Daemon
package import Images
package import JSON
package import PlatformKit
import Synchronization
import VolumeBackups

/// Copies the data of images to backup targets, and brings back first those that recovered servers use.
package final class ImageCopies: CopyPart {
    /// The one record of the part.
    private struct Record: StoredValue {
        /// The names of the stores, by their numbers.
        let stores: [String: String]
    }

    /// What this node has seen of a target, by the identities of images.
    private struct Seen {
        var copied: Set<String> = []
        var lockedUntil: [String: Int64] = [:]
        /// Where the verification of an image goes on.
        var nextPiece: [String: Int] = [:]
    }

    package let name = "images"
    package let title = "images"

    private let contents: ImageContents
    private let world: World
    private let pieceSize: Int
    private let isEnabled: @Sendable () throws -> Bool
    private let report: @Sendable (String) -> Void
    private let turns: CopyTurns
    /// By the address of the target.
    private let seen = Mutex<[String: Seen]>([:])

    /// In nanoseconds. Then other targets and parts get their turns.
    private static let maxTurn: UInt64 = 300_000_000_000

    /// - Parameter report: shows the progress of a command.
    package init(
        _ contents: ImageContents, world: World, pieceSize: Int = PartObjects.maxBytes,
        isEnabled: @escaping @Sendable () throws -> Bool, report: @escaping @Sendable (String) -> Void
    ) {
        self.contents = contents
        self.world = world
        self.pieceSize = pieceSize
        self.isEnabled = isEnabled
        self.report = report
        turns = CopyTurns("images", world: world) { try contents.lease($0) }
    }

    /// The part that brings the other images back, once the servers run.
    package var unused: any CopyPart { UnusedImages(copies: self) }

    // MARK: Copying

    package func changeMark() throws -> String { try contents.active().map(\.id).joined() }

    package func export(for place: PartPlace, write: (JSONValue) throws -> Void) throws {
        let stores = Dictionary(contents.stores.map { ("\($0.number)", $0.name) }) { first, _ in first }
        try write(Record(stores: stores).stored)
    }

    package func sendObjects(to place: PartPlace, goesOn: () -> Bool) throws {
        try turns.take(at: place, goesOn: goesOn) {
            let images = try isEnabled() ? contents.active() : []
            return CopyTurns.Job(mark: images.map(\.id).joined()) { [self] in try send(images, to: place, goesOn: $0) }
        }
    }

    private func send(_ images: [ImageContents.Item], to place: PartPlace, goesOn: () -> Bool) throws -> Bool {
        let end = place.isRequested ? UInt64.max : world.monotonic.nanoseconds + Self.maxTurn
        let clouds = [place.cloud] + place.ancestors
        var pieces = try ImagePieces(at: place.endpoint, pieceSize: pieceSize)
        let present = Set(images.filter { pieces.has($0.identity, size: $0.size, among: clouds) }.map(\.identity))
        update(place) { seen in
            seen.copied = present
            seen.lockedUntil = seen.lockedUntil.filter { present.contains($0.key) }
            seen.nextPiece = seen.nextPiece.filter { present.contains($0.key) }
        }
        // First, so that a full target gets room. A command leaves it to the nodes, which know the retention.
        let owned = [place.cloud] + place.predecessors
        var failures: [String] = []
        do {
            if !place.isRequested { try pieces.prune(keeping: images, of: owned, now: seconds, goesOn: goesOn) }
        } catch let error as BackupError { failures.append("unused images cannot be deleted: \(error.message)") }
        for image in images {
            let isNew = !pieces.has(image.identity, size: image.size, among: clouds)
            do {
                if isNew {
                    if place.isRequested { report("Copying the image \(image.label) to \(place.target)") }
                    let isWhole = try pieces.send(image, as: clouds, read: contents.reader(of: image)) {
                        goesOn() && world.monotonic.nanoseconds < end
                    }
                    guard isWhole else { return false }
                }
                let names = pieces.holders(of: image.identity, size: image.size, among: clouds).compactMap(\.first)
                guard try lock(names, of: image, isNew: isNew, in: pieces.objects, at: place, goesOn: goesOn) else {
                    return false
                }
                update(place) { $0.copied.insert(image.identity) }
            } catch let error as BackupError { throw error } catch {
                // One that cannot be read holds up no other, and one that has been deleted is no failure.
                if try contents.active().contains(image) { failures.append("\(image.label): \(Finding.reason(error))") }
            }
            guard world.monotonic.nanoseconds < end else { return false }
        }
        let isVerified = try verify(images, in: &pieces, at: place) { goesOn() && world.monotonic.nanoseconds < end }
        guard failures.isEmpty else { throw BackupError.unavailable(Finding.list(failures)) }
        return isVerified && goesOn()
    }

    /// Reads back the images that are due, and repairs them. Returns false if it has been stopped.
    private func verify(
        _ images: [ImageContents.Item], in pieces: inout ImagePieces, at place: PartPlace, goesOn: () -> Bool
    ) throws -> Bool {
        guard let interval = place.endpoint.verifySeconds, !place.isRequested else { return true }
        let clouds = [place.cloud] + place.ancestors
        for image in images where pieces.has(image.identity, size: image.size, among: clouds) {
            guard abs(seconds - pieces.lastVerification(of: image, by: place.cloud)) >= interval else { continue }
            var next: Int? = seen.withLock { $0[place.address]?.nextPiece[image.identity] ?? 0 }
            while let first = next {
                guard goesOn() else { return false }
                next = try pieces.verify(image, from: first, as: clouds, lockDate: place.endpoint.lockDate(at: seconds))
                {
                    try contents.reader(of: image)($0)
                }
                update(place) { [next] in $0.nextPiece[image.identity] = next }
            }
            try pieces.noteVerification(of: image, by: place.cloud, at: seconds)
        }
        return true
    }

    /// For as long as a copy of the database that is made now.
    private func lock(
        _ names: [String], of image: ImageContents.Item, isNew: Bool, in objects: PartObjects, at place: PartPlace,
        goesOn: () -> Bool
    ) throws -> Bool {
        guard let date = place.endpoint.lockDate(at: seconds), let first = names.first,
            seen.withLock({ $0[place.address]?.lockedUntil[image.identity] }) != date
        else { return true }
        if try isNew || !objects.isLocked(first, until: date) {
            guard try objects.lock(names, until: date, goesOn: goesOn) else { return false }
        }
        update(place) { $0.lockedUntil[image.identity] = date }
        return true
    }

    private var seconds: Int64 { world.now / Moment.second }

    private func update(_ place: PartPlace, _ change: (inout Seen) -> Void) {
        seen.withLock { change(&$0[place.address, default: Seen()]) }
    }

    package func lag(at place: PartPlace) throws -> Finding? {
        let copied = seen.withLock { $0[place.address]?.copied } ?? []
        let missing = try contents.active().filter { !copied.contains($0.identity) }
        guard !missing.isEmpty, try isEnabled() else { return nil }
        return Finding.problem(
            "images-not-copied",
            "The backup target \(place.target) lacks \(missing.count) image(s), which a recovery would lose: "
                + "\(Finding.list(missing.map(\.label))).",
            fix: "See the worker cloud-backup-objects in `ringfort workers`. `ringfort cloud backup create` copies "
                + "them at once, and `ringfort settings set cloud.backup-images no` copies none."
        ).about([place.target])
    }

    // MARK: Recovering

    package func prepare(_ copy: PartCopy, _ recovery: Recovery) throws {
        guard let json = try copy.records().first else { return }
        let record = try json.read(as: Record.self)
        let pieces = try ImagePieces(at: RemoteEndpoint(recovery.request.endpoint), pieceSize: pieceSize)
        recovery.images.stores = contents.stores
        recovery.images.formerStores = record.stores
        recovery.images.isAtTarget = { pieces.has($0, size: $1) }
    }

    /// The image service's own step has planned them, with their rows.
    package func plan(_ copy: PartCopy, _ recovery: Recovery) throws {}

    package func apply(_ copy: PartCopy, _ recovery: Recovery) throws -> [PartResult] {
        try restore(recovery, areUsed: true)
    }

    /// Returns those that have failed.
    fileprivate func restore(_ recovery: Recovery, areUsed: Bool) throws -> [PartResult] {
        let used = Set(recovery.plan.usedImages ?? [])
        let images = try contents.awaited().filter { used.contains($0.id) == areUsed }
        guard !images.isEmpty else { return [] }
        let pieces = try ImagePieces(at: RemoteEndpoint(recovery.request.endpoint), pieceSize: pieceSize)
        var failures: [PartResult] = []
        for (index, image) in images.enumerated() {
            report("Restoring the image \(image.label), \(image.size >> 20) MiB (\(index + 1) of \(images.count))")
            do { try contents.restore(image, from: pieces.stream(of: image)) } catch {
                var reason = (error as? BackupError)?.message ?? Finding.reason(error)
                if case BackupError.damaged = error {
                    reason +=
                        " No image is restored in part. To go on without it, run `openstack image delete \(image.id)`."
                }
                failures.append(PartResult("image", id: image.id, name: image.name, hasFailed: true, detail: reason))
            }
        }
        return failures
    }
}

/// The images that no server has to wait for. `ImageCopies` copies and plans them with the others.
private struct UnusedImages: CopyPart {
    let copies: ImageCopies

    var name: String { "unused-images" }
    var title: String { "images that no server uses" }
    var stage: CopyPartStage { .afterServers }

    func changeMark() -> String { "" }
    func export(for place: PartPlace, write: (JSONValue) throws -> Void) {}
    func plan(_ copy: PartCopy, _ recovery: Recovery) {}

    func apply(_ copy: PartCopy, _ recovery: Recovery) throws -> [PartResult] {
        try copies.restore(recovery, areUsed: false)
    }
}
