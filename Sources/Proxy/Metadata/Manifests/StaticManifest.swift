import Access
package import Ring

/// The manifest of a static large object as it is stored: a JSON list, which is also what clients see of it with `multipart-manifest=get`.
///
///     [{"name": "/c/1", "bytes": 5, "hash": "…", "content_type": "…", "last_modified": "…", "range": "0-3"}, {"data": "QUI="}]
package enum StaticManifest {
    /// A segment that was found to be there, and what else is noted of it.
    package struct Entry: Sendable {
        package var segment: Segment
        package var contentType: [UInt8]
        /// In 10 µs ticks.
        package var modified: UInt64
        /// As it is kept with an object; empty for one without.
        package var checksum: [UInt8] = []

        package init(_ segment: Segment, contentType: [UInt8] = [], modified: UInt64 = 0) {
            self.segment = segment
            self.contentType = contentType
            self.modified = modified
        }
    }

    /// The text, and what it stands for; `nil` when that is larger than anything may be.
    package static func encode(_ entries: [Entry]) -> (text: [UInt8], whole: ObjectKind.Manifest)? {
        guard let size = ObjectKind.Manifest.size(of: entries.lazy.map(\.segment.length)) else { return nil }
        var tags: [UInt8] = []
        tags.reserveCapacity(33 * entries.count)
        let list = JSONValue.array(
            entries.map { entry in
                tags += tag(of: entry.segment.content)
                switch entry.segment.content {
                case .bytes(let bytes):
                    return .object([JSONMember("data", .text(ByteText.base64(bytes)))])
                case .object(let object):
                    var members = [
                        JSONMember("name", .text(object.path)), JSONMember("bytes", .integer(Int(object.size))),
                        JSONMember("hash", .text(object.etag ?? [])),
                        JSONMember("content_type", .text(entry.contentType)),
                        JSONMember("last_modified", .text(SwiftTimestamp.iso(entry.modified))),
                    ]
                    if let range = text(ofRangeOf: object) { members.append(JSONMember("range", .text(range))) }
                    if object.isManifest { members.append(JSONMember("sub_slo", .bool(true))) }
                    if !entry.checksum.isEmpty { members.append(JSONMember("checksum", .text(entry.checksum))) }
                    return .object(members)
                }
            })
        return (list.encoded, ObjectKind.Manifest(size: size, etag: ByteText.hex(BodyDigest.md5(tags))))
    }

    /// What a stored manifest stands for; `nil` for anything that `encode` would not write.
    package static func whole(of manifest: [UInt8]) -> ObjectKind.Manifest? {
        let segments = StaticSegments(manifest)
        var lengths: [Int64] = []
        var tags: [UInt8] = []
        while true {
            switch segments.next() {
            case .segment(let segment):
                lengths.append(segment.length)
                tags += tag(of: segment.content)
            case .end:
                let size = ObjectKind.Manifest.size(of: lengths)
                return size.map { ObjectKind.Manifest(size: $0, etag: ByteText.hex(BodyDigest.md5(tags))) }
            case .wait, .failed: return nil
            }
        }
    }

    /// What a segment adds to what the ETag of the whole is the MD5 of.
    private static func tag(of content: Segment.Content) -> [UInt8] {
        switch content {
        case .bytes(let bytes): ByteText.hex(BodyDigest.md5(bytes))
        case .object(let object):
            (object.etag ?? [])
                + (text(ofRangeOf: object).map { [UInt8(ascii: ":")] + $0 + [UInt8(ascii: ";")] } ?? [])
        }
    }

    /// As clients give manifests (`format=raw`); `nil` for anything that `encode` did not write.
    package static func clientForm(of manifest: [UInt8]) -> [UInt8]? {
        guard var elements = JSONElements(of: manifest) else { return nil }
        var list: [JSONValue] = []
        do {
            while let element = try elements.next() {
                guard let segment = segment(element) else { return nil }
                switch segment.content {
                case .bytes(let bytes): list.append(.object([JSONMember("data", .text(ByteText.base64(bytes)))]))
                case .object(let object):
                    var members = [
                        JSONMember("etag", .text(object.etag ?? [])), JSONMember("path", .text(object.path)),
                    ]
                    if let range = text(ofRangeOf: object) { members.append(JSONMember("range", .text(range))) }
                    members.append(JSONMember("size_bytes", .integer(Int(object.size))))
                    list.append(.object(members))
                }
            }
        } catch {
            return nil
        }
        return JSONValue.array(list).encoded
    }

    /// The same manifest for segments that are elsewhere; `nil` for anything that `encode` did not write.
    ///
    /// - Parameter place: container and name of each.
    static func renamed(
        _ manifest: [UInt8], _ place: (SegmentObject) -> (container: [UInt8], object: [UInt8])
    ) -> [UInt8]? {
        guard var elements = JSONElements(of: manifest) else { return nil }
        var list: [JSONValue] = []
        do {
            while let element = try elements.next() {
                guard case .object(var members) = element, case .object(var object)? = segment(element)?.content else {
                    return nil
                }
                (object.container, object.object) = place(object)
                members = members.map { $0.name == "name" ? JSONMember("name", .text(object.path)) : $0 }
                list.append(.object(members))
            }
        } catch {
            return nil
        }
        return JSONValue.array(list).encoded
    }

    /// The manifest of a multipart object whose parts are in another container. Each read in a fork needs that, so it
    /// is not parsed.
    static func moving(_ manifest: [UInt8], from old: [UInt8], to new: [UInt8]) -> [UInt8] {
        // `"name": "/container/`. A string's own quotes are escaped, so no value has that in it.
        func start(_ container: [UInt8]) -> [UInt8] {
            let slash = [UInt8(ascii: "/")]
            let entry = JSONValue.object([JSONMember("name", .text(slash + container + slash))]).encoded
            return Array(entry.dropFirst().dropLast(2))
        }
        let (from, to) = (start(old), start(new))
        var (text, copied, index) = ([UInt8](), 0, 0)
        text.reserveCapacity(manifest.count)
        while index + from.count <= manifest.count {
            guard manifest[index + 1] == from[1], manifest[index...].starts(with: from) else {
                index += 1
                continue
            }
            text += manifest[copied..<index]
            text += to
            index += from.count
            copied = index
        }
        return text + manifest[copied...]
    }

    /// `first-last` when only a part counts.
    private static func text(ofRangeOf object: SegmentObject) -> [UInt8]? {
        guard object.range != 0..<object.size else { return nil }
        return Array("\(object.range.lowerBound)-\(object.range.upperBound - 1)".utf8)
    }

    /// `nil` for anything that `encode` did not write.
    static func segment(_ element: JSONValue) -> Segment? {
        if let data = element["data"]?.string {
            return ByteText.bytes(base64: Array(data.utf8)).map { Segment(.bytes($0)) }
        }
        guard let name = element["name"]?.string, let size = element["bytes"]?.integer, size >= 0,
            let etag = element["hash"]?.string, let (container, object) = split(path: Array(name.utf8))
        else { return nil }
        var range = 0..<Int64(size)
        if let text = element["range"]?.string {
            let ends = text.utf8.split(separator: UInt8(ascii: "-")).map(\.decimal)
            guard ends.count == 2, let first = ends[0], let last = ends[1], first <= last, last < UInt64(size) else {
                return nil
            }
            range = Int64(first)..<Int64(last) + 1
        }
        // The MD5s of the parts of an object from a foreign base are not known.
        return Segment(
            .object(
                SegmentObject(
                    container: container, object: object, etag: etag.isEmpty ? nil : Array(etag.utf8),
                    size: Int64(size), range: range, isManifest: element["sub_slo"] == .bool(true))))
    }

    /// The names in `/container/object`, whatever slashes precede them; `nil` when there are not two.
    package static func split(path: [UInt8]) -> (container: [UInt8], object: [UInt8])? {
        let slash = UInt8(ascii: "/")
        let names = path.drop { $0 == slash }.split(separator: slash, maxSplits: 1, omittingEmptySubsequences: false)
        guard names.count == 2, !names[0].isEmpty, names[1].contains(where: { $0 != slash }) else { return nil }
        return (Array(names[0]), Array(names[1]))
    }
}

extension JSONValue {
    /// A string of bytes that are UTF-8.
    package static func text(_ bytes: [UInt8]) -> JSONValue { .string(String(decoding: bytes, as: UTF8.self)) }
}

/// The segments that a stored manifest lists, read one by one.
package final class StaticSegments: SegmentSource {
    private var elements: JSONElements?

    package init(_ manifest: [UInt8]) { elements = JSONElements(of: manifest) }

    package func next() -> SegmentStep {
        do {
            guard elements != nil else { return .failed("the manifest is not a list") }
            guard let element = try elements?.next() else { return .end }
            return StaticManifest.segment(element).map { .segment($0) } ?? .failed("the manifest has no such segments")
        } catch {
            return .failed("the manifest can't be read: \(error)")
        }
    }
}
