import Daemon
import NIOCore
import StorageWire

/// Removes the segments of large objects that are gone already (`LeftSegments`).
extension AccountReaper {
    private static let notesPage = 64
    private static let segmentsAtOnce = 8

    private var leftSegments: TableTarget { table(LeftSegments.container, in: LeftSegments.account) }

    func reapSegments(on device: UInt16) async {
        guard await isResponsible(for: leftSegments, on: device) else { return }
        var next: [UInt8]? = []
        while let marker = next {
            let notes = leftSegments
            guard let page = await page(of: notes, after: marker, limit: Self.notesPage) else { return }
            await loop.runSteps(page.rows.count, width: 1, pacedBy: control) { [self] index in
                await reapSegments(of: page.rows[index], in: notes)
            }
            next = page.next
        }
    }

    /// Removes the segments of one manifest, and then its note. What cannot be removed is left for the next pass.
    private func reapSegments(of note: TableRow, in notes: TableTarget) async {
        guard let segments = await segments(of: note, in: notes) else { return }
        var isAnyLeft = false
        await loop.runSteps(segments.count, width: Self.segmentsAtOnce, pacedBy: control) { [self] index in
            // An object that is newer than the note is not one of its segments.
            if await !remove(segment: segments[index], at: note.timestamp) { isAnyLeft = true }
        }
        if !isAnyLeft { _ = await remove(note, from: notes) }
    }

    /// Returns whether the segment is done. A locked one stays, and counts as done.
    private func remove(segment: ObjectTarget, at timestamp: Timestamp) async -> Bool {
        guard !isStopped else { return false }
        do {
            if try await loop.records.find(segment)?.head.isLocked(by: loop.timestamps) == true { return true }
            _ = try await loop.records.delete(segment, at: timestamp)
            _ = control.step(1)
            return true
        } catch {
            note(error, table(segment.container, in: segment.account))
            return false
        }
    }

    /// The segments that a note names: none if their container is gone, and `nil` if that cannot be established now.
    private func segments(of note: TableRow, in notes: TableTarget) async -> [ObjectTarget]? {
        guard !isStopped else { return nil }
        guard let (account, objects) = await read(note, in: notes), let first = objects.first else {
            self.note(OperationError(StorageFailure(.corrupt, "which segments are left can't be read")), notes)
            return nil
        }
        let container = table(first.container, in: account)
        do {
            let state = try await loop.replicas.read(container)
            guard state.isLive, let policy = state.head?.policy else { return [] }
            let targets = objects.compactMap { target($0.object, policy: policy, in: container) }
            return targets.count == objects.count ? targets : nil
        } catch {
            self.note(error, container)
            return nil
        }
    }

    private func read(_ note: TableRow, in notes: TableTarget) async -> (account: [UInt8], segments: [SegmentObject])? {
        guard let target = target(note.name, policy: note.policy, in: notes),
            let stored = try? await loop.records.open(target),
            let manifest = await stored.readAll(),
            let account = LeftSegments.account(in: stored.head),
            let segments = LeftSegments.objects(in: Array(manifest.readableBytesView))
        else { return nil }
        return (account, segments)
    }
}
