import S3Protocol
package import StorageWire

/// What a key points to.
enum KeyPointer: Equatable, Sendable {
    case nothing
    case version(VersionID)

    init?(parsing text: [UInt8]) {
        guard let pointer = text.equals("none") ? .nothing : VersionID(parsing: text).map(Self.version) else {
            return nil
        }
        self = pointer
    }

    var id: VersionID? { if case .version(let id) = self { id } else { nil } }
    var text: [UInt8] { id?.text ?? Array("none".utf8) }
}

/// When each changeable attribute of a version was last changed, so that two sites agree on the last change.
///
///     tags=29462847362847 hold=29462851937465
package struct ChangeTimes: Equatable, Sendable {
    package enum Attribute: String, CaseIterable {
        case tags, metadata, retention, hold, pointer
        /// The retention was shortened or removed at this site.
        case bypass

        /// What a request to an S3 subresource changes.
        package init?(subresource: StaticString?) {
            switch subresource?.description {
            case "tagging": self = .tags
            case "retention": self = .retention
            case "legal-hold": self = .hold
            default: return nil
            }
        }
    }

    private var times: [Attribute: Timestamp] = [:]

    init(stored: [UInt8]?) {
        for word in stored?.split(separator: 32) ?? [] {
            let pair = word.split(separator: UInt8(ascii: "="))
            guard pair.count == 2, let attribute = Attribute(rawValue: String(decoding: pair[0], as: UTF8.self)),
                let time = pair[1].decimal
            else { continue }
            times[attribute] = Timestamp(rawValue: time)
        }
    }

    subscript(attribute: Attribute) -> Timestamp {
        get { times[attribute] ?? .never }
        set { times[attribute] = newValue == .never ? nil : newValue }
    }

    var latest: Timestamp { times.values.max() ?? .never }

    /// `nil` if nothing has changed.
    var stored: [UInt8]? {
        let words = Attribute.allCases.compactMap { name in times[name].map { "\(name.rawValue)=\($0.rawValue)" } }
        return words.isEmpty ? nil : Array(words.joined(separator: " ").utf8)
    }
}

/// The attributes of a version that can change after it is written, and how those of two sites merge. No I/O.
extension ObjectHead {
    var isReplica: Bool { item(S3Item.replicaOrigin) != nil }
    var changeTimes: ChangeTimes { ChangeTimes(stored: item(S3Item.changeTimes)) }

    /// What the key points to while this is its newest version, if that has ever been anything else.
    var recordedPointer: KeyPointer? { item(S3Item.pointer).flatMap { KeyPointer(parsing: $0) } }

    /// Dates a change. It comes after the one that it replaces, whatever the other site's clock said.
    package func changed(_ attribute: ChangeTimes.Attribute, at time: Timestamp) -> ObjectHead {
        var times = changeTimes
        times[attribute] = max(time, times[attribute].next)
        return with(S3Item.changeTimes, times.stored)
    }

    /// The same for a client's request, which may have bypassed governance.
    package func changed(_ attribute: ChangeTimes.Attribute, from old: ObjectHead, at time: Timestamp) -> ObjectHead {
        guard attribute == .retention else { return changed(attribute, at: time) }
        let later = max(time, changeTimes.latest.next)
        return changed(isRetained(atLeastAs: old, now: time.seconds) ? .retention : .bypass, at: later)
    }

    /// Takes over the `allowed` attributes that the other site has changed later. A retention only ever grows.
    ///
    /// - Parameter winsTies: whether `other` is the original of this replica. Earlier releases do not date changes.
    func merging(_ other: ObjectHead, allowed: Set<ChangeTimes.Attribute>, winsTies: Bool, now: Int64) -> ObjectHead {
        var merged = self
        var times = changeTimes
        let theirs = other.changeTimes
        func take(_ name: [UInt8]) {
            if item(name) != other.item(name) { merged = merged.with(name, other.item(name)) }
        }
        for attribute in ChangeTimes.Attribute.allCases where allowed.contains(attribute) {
            let isLater = theirs[attribute] > times[attribute]
            let winsTie = winsTies && theirs[attribute] == times[attribute]
            switch attribute {
            case .tags: if isLater || winsTie { take(S3Item.tags) }
            case .hold: if isLater || winsTie && other.isHeld { take(S3Item.legalHold) }
            case .pointer: if isLater { take(S3Item.pointer) }
            case .bypass: continue
            case .retention:
                guard lacksRetention(of: other, now: now), other.isRetained(atLeastAs: self, now: now) else { continue }
                take(S3Item.retention)
            case .metadata:
                if isLater || winsTie && ReplicaHeaders(self).metadataDigest != ReplicaHeaders(other).metadataDigest {
                    merged = merged.withMetadata(of: other)
                }
            }
            if isLater { times[attribute] = theirs[attribute] }
        }
        // What is locked does not expire.
        if merged.isLocked(bypassing: false, now: now) { merged.deleteAt = 0 }
        return times == changeTimes ? merged : merged.with(S3Item.changeTimes, times.stored)
    }

    /// Whether `other` has a retention that this should have too. An original does not get back one that a client
    /// has lifted since, nor the default of the other bucket.
    func lacksRetention(of other: ObjectHead, now: Int64) -> Bool {
        guard !isRetained(atLeastAs: other, now: now) else { return false }
        let bypass = changeTimes[.bypass]
        return other.changeTimes[.retention] > bypass || isReplica && bypass <= other.changeTimes[.bypass]
    }

    /// Whether nobody can delete this while the retention of `other` would forbid it.
    func isRetained(atLeastAs other: ObjectHead, now: Int64) -> Bool {
        guard let wanted = other.retention, wanted.until > now else { return true }
        guard let retention else { return false }
        return retention.until >= wanted.until && (retention.mode == wanted.mode || retention.mode == .compliance)
    }

    private func withMetadata(of other: ObjectHead) -> ObjectHead {
        var head = with(type: storedType.showing(other.storedType))
        head.headers = headers.filter { !ReplicaHeaders.carries($0) } + other.headers.filter(ReplicaHeaders.carries)
        return head
    }
}
