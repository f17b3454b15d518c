import StorageWire

/// Compares one key with a peer's listing, by version ids. No I/O.
struct PeerComparison {
    private(set) var versions = 0
    private(set) var differences: [(id: VersionID, difference: ReplicationDifference, reason: String)] = []
    private var unmatched: [String: RemoteVersion]
    private let latest: RemoteVersion?
    private let history: PeerHistory
    /// The copies of the versions here.
    private var copies: [VersionID: RemoteVersion] = [:]

    var onlyAtRemote: Int { unmatched.count }

    init(_ history: PeerHistory, _ theirs: [RemoteVersion]) {
        self.history = history
        unmatched = Dictionary(theirs.map { ($0.id, $0) }) { first, _ in first }
        latest = theirs.first(where: \.isLatest)
    }

    /// - Parameters:
    ///   - id: that of its copy.
    ///   - isWanted: whether the peer should have it.
    mutating func add(_ version: KeyHistory.Version, as id: VersionID, isWanted: Bool) {
        let names = [id.text, id.s3Text].map { String(decoding: $0, as: UTF8.self) }
        let copy = unmatched.removeValue(forKey: names[0]) ?? unmatched.removeValue(forKey: names[1])
        copies[version.id] = copy
        guard isWanted || copy != nil else { return }
        versions += 1
        if let difference = Self.difference(of: version, copy) {
            differences.append((version.id, difference, version.receipt?.reason ?? ""))
        }
    }

    private static func difference(of version: KeyHistory.Version, _ copy: RemoteVersion?) -> ReplicationDifference? {
        if version.receipt?.state == .failed { return .failed }
        guard let copy else { return .missing }
        guard let receipt = version.receipt, receipt.state == .copied else { return nil }
        if receipt.lacksLock { return receipt.reason == Receipt.changeDenied ? .outdated : .lockMissing }
        return receipt.changed != version.changed || receipt.etag != copy.etag ? .outdated : nil
    }

    /// To be called after all versions.
    mutating func comparePointers(_ scope: KeyHistory.Scope) {
        guard let id = history.pointer.id ?? history.versions.last?.id, let copy = copies[id] else { return }
        let isSame = history.pointer == .nothing ? latest?.isMarker != false || !scope.includesMarkers : copy.isLatest
        guard !isSame else { return }
        differences.append((id, latest.flatMap { unmatched[$0.id] } == nil ? .notCurrent : .newerAtRemote, ""))
    }
}

extension PeerComparison {
    /// From listings alone. It can find differences that are none, because rows have neither tags nor origins.
    init(estimating history: PeerHistory, _ theirs: [RemoteVersion], _ scope: KeyHistory.Scope) {
        self.init(history, theirs)
        for version in history.versions {
            add(
                version, as: version.receipt?.copyID ?? version.id,
                isWanted: scope.includesMarkers || !version.isMarker || history.mayInclude(version, scope))
        }
        comparePointers(scope)
    }

    /// Reads both sides again, and each version's metadata.
    init(examining peer: PeerKey) async throws(ReplicationFailure) {
        let history = try await peer.history()
        self.init(history, try await RemoteListing.versions(of: peer.key, in: peer.bucket))
        for listed in history.versions {
            if let version = try await peer.find(listed.id) {
                let isWanted =
                    switch PeerShare(version, listed.receipt, peer, isRepair: true) {
                    case .nothing: false
                    case .replica(let restores): restores
                    case .everything: true
                    }
                add(listed, as: version.id(atPeer: listed.receipt), isWanted: isWanted)
            }
            await peer.link.loop.takeTurn()
        }
        comparePointers(peer.scope)
    }
}
