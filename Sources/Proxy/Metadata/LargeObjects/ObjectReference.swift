import Access
package import StorageWire

/// Another stored object that a reader of an object needs. No I/O.
package struct ObjectReference {
    package enum Kind: String {
        case version = "current version"
        case body = "body in another storage policy"
        case part, segment
        case target = "symlink target"
    }

    package let kind: Kind
    package let name: ObjectName
    /// What readers get in its place, if that exists: one of the `SegmentCopies`.
    package private(set) var copy: ObjectName?
    private var segment: SegmentObject?
    /// Set if it has fixed bytes.
    private var link: ObjectKind.Link?

    private init(_ kind: Kind, _ name: ObjectName) {
        self.kind = kind
        self.name = name
    }

    /// The reference in an object's head, if it has one.
    ///
    /// - Parameter owner: where the head is stored.
    package init?(in head: ObjectHead, at owner: ObjectName) {
        let type = StoredType(head.contentType)
        var name = owner
        if let version = head.currentVersion {
            name.object = VersionName.encode(owner.object, version)
            self.init(.version, name)
        } else if let link = head.link {
            self.init(.target, link.target(from: owner.account))
            self.link = link.hasFixedBytes ? link : nil
            findCopy(type.segmentCopies, at: owner)
        } else if let body = type.body, let policy = type.policy, head.size > 0 {
            name.object = UploadName.part(1, of: body, in: policy)
            self.init(.body, name)
        } else {
            return nil
        }
    }

    private mutating func findCopy(_ id: [UInt8]?, at owner: ObjectName) {
        guard let id else { return }
        let object = SegmentCopies(id: id, holder: owner.object).name(of: name)
        copy = ObjectName(account: owner.account, container: owner.container, object: object)
    }

    /// Whether the body of an object is a manifest that `segments` reads.
    package static func hasManifest(_ head: ObjectHead) -> Bool { head.isStaticManifest }

    /// The parts or segments in a manifest; `nil` if it is not valid.
    package static func segments(in manifest: [UInt8], of head: ObjectHead, at owner: ObjectName) -> [ObjectReference]?
    {
        let source = StaticSegments(manifest)
        let copies = head.segmentCopies
        var references: [ObjectReference] = []
        while true {
            switch source.next() {
            case .end: return references
            case .wait, .failed: return nil
            case .segment(let segment):
                guard case .object(let object) = segment.content else { continue }
                let isPart = object.object.starts(with: UploadName.parts)
                var reference = ObjectReference(isPart ? .part : .segment, object.name(in: owner.account))
                reference.segment = object
                reference.findCopy(copies, at: owner)
                references.append(reference)
            }
        }
    }

    /// The container and the prefix of a dynamic large object's segments.
    package static func segmentPrefix(of head: ObjectHead, at owner: ObjectName) -> ObjectName? {
        guard !head.isStaticManifest, let manifest = head.dynamicManifest else { return nil }
        return ObjectKind.Link(path: manifest).target(from: owner.account)
    }

    /// False for a dynamic symlink, which may point to a name that does not exist.
    package var isRequired: Bool { kind != .target || link != nil }

    /// Whether a reader accepts the object that the name leads to, behind versions and symlinks.
    package func isMet(by head: ObjectHead) -> Bool {
        if let segment { return segment.isMet(by: head) }
        return link?.accepts(head) ?? true
    }

    /// What it is to its owner, such as `part 3`.
    package var role: String {
        switch kind {
        case .version, .body: kind.rawValue
        case .part: "part \(UploadName.number(ofPart: name.object) ?? 0)"
        case .segment, .target: "\(kind.rawValue) \(name.label)"
        }
    }
}

extension ObjectName {
    package init(_ account: [UInt8], _ container: [UInt8], _ object: [UInt8]) {
        self.init(account: account, container: container, object: object)
    }

    /// The storage policy of a part that is not in its container's.
    package var ownPolicy: UInt8? { UploadName.policy(of: object) }

    /// `ACCOUNT/CONTAINER/OBJECT`.
    package var fullName: String {
        Self.text(Array([account, container, object].joined(separator: [UInt8(ascii: "/")])))
    }

    /// The full name, with the hidden names of versions and parts spelled out.
    package var label: String {
        if let (name, _) = KeptName.split(object) {
            return ObjectName(account, container, name).label + " (in a snapshot)"
        }
        if object.starts(with: UploadName.parts) {
            let id = Self.text(Array(object.dropFirst(UploadName.parts.count).prefix { $0 != 0 }))
            let number = SegmentCopies.isCopy(object) ? nil : UploadName.number(ofPart: object)
            let role = number.map { "part \($0) of upload" } ?? "copy of a segment for lock"
            return "\(ObjectName(account, container, []).fullName) (\(role) \(id))"
        }
        guard let (key, id) = VersionName.decode(object), !object.starts(with: [0, 0]) else { return fullName }
        return "\(ObjectName(account, container, key).fullName) (version \(Self.text(id.text)))"
    }

    private static func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
}

extension SegmentObject {
    func name(in account: [UInt8]) -> ObjectName { ObjectName(account: account, container: container, object: object) }

    /// Whether this is the object that the manifest means.
    func isMet(by head: ObjectHead) -> Bool {
        let manifest = head.storedType.manifest
        guard isManifest == (manifest != nil), size == manifest?.size ?? head.size else { return false }
        return etag == nil || etag == manifest?.etag ?? ByteText.hex(head.etag)
    }
}
