import Access
import StorageWire

/// Finds where the segments of a large object and the targets of symlinks are stored, if the reader may read them.
struct ObjectLocator {
    /// Whether the reader sees an object that has expired, until it is removed.
    var opensExpired = false
    /// Returns a plan because a reader may have to repair the key; see `LinkedRead`.
    let locate: (ObjectName) async throws(OperationError) -> WritePlan

    /// Leads to a fork's objects where a manifest or symlink that it has inherited names the parent's.
    func renaming(for holder: ObjectHead) -> ObjectLocator {
        guard holder.hasInheritedLinks else { return self }
        return ObjectLocator(opensExpired: opensExpired) { name async throws(OperationError) in
            try await locate(holder.meaning(of: name))
        }
    }

    /// Whoever may read an object may read the parts of its upload. Other segments have permissions of their own.
    func includingParts(of upload: [UInt8]?, at object: ObjectTarget) -> ObjectLocator {
        guard let prefix = upload.map({ UploadName.parts(of: $0) }) else { return self }
        return ObjectLocator(opensExpired: opensExpired) { name async throws(OperationError) in
            guard name.object.starts(with: prefix), name.container == object.container, name.account == object.account
            else { return try await locate(name) }
            let part = object.beside(name.object)
            // The part may have moved to a storage policy that this node does not know yet.
            guard !part.primaries.isEmpty else { throw .unknownPolicy }
            return WritePlan(part)
        }
    }

    /// Leads to one of the `SegmentCopies` where that exists. The reader still needs the right to read the original.
    ///
    /// - Parameter id: the `StoredType.segmentCopies` of the manifest or symlink at `holder`.
    func preferringCopies(_ id: [UInt8]?, at holder: ObjectTarget, _ loop: ProxyLoop) -> ObjectLocator {
        guard let id else { return self }
        return ObjectLocator(opensExpired: opensExpired) { segment async throws(OperationError) in
            guard segment.account == holder.account else { return try await locate(segment) }
            let copy = holder.beside(SegmentCopies(id: id, holder: holder.object).name(of: segment))
            // The parts of a nested multipart object have no permissions of their own.
            if segment.object.starts(with: UploadName.parts) {
                return try await Self.exists(copy, loop) ? WritePlan(copy) : locate(segment)
            }
            var original: WritePlan?
            var absence = OperationError(.notFound)
            do throws(OperationError) { original = try await locate(segment) } catch {
                guard error.kind == .notFound else { throw error }
                absence = error
            }
            if try await Self.exists(copy, loop) { return WritePlan(copy) }
            guard let original else { throw absence }
            return original
        }
    }

    private static func exists(_ copy: ObjectTarget, _ loop: ProxyLoop) async throws(OperationError) -> Bool {
        do { return try await loop.records.find(copy) != nil } catch { throw error.asOutage }
    }
}

/// Locates the objects of one account for the store's own work, without checking permissions.
///
/// It caches the containers that it has read. Bound to its event loop.
final class AccountObjects {
    private let loop: ProxyLoop
    private let account: [UInt8]
    private var containers: [[UInt8]: ContainerFacts] = [:]

    private static let maxCachedContainers = 64

    init(_ loop: ProxyLoop, account: [UInt8]) {
        self.loop = loop
        self.account = account
    }

    /// For an `ObjectLocator`.
    func locate(_ name: ObjectName) async throws(OperationError) -> WritePlan {
        guard name.account == account else { throw OperationError(.notFound) }
        guard let plan = try await container(name.container).plan(for: name.object, in: loop.cluster) else {
            throw .unknownPolicy
        }
        return plan
    }

    func remember(_ container: ContainerFacts) {
        if containers.count >= Self.maxCachedContainers { containers = [:] }
        containers[container.head.container] = container
    }

    private func container(_ name: [UInt8]) async throws(OperationError) -> ContainerFacts {
        if let known = containers[name] { return known }
        let table = TableTarget(cluster: loop.cluster, account: account, container: name)
        let state: TableState
        do { state = try await loop.replicas.read(table) } catch { throw error.asOutage }
        guard state.isLive, let head = state.head else { throw OperationError(.notFound) }
        let container = ContainerFacts(of: table.hash, head: head)
        remember(container)
        return container
    }
}
