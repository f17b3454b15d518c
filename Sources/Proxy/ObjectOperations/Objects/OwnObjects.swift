import NIOCore
package import Ring
package import StorageWire

/// Objects that the store keeps for services beside it, in a container of its own account. Bound to its event loop.
///
/// Each storage policy has a container: the first one is called what the service says, and others have the number of their policy behind that.
package final class OwnObjects {
    let loop: ProxyLoop
    private let names: [[UInt8]]
    private let policy: UInt8
    /// The container, once it is known to be there.
    private var container: [UInt8]?
    /// Until when reads from one replica avoid a device that has failed one.
    var avoidedDevices: [UInt16: NIODeadline] = [:]

    package init(_ loop: ProxyLoop, container: String, policy: UInt8) {
        self.loop = loop
        self.policy = policy
        names = [container, "\(container)-\(policy)"].map { Array($0.utf8) }
    }

    /// The policy of the container with the plain name; `nil`: there is none.
    package static func firstPolicy(
        _ loop: ProxyLoop, container: String, then: @escaping (Result<UInt8?, StorageFailure>) -> Void
    ) {
        TableRead.run(loop, table(loop, Array(container.utf8))) { outcome in
            switch outcome {
            case .unavailable(let failure): then(.failure(failure))
            case .state(let state): then(.success(state.isLive ? state.head?.policy : nil))
            }
        }
    }

    private static func table(_ loop: ProxyLoop, _ name: [UInt8]) -> TableTarget {
        TableTarget(cluster: loop.cluster, account: LeftSegments.account, container: name)
    }

    /// Makes the container where it is not there, and names the object.
    func find(_ name: String, then: @escaping (Result<ObjectTarget, StorageFailure>) -> Void) {
        open(names[...]) { [self] opened in
            then(
                opened.flatMap { container in
                    let target = ObjectTarget(
                        cluster: loop.cluster, policy: policy, account: LeftSegments.account, container: container,
                        object: Array(name.utf8))
                    return target.map { .success($0) } ?? .failure(StorageFailure(.noDevice))
                })
        }
    }

    /// - Parameter names: the first container of these that has the policy, or can get it, is the one.
    private func open(_ names: ArraySlice<[UInt8]>, then: @escaping (Result<[UInt8], StorageFailure>) -> Void) {
        if let container { return then(.success(container)) }
        guard let name = names.first else {
            return then(.failure(StorageFailure(.busy, "a container of the store can't be made")))
        }
        let found = { [self] (policy: UInt8) in
            guard policy == self.policy else { return open(names.dropFirst(), then: then) }
            container = name
            then(.success(name))
        }
        let table = Self.table(loop, name)
        TableRead.run(loop, table) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): then(.failure(failure))
            case .state(let state):
                if state.isLive, let head = state.head { return found(head.policy) }
                ContainerChanges.put(loop, table, policy: policy, metadata: [], state: state) { [self] outcome in
                    switch outcome {
                    case .stored: found(policy)
                    // Somebody else has made it meanwhile.
                    case .policyConflict(let other): found(other)
                    case .unavailable(let failure): then(.failure(failure))
                    case .missing, .deleted, .notEmpty: open([], then: then)
                    }
                }
            }
        }
    }

    /// Stores an object; it is there when that has succeeded.
    ///
    /// - Parameter begin: is given what takes the bytes.
    package func write(
        _ name: String, begin: @escaping (ObjectUpload) -> Void, then: @escaping (StorageFailure?) -> Void
    ) {
        find(name) { [loop] found in
            let target: ObjectTarget
            switch found {
            case .failure(let failure): return then(failure)
            case .success(let value): target = value
            }
            begin(
                ObjectUpload(
                    loop, target: target, expectedLength: -1,
                    seal: { etag, size in
                        ObjectHead(
                            account: target.account, container: target.container, object: target.object, size: size,
                            etag: etag, contentType: Array("application/octet-stream".utf8))
                    },
                    completion: { outcome in
                        switch outcome {
                        case .stored: then(nil)
                        case .unavailable(let failure): then(failure)
                        case .conditionFailed, .refused: then(StorageFailure(.busy, "another write came first"))
                        }
                    }))
        }
    }

    package enum Found {
        case object(ObjectReply)
        case missing
        case unavailable(StorageFailure)
    }

    /// Finds an object, whose bytes can be pulled then.
    ///
    /// - Parameter begin: is given what does it, before it does.
    package func read(
        _ name: String, repairingWith reserveAccess: ReserveAccess = .none, begin: @escaping (ObjectRead) -> Void,
        then: @escaping (Found) -> Void
    ) {
        find(name) { [loop] found in
            switch found {
            case .failure(let failure): then(.unavailable(failure))
            case .success(var target):
                target.reserveAccess = reserveAccess
                let read = ObjectRead(loop, target: target, wanted: .body) { outcome in
                    switch outcome {
                    case .found(let reply): then(.object(reply))
                    case .notFound: then(.missing)
                    case .unavailable(let failure): then(.unavailable(failure))
                    }
                }
                begin(read)
                read.start()
            }
        }
    }

    /// Removes an object, if it is there. Where a majority has none another replica may, so all are told.
    package func remove(_ name: String, then: @escaping (StorageFailure?) -> Void) {
        find(name) { [loop] found in
            switch found {
            case .failure(let failure): then(failure)
            case .success(let target):
                ObjectChanges.delete(loop, target) { outcome in
                    if case .unavailable(let failure) = outcome { then(failure) } else { then(nil) }
                }
            }
        }
    }
}
