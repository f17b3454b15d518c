import Proxy
import StorageWire

/// Finds where a name is stored for the readers of a snapshot or a fork.
extension Verification {
    /// How the reader of a record sees the other records of its bucket.
    struct View {
        /// The record's name, as readers know it.
        let owner: ObjectName
        /// The number of a snapshot; `nil` for the live bucket.
        var snapshot: UInt64?
    }

    enum Location {
        case stored(ObjectName)
        case absent
        /// In a source that is being migrated, or in a container that a snapshot does not include.
        case outside
    }

    /// `nil` for a whiteout, and for a kept record that no snapshot sees.
    func view(of head: ObjectHead, at name: ObjectName) throws -> View? {
        guard !head.label.isWhiteout else { return nil }
        guard let (original, until) = KeptName.split(name.object) else { return View(owner: name) }
        let numbers = try bucketHead(name.account, name.container)?.snapshots.snapshots.map(\.number)
        return numbers?.last { head.label.epoch <= $0 && $0 < until }.map {
            View(owner: ObjectName(name.account, name.container, original), snapshot: $0)
        }
    }

    func hasHistory(_ view: View) throws -> Bool {
        try bucketHead(view.owner.account, view.owner.container).flatMap { BucketHistory(of: $0) } != nil
    }

    func locate(_ name: ObjectName, in view: View) throws -> Location {
        var (name, snapshot) = (name, view.snapshot)
        let bucket = view.owner.container
        if name.account == view.owner.account {
            let own = [bucket] + [SegmentContainer.split(name.container)?.kind.name(of: bucket)].compactMap(\.self)
            let fork = try own.first { try bucketHead(name.account, $0)?.ancestors.contains(name.container) == true }
            name.container = fork ?? name.container
        }
        if let number = snapshot {
            let seen = try bucketHead(view.owner.account, bucket)?.snapshots.snapshot(number: number)
            snapshot = seen?.number(in: name.container, of: bucket)
            guard snapshot != nil, name.account == view.owner.account else { return .outside }
        }
        for _ in 0...BucketBase.maxDepth {
            let base = try bucketHead(name.account, name.container)?.base
            guard base != nil || snapshot != nil else { return .stored(name) }
            if let (own, label) = try ownRecord(of: name, at: snapshot) {
                return label.isWhiteout ? .absent : .stored(own)
            }
            if case .foreign? = base { return .outside }
            guard let parent = base?.parent else { break }
            (name, snapshot) = (ObjectName(parent.account, parent.container, name.object), parent.number)
        }
        return .absent
    }

    private func ownRecord(of name: ObjectName, at snapshot: UInt64?) throws -> (ObjectName, RecordLabel)? {
        if let label = try storedHead(of: name)?.label, label.epoch <= snapshot ?? .max { return (name, label) }
        guard let snapshot else { return nil }
        var (kept, first): (MergedRows, TableRow?) = (rows(.container, name.account, name.container), nil)
        kept.prefix = KeptName.prefix(of: name.object)
        _ = try kept.forEach { if first == nil, KeptName.split($0.name)?.until ?? 0 > snapshot { first = $0 } }
        guard let first, first.label.epoch <= snapshot else { return nil }
        return (ObjectName(name.account, name.container, first.name), first.label)
    }

    func storedHead(of name: ObjectName) throws -> ObjectHead? {
        ReplicaQuestions.newest(try heads(of: name, policy: policy(of: name))).flatMap {
            try? ObjectHead(decoding: $0.head)
        }
    }

    func missesSnapshot(_ parent: BucketBase.Parent) throws -> Bool {
        let head = try bucketHead(parent.account, parent.container)
        return head?.generation != parent.generation || head?.snapshots.snapshot(number: parent.number) == nil
    }

    func bucketHead(_ account: [UInt8], _ container: [UInt8]) throws -> TableHead? {
        if let known = bucketHeads[[account, container]] { return known }
        if bucketHeads.count >= Self.maxHeads { bucketHeads = [:] }
        let head = try questions.head(account, container)
        bucketHeads[[account, container]] = .some(head)
        return head
    }

    private static let maxHeads = 1_000
}
