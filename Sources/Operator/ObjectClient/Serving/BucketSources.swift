package import Cryptography
import HTTPClient
import LocalNode
import MinIOStorage
import S3Protocol

/// Reads and changes the sources of the buckets here. Only a node's own commands can, and no request.
package struct BucketSources: Sendable {
    /// A bucket that is still filling.
    package struct Attachment: Sendable {
        package let source: BucketSource
        /// Whether a whole pass of the fill has ended with objects that it cannot read.
        let isStuck: Bool
        fileprivate let account, id: String
    }

    package typealias Read = @Sendable (_ account: String, _ bucket: String) throws -> (id: String, isStuck: Bool)?
    /// Returns `false` if the bucket's base is no longer `old`.
    package typealias Write =
        @Sendable (_ account: String, _ bucket: String, _ old: String?, _ new: String?) throws -> Bool
    package typealias FindLoss =
        @Sendable (_ account: String, _ bucket: String, _ readsObjects: Bool) throws -> String?

    private let key: ClusterKey
    private let read: Read
    private let write: Write
    /// What the store has lost of a bucket that was served, in words. Its source then has the only copy.
    package let findLoss: FindLoss

    package init(key: ClusterKey, read: @escaping Read, write: @escaping Write, findLoss: @escaping FindLoss) {
        self.key = key
        self.read = read
        self.write = write
        self.findLoss = findLoss
    }

    package func attachment(of bucket: String, in account: String) throws -> Attachment? {
        try read(account, bucket).map {
            Attachment(
                source: try BucketSource(sealed: $0.id, with: key), isStuck: $0.isStuck, account: account, id: $0.id)
        }
    }

    /// The bucket must be empty.
    func attach(_ source: BucketSource, in account: String) throws {
        guard try write(account, source.bucket, nil, source.sealed(with: key)) else {
            throw CommandError("it has another base already")
        }
    }

    /// For a bucket that has not served anything yet.
    func detach(_ attachment: Attachment) throws {
        _ = try write(attachment.account, attachment.source.bucket, attachment.id, nil)
    }

    /// Does nothing if the fill has ended meanwhile. Otherwise the fill goes through the source from its start.
    package func change(_ attachment: Attachment, _ change: (inout BucketSource) throws -> Void) throws {
        var source = attachment.source
        try change(&source)
        guard source != attachment.source else { return }
        guard try !write(attachment.account, source.bucket, attachment.id, source.sealed(with: key)),
            try read(attachment.account, source.bucket) != nil
        else { return }
        throw CommandError("another command has changed the source of \(source.bucket) meanwhile. Try again")
    }

    /// Gives a bucket its source again, if that was encrypted with a cluster key that this node does not have.
    ///
    /// - Parameter plainText: see `BucketSource.plainText`.
    package func restore(_ plainText: String, in account: String) throws {
        let source = try BucketSource(plainText: plainText)
        guard let id = try read(account, source.bucket)?.id, (try? BucketSource(sealed: id, with: key)) == nil else {
            return
        }
        _ = try write(account, source.bucket, id, source.sealed(with: key))
    }

    // MARK: Giving up

    /// What keeps a fill from ending, and the source with which it ends without that.
    package struct Loss {
        package let description: String
        fileprivate let attachment: Attachment
        fileprivate let accepted: BucketSource
    }

    /// Those of the buckets that fill from these drives, or from this endpoint. It walks their sources.
    package func losses(
        among buckets: [S3Location], at client: S3Client, from drives: [String], or endpoint: S3Endpoint?,
        progress: ImportProgress
    ) throws -> [Loss] {
        let (account, names) = (try client.account(), buckets.isEmpty ? try client.buckets().map(\.location) : buckets)
        return try losses(among: names.map(\.bucket), in: account, mayAbandon: !buckets.isEmpty, progress: progress) {
            source in
            source.endpoint?.url == endpoint?.url.description
                && source.drives.allSatisfy(drives.map(absolutePath).contains)
        }
    }

    /// - Parameter mayAbandon: whether a source that fails is given up. It may only be down for a moment.
    func losses(
        among buckets: [String], in account: String, mayAbandon: Bool, progress: ImportProgress,
        where isMeant: (BucketSource) -> Bool
    ) throws -> [Loss] {
        defer { progress.end() }
        return try buckets.compactMap { bucket in
            guard let attachment = try attachment(of: bucket, in: account), !attachment.source.isAbandoned,
                isMeant(attachment.source)
            else { return nil }
            var (source, lost) = (attachment.source, [String]())
            progress.begin("Reading the source of \(bucket)")
            do {
                let digest = try SourceBucket(source).survey(inPages: true, progress: progress).digest
                if digest != source.digest ?? digest {
                    lost.append(
                        "the earlier state of the source of \(bucket) (what is not yet copied comes from the source "
                            + "as it is now, and what is copied may lack its changes)")
                    source.digest = digest
                }
                if source.endpoint == nil { source.revision = try MinIOVolume(source.drives).revision() }
                if attachment.isStuck { lost.append("the objects in \(bucket) that cannot be read") }
                source.acceptsLoss = source.acceptsLoss || attachment.isStuck
            } catch {
                guard mayAbandon else {
                    throw CommandError(
                        "the source of \(bucket) fails: \(error). To give up all that has not been copied from it, pass "
                            + "--bucket \(bucket)")
                }
                lost = ["all objects in \(bucket) that have not been copied, because its source fails (\(error))"]
                source.isAbandoned = true
            }
            return lost.isEmpty
                ? nil : Loss(description: lost.joined(separator: ", and "), attachment: attachment, accepted: source)
        }
    }

    package func accept(_ loss: Loss) throws { try change(loss.attachment) { $0 = loss.accepted } }
}

extension S3Client {
    /// That of the keys, at a Ringfort.
    package func account() throws -> String {
        let listing = try send(S3Request("GET", nil))
        guard listing.header("X-Trans-Id") != nil,
            let account = S3ResponseBody(listing.body).root?.child("Owner")?.value(of: "ID")
        else { throw ImportPass.unsuitableTarget }
        return account.text
    }
}
