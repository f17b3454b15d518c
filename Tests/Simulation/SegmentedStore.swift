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
    func putSegments(
        _ number: Int, type: [UInt8], _ completion: @escaping ((text: [UInt8], type: [UInt8])?) -> Void
    ) {
        let body = self.body(number)
        let length = max(4, min(3_000, body.count / 3))
        let pieces = stride(from: 0, to: body.count, by: length).map { Array(body[$0..<min(body.count, $0 + length)]) }
        putSegment(0, of: number, pieces, entries: []) { entries in
            guard let entries, let (text, whole) = StaticManifest.encode(entries) else { return completion(nil) }
            completion((text, StoredType(visible: type[...], whole: whole).bytes))
        }
    }

    private func putSegment(
        _ place: Int, of number: Int, _ pieces: [[UInt8]], entries: [StaticManifest.Entry],
        _ completion: @escaping ([StaticManifest.Entry]?) -> Void
    ) {
        guard place < pieces.count else { return completion(entries) }
        guard let target = segment(number, place) else { return completion(nil) }
        let keeper = Keeper<ObjectUpload>()
        let upload = ObjectUpload(
            proxy, target: target, expectedLength: Int64(pieces[place].count),
            seal: { etag, size in
                ObjectHead(
                    account: target.account, container: target.container, object: target.object, size: size,
                    etag: etag, contentType: [])
            },
            completion: { [proxy] outcome in
                // It may be used by who called until that has returned.
                proxy.eventLoop.assumeIsolated().execute { keeper.value = nil }
                guard case .stored(_, let etag, let size) = outcome else { return completion(nil) }
                let segment = SegmentObject(
                    container: target.container, object: target.object, etag: ByteText.hex(etag), size: size)
                putSegment(
                    place + 1, of: number, pieces, entries: entries + [StaticManifest.Entry(Segment(.object(segment)))],
                    completion)
            })
        keeper.value = upload
        upload.write(ByteBuffer(bytes: pieces[place]))
        upload.finish()
    }

    /// All bytes that a manifest stands for; nil when they can't be had.
    func readSegments(_ manifest: [UInt8], _ completion: @escaping ([UInt8]?) -> Void) {
        let keeper = Keeper<SegmentStream>()
        var bytes: [UInt8] = []
        let end: ([UInt8]?) -> Void = { [proxy] bytes in
            proxy.eventLoop.assumeIsolated().execute { keeper.value = nil }
            completion(bytes)
        }
        let stream = SegmentStream(
            proxy, manifest: manifest, of: Key.account,
            places: { [proxy] name in
                ObjectTarget(
                    cluster: proxy.cluster, policy: 0, account: name.account, container: name.container,
                    object: name.object)
            }, onChunk: { bytes += $0.readableBytesView }, onEnd: { end($0 ? bytes : nil) })
        keeper.value = stream
        stream.open { isThere in
            if isThere { stream.resume() } else { end(nil) }
        }
    }
}
