import Daemon
import NIOCore
import StorageWire

/// Copies the parts that an object is made of, as they are, and makes the manifest that names the copies. Keeps itself until it is done. Bound to its event loop.
final class PartsCopy {
    enum Outcome {
        /// With the new manifest.
        case copied([UInt8])
        /// It is another object by now, or none.
        case changed
        /// Its parts are not beside it.
        case foreign
        case unavailable(StorageFailure)
    }

    private static let width = 4

    private let loop: ProxyLoop
    private let target: ObjectTarget
    private let place: (Int) -> ObjectTarget
    private let completion: (Outcome) -> Void
    private var read: ObjectRead?

    private init(
        _ loop: ProxyLoop, _ target: ObjectTarget, to place: @escaping (Int) -> ObjectTarget,
        completion: @escaping (Outcome) -> Void
    ) {
        self.loop = loop
        self.target = target
        self.place = place
        self.completion = completion
    }

    /// - Parameters:
    ///   - target: the object.
    ///   - time: of its last change.
    ///   - place: where the part of a number goes.
    static func run(
        _ loop: ProxyLoop, _ target: ObjectTarget, changed time: Timestamp, to place: @escaping (Int) -> ObjectTarget,
        completion: @escaping (Outcome) -> Void
    ) {
        PartsCopy(loop, target, to: place, completion: completion).open(time)
    }

    private func open(_ time: Timestamp) {
        let read = ObjectRead(loop, target: target, wanted: .body, newest: true) { [self] outcome in
            switch outcome {
            case .notFound: end(.changed)
            case .unavailable(let failure): end(.unavailable(failure))
            case .found(let found):
                guard found.timestamp == time else { return end(.changed) }
                self.read?.gather(found) { [self] bytes in
                    let manifest = bytes.map { Array($0.readableBytesView) } ?? []
                    guard let parts = LeftSegments.objects(in: manifest) else { return end(Self.unreadable) }
                    // Of an object that was copied from elsewhere they are there.
                    guard parts.allSatisfy({ $0.container == target.container }) else { return end(.foreign) }
                    copy(parts, of: manifest)
                }
            }
        }
        self.read = read
        read.start()
    }

    private static let unreadable = Outcome.unavailable(StorageFailure(.corrupt, "a manifest can't be read"))

    private func end(_ outcome: Outcome) {
        read?.end()
        read = nil
        completion(outcome)
    }

    private func copy(_ parts: [SegmentObject], of manifest: [UInt8]) {
        var failure: StorageFailure?
        BoundedTasks.run(parts.count, width: Self.width, on: loop.eventLoop) { [self] index in
            let promise = loop.eventLoop.makePromise(of: Void.self)
            guard failure == nil else {
                promise.succeed()
                return promise.futureResult
            }
            let part = parts[index].object
            ObjectTransfer.run(loop, target.beside(part), to: { [place] _, _ in place(Self.number(part)) }) { outcome in
                switch outcome {
                case .copied: break
                case .missing: failure = failure ?? StorageFailure(.corrupt, "a part is not there")
                case .unavailable(let reason): failure = failure ?? reason
                }
                promise.succeed()
            }
            return promise.futureResult
        }.assumeIsolated().whenComplete { [self] _ in
            if let failure { return end(.unavailable(failure)) }
            let text = StaticManifest.renamed(manifest) { [place] part in
                let copy = place(Self.number(part.object))
                return (copy.container, copy.object)
            }
            end(text.map { .copied($0) } ?? Self.unreadable)
        }
    }

    private static func number(_ part: [UInt8]) -> Int { UploadName.number(ofPart: part) ?? 0 }
}
