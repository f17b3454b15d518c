import Daemon
import NIOCore
import StorageWire

/// Removes the segments of large objects that are gone already (`LeftSegments`).
extension AccountReaper {
    private static let notesPage = 64
    private static let segmentsAtOnce = 8

    func reapSegments(from device: UInt16) -> EventLoopFuture<Void> {
        let notes = table(LeftSegments.container, in: LeftSegments.account)
        guard !isStopped, let place = notes.primaries.firstIndex(of: device) else { return done }
        return notes.isHeld(loop, before: place).flatMap { [self] isHeld in isHeld ? done : reapSegments(after: []) }
    }

    private func reapSegments(after marker: [UInt8]) -> EventLoopFuture<Void> {
        let notes = table(LeftSegments.container, in: LeftSegments.account)
        return page(of: notes, after: marker, limit: Self.notesPage).flatMap { [self] page in
            guard let page else { return done }
            return BoundedTasks.run(page.rows.count, width: 1, on: eventLoop, pause: control.timeToNextStep) {
                [self] in reapSegments(of: page.rows[$0], in: notes)
            }.flatMap { [self] in page.next.map { reapSegments(after: $0) } ?? done }
        }
    }

    /// Removes what one manifest names, and then the note of it. What can't be removed is left for the next pass.
    private func reapSegments(of note: TableRow, in notes: TableTarget) -> EventLoopFuture<Void> {
        segments(of: note, in: notes).flatMap { [self] segments in
            guard let segments else { return done }
            var isAnyLeft = false
            return BoundedTasks.run(
                segments.count, width: Self.segmentsAtOnce, on: eventLoop, pause: control.timeToNextStep
            ) { [self] in
                // What is newer than the note is none of them.
                remove(segments[$0], at: note.timestamp).assumeIsolated().map { if !$0 { isAnyLeft = true } }
                    .nonisolated()
            }.assumeIsolated().flatMap { [self] in
                isAnyLeft ? done : remove(note, from: notes).map { _ in }
            }.nonisolated()
        }
    }

    /// A locked segment stays, and counts as done.
    private func remove(_ segment: ObjectTarget, at timestamp: Timestamp) -> EventLoopFuture<Bool> {
        guard !isStopped else { return eventLoop.makeSucceededFuture(false) }
        let promise = eventLoop.makePromise(of: Bool.self)
        func end(_ outcome: ObjectChanges.Outcome) {
            switch outcome {
            case .stored, .missing:
                _ = control.step(1)
                promise.succeed(true)
            case .unavailable(let failure):
                note(failure, table(segment.container, in: segment.account))
                promise.succeed(false)
            }
        }
        ObjectRemoval.find(loop, segment) { [loop] found in
            switch found {
            case .unavailable(let failure): end(.unavailable(failure))
            case .found(_, let object) where ObjectRemoval.isLocked(object, loop): promise.succeed(true)
            case .found, .missing: ObjectChanges.delete(loop, segment, at: timestamp, completion: end)
            }
        }
        return promise.futureResult
    }

    /// Those that a note names; none when their container is gone, and `nil` when that can't be told now.
    private func segments(of note: TableRow, in notes: TableTarget) -> EventLoopFuture<[ObjectTarget]?> {
        guard !isStopped else { return eventLoop.makeSucceededFuture(nil) }
        let promise = eventLoop.makePromise(of: [ObjectTarget]?.self)
        read(note, in: notes) { [self] account, manifest in
            guard let account, let objects = manifest.flatMap(LeftSegments.objects), let first = objects.first else {
                self.note(StorageFailure(.corrupt, "which segments are left can't be read"), notes)
                return promise.succeed(nil)
            }
            let container = table(first.container, in: account)
            TableRead.run(loop, container) { [self] outcome in
                switch outcome {
                case .unavailable(let failure):
                    self.note(failure, container)
                    promise.succeed(nil)
                case .state(let state):
                    guard state.isLive, let policy = state.head?.policy else { return promise.succeed([]) }
                    let targets = objects.compactMap {
                        ObjectTarget(
                            cluster: loop.cluster, policy: policy, account: account, container: container.container,
                            containerHash: container.hash, object: $0.object)
                    }
                    promise.succeed(targets.count == objects.count ? targets : nil)
                }
            }
        }
        return promise.futureResult
    }

    /// - Parameter then: given whose segments they are, and their manifest.
    private func read(
        _ note: TableRow, in notes: TableTarget, then: @escaping (_ account: [UInt8]?, _ manifest: [UInt8]?) -> Void
    ) {
        let target = ObjectTarget(
            cluster: loop.cluster, policy: note.policy, account: notes.account, container: notes.container,
            containerHash: notes.hash, object: note.name)
        guard let target else { return then(nil, nil) }
        var read: ObjectRead?
        func end(_ account: [UInt8]?, _ manifest: ByteBuffer?) {
            read?.end()
            read = nil
            then(account, manifest.map { Array($0.readableBytesView) })
        }
        read = ObjectRead(loop, target: target, wanted: .body) { outcome in
            guard case .found(let reply) = outcome, let head = try? ObjectHead(decoding: reply.head) else {
                return end(nil, nil)
            }
            read?.gather(reply) { end(LeftSegments.account(in: head), $0) }
        }
        read?.start()
    }
}
