import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// The headers with which Tigris's clients take, list and read snapshots, and create forks.
///
/// Source: Tigris documentation, "Bucket snapshots and forks".
enum TigrisHeaders {
    static let snapshot: StaticString = "x-tigris-snapshot"
    static let version: StaticString = "x-tigris-snapshot-version"
    static let forkSource: StaticString = "x-tigris-fork-source-bucket"
    static let forkSnapshot: StaticString = "x-tigris-fork-source-bucket-snapshot"

    /// Whether a request without a subresource takes or lists snapshots.
    static func meansSnapshots(_ head: RequestHead) -> Bool {
        (head.method == .put || head.method == .get) && head.first(snapshot)?.equalsIgnoringCase("false") == false
    }

    /// Fails for a header that the signature does not cover: whoever has a presigned URL could have added it.
    static func value(of name: StaticString, in request: ProxyRequest) throws(S3Error) -> [UInt8]? {
        guard let value = request.head.value(of: name) else { return nil }
        guard let signature = request.requester.signature else { return value }
        let list = signature.isPresigned ? nil : request.head.value(of: "authorization")
        let words = list?.split { "=;, ".utf8.contains($0) } ?? []
        guard signature.isVersion4, words.contains(where: { $0.equalsIgnoringCase(name) }) else {
            throw S3Error(.accessDenied, "\(name) must be signed in an Authorization header of version 4.")
        }
        return value
    }

    // MARK: Snapshots

    /// The name in `true; name=TEXT`, made valid; `nil` if there is none.
    static func snapshotName(in request: ProxyRequest) throws(S3Error) -> String? {
        let fields = try value(of: snapshot, in: request)?.split(separator: UInt8(ascii: ";"), maxSplits: 1) ?? []
        let option = fields.dropFirst().first?.drop { $0 == UInt8(ascii: " ") } ?? []
        guard fields.first?.equalsIgnoringCase("true") == true, option.isEmpty || option.hasPrefixIgnoringCase("name=")
        else { throw S3Error(.invalidArgument, "\(snapshot) is `true`, or `true; name=NAME`.") }
        let given = option.dropFirst("name=".utf8.count)
        let exact = String(decoding: given, as: UTF8.self)
        let name = SnapshotName.isValid(exact) ? exact : SnapshotName.closest(to: given)
        return name.isEmpty ? nil : name
    }

    static func response(to request: ProxyRequest, _ snapshot: Snapshot) -> ProxyResponse {
        var headers = request.headers()
        headers.append("X-Tigris-Snapshot-Version", snapshot.version)
        return ProxyResponse(.ok, headers)
    }

    /// In the form of ListBuckets, the newest first.
    static func list(_ catalog: SnapshotCatalog, of permit: BucketPermit) -> ProxyResponse {
        var xml = XMLWriter("ListAllMyBucketsResult")
        xml.addOwner(permit.account)
        xml.add("Buckets") { xml in
            for snapshot in catalog.visible.reversed() {
                xml.add("Bucket") { xml in
                    xml.add("Name", Array("\(snapshot.version); name=\(snapshot.name)".utf8))
                    xml.add("CreationDate", SwiftTimestamp.s3(snapshot.time.ticks))
                }
            }
        }
        return permit.request.response(xml: xml.finish())
    }

    /// The bucket at the snapshot that the request's header names, or else as it is.
    static func view(of bucket: ContainerFacts, for request: ProxyRequest) async throws -> ContainerFacts {
        guard let name = try value(of: version, in: request) else { return bucket }
        guard let view = try await SnapshotAccess(request).view(String(decoding: name, as: UTF8.self), of: bucket)
        else {
            throw S3Error(.noSuchSnapshot)
        }
        return view
    }

    // MARK: Forks

    /// The parent and the snapshot of which CreateBucket asks for a fork; `nil` for an empty bucket.
    static func parent(of fork: BucketPermit) async throws -> (permit: BucketPermit, snapshot: String?)? {
        let request = fork.request
        let snapshot = try value(of: forkSnapshot, in: request).map { String(decoding: $0, as: UTF8.self) }
        guard let name = try value(of: forkSource, in: request) else {
            guard snapshot == nil else { throw S3Error(.invalidArgument, "\(forkSnapshot) needs \(forkSource).") }
            return nil
        }
        guard let parent = try await SnapshotAccess(request).bucket(named: name) else {
            throw S3Error(.noSuchBucket, details: [S3Error.Detail("BucketName", name)])
        }
        guard parent.head.account == fork.account else {
            throw S3Error(.accessDenied, "Only a bucket of your own account can be forked.")
        }
        let permit = try await request.gate.permit(.forkBucket, onBucket: parent.head.container, in: fork.account)
        return (permit, snapshot ?? parent.view?.name)
    }

    /// For HeadBucket.
    static func describe(_ bucket: ContainerFacts, in headers: inout ResponseHeaders, _ request: ProxyRequest) {
        guard bucket.canHaveSnapshots(in: request.cluster) else { return }
        headers.append("X-Tigris-Enable-Snapshot", "true")
        guard let parent = bucket.base?.parent, request.requester.owns(bucket.head.account) else { return }
        headers.append("X-Tigris-Fork-Source-Bucket", bytes: PercentEncoding.encoded(parent.container))
        headers.append("X-Tigris-Fork-Source-Bucket-Snapshot", Snapshot.version(at: parent.time))
    }
}
