import ErasureCoding
import LocalNode
import Logging
import NIOCore
import Proxy
import Ring
import StorageWire
import StoreClient

/// Reads the manifests of static large objects and multipart objects. Its calls block.
final class ManifestReader {
    private let questions: ReplicaQuestions
    private let directory: ClusterDirectory
    /// Only for manifests that are large, erasure-coded or in another storage policy.
    private var proxy: DetachedProxy?

    init(_ questions: ReplicaQuestions, _ directory: ClusterDirectory) {
        self.questions = questions
        self.directory = directory
    }

    deinit { proxy?.close() }

    /// - Parameter size: of the manifest, in bytes.
    func read(_ name: ObjectName, hash: PathHash, policy: Int, size: Int64) throws -> [UInt8] {
        let record = ReplicaQuestions.newest(try questions.records(of: hash, policy: policy, wanted: .body))
        if let body = record?.body, body.readableBytes == size, !FragmentedBody.isReference(body) {
            return Array(body.readableBytesView)
        }
        let logger = Logger(label: "verify") { _ in SwiftLogNoOpLogHandler() }
        let proxy = try self.proxy ?? DetachedProxy(directory: directory, logger: logger)
        self.proxy = proxy
        let bytes = proxy.eventLoop.flatSubmit { [loop = proxy.loop] in
            Self.read(name, policy: UInt8(policy), loop.value)
        }
        return Array(try bytes.wait().readableBytesView)
    }

    private static func read(_ name: ObjectName, policy: UInt8, _ loop: ProxyLoop) -> EventLoopFuture<ByteBuffer> {
        loop.future {
            let target = ObjectTarget(
                cluster: loop.cluster, policy: policy, account: name.account, container: name.container,
                object: name.object)
            guard let target else { throw CommandError("its storage policy is not in the cluster map") }
            guard let bytes = try? await loop.records.open(target)?.readAll() else {
                throw CommandError("too few copies are ok")
            }
            return bytes
        }
    }
}

extension ReplicaQuestions {
    /// What each replica of an object has, without a check of its disk.
    func records(of hash: PathHash, policy: Int, wanted: ReadObject.Wanted) throws -> [StorageReply] {
        try ask(hash, in: .object(policy: policy)) { device in
            let address = ObjectAddress(device: device, policy: UInt8(policy), hash: hash)
            return .readObject(ReadObject(address: address, wanted: wanted, isOwn: true))
        }.replies
    }
}
