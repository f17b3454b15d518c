package import StorageWire

/// Lets the name of an object lead nowhere in a container that keeps versions, and loses none.
///
/// The object is reserved while it is looked at and deleted, so that nothing comes in between. What lies under the name without being a version becomes one first.
/// Keeps itself until it is done. Bound to its event loop.
package final class NameRemoval {
    private let loop: ProxyLoop
    private let target: ObjectTarget
    private let version: VersionID?
    /// Is given the version that the name leads to now.
    private let completion: (StorageFailure?, VersionID?) -> Void
    /// When what has become a version was written.
    private var kept = Timestamp.never
    private var attempts = 0
    private var matchesNull = false

    private init(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ version: VersionID?,
        completion: @escaping (StorageFailure?, VersionID?) -> Void
    ) {
        self.loop = loop
        self.target = target
        self.version = version
        self.completion = completion
    }

    /// - Parameter version: the name stays if it leads to anything else; `nil`: it goes in any case.
    /// - Parameter orHolds: whether `version` may also be the `NullVersion` that is stored under the name.
    package static func run(
        _ loop: ProxyLoop, _ target: ObjectTarget, ifLeadsTo version: VersionID?, orHolds: Bool = false,
        completion: @escaping (StorageFailure?, VersionID?) -> Void
    ) {
        let removal = NameRemoval(loop, target, version, completion: completion)
        removal.matchesNull = orHolds
        removal.look()
    }

    private func look() {
        attempts += 1
        guard attempts <= loop.limits.maximumWriteRounds else { return completion(.contended, nil) }
        ReservedObject.reserve(loop, target) { [self] result in
            switch result {
            case .failure(let failure): completion(failure, nil)
            case .success(let key): decide(key)
            }
        }
    }

    private func decide(_ key: ReservedObject) {
        let current = key.object?.currentVersion
        if let version, current ?? (matchesNull ? key.nullID : nil) != version {
            key.release()
            return completion(nil, current)
        }
        guard key.nullID == nil || kept == key.reply?.timestamp else {
            key.release()
            return keep()
        }
        key.delete { [self] outcome in
            switch outcome {
            case .stored: PendingVersion.publishReplaced(key.reply, of: target, loop) { [self] in completion(nil, nil) }
            case .unavailable(let failure): completion(failure, nil)
            case .missing: look()
            }
        }
    }

    private func keep() {
        ObjectTransfer.keep(loop, target) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): completion(failure, nil)
            case .kept(let timestamp):
                kept = timestamp ?? .never
                look()
            }
        }
    }
}
