import Access
import NIOCore
import Proxy
import StorageWire

/// Objects of several segments: what clients put in pieces and read as one.
extension Store {
    private static let container = Array("s".utf8)

    /// Every tenth number or so is that of a short body in pieces.
    static func isSegmented(_ number: Int) -> Bool { number % 8 == 1 && number % 5 != 0 }

    private func segment(_ number: Int, _ place: Int) -> ObjectTarget? {
        ObjectTarget(
            cluster: proxy.cluster, policy: 0, account: Key.account, container: Self.container,
            object: Array("\(number).\(place)".utf8))
    }

    /// Puts the pieces one after the other, and then gives the manifest and the content type; nil when one of them failed.
    func putSegments(_ number: Int, type: [UInt8]) async throws -> (text: [UInt8], type: [UInt8])? {
        let body = self.body(number)
        let length = max(4, min(3_000, body.count / 3))
        var entries: [StaticManifest.Entry] = []
        for (place, start) in stride(from: 0, to: body.count, by: length).enumerated() {
            guard let target = segment(number, place) else { return nil }
            let piece = Array(body[start...].prefix(length))
            try await proxy.records.put(ByteBuffer(bytes: piece), at: target, ObjectMetadata(contentType: []))
            let segment = SegmentObject(
                container: target.container, object: target.object, etag: ByteText.hex(BodyDigest.md5(piece)),
                size: Int64(piece.count))
            entries.append(StaticManifest.Entry(Segment(.object(segment))))
        }
        guard let (text, manifest) = StaticManifest.encode(entries) else { return nil }
        return (text, StoredType(visible: type[...], manifest: manifest).bytes)
    }

    /// All bytes that a manifest stands for; nil when they can't be had.
    func readSegments(_ manifest: [UInt8]) async -> [UInt8]? {
        var bytes: [UInt8] = []
        var stream: SegmentStream?
        defer { stream.take()?.cancel() }
        let isWhole: Bool = await proxy.wait { end in
            stream = SegmentStream(
                proxy, manifest: manifest, of: Key.account,
                places: { [proxy] name in
                    ObjectTarget(
                        cluster: proxy.cluster, policy: 0, account: name.account, container: name.container,
                        object: name.object)
                }, onChunk: { bytes += $0.readableBytesView }, onEnd: end)
            stream?.open { isThere in
                if isThere { stream?.resume() } else { end(false) }
            }
        }
        return isWhole ? bytes : nil
    }
}
