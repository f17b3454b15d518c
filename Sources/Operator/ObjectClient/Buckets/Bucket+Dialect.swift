import Glibc
import HTTPClient
import LocalNode
import S3Protocol

/// See "Dialects" in Documentation/reference/minio.md.
extension Bucket {
    /// Whose S3 a bucket of a Ringfort follows.
    package enum Dialect: String, CaseIterable, Sendable {
        case s3, minio
        case minioWithExactKeys = "minio-exact-keys"

        fileprivate static let headerName = "x-ringfort-dialect"

        var header: HTTPField { HTTPField(Self.headerName, rawValue) }
    }

    /// For so many seconds a node may go by a bucket's former settings.
    private static let settingsDelay: UInt32 = 3

    /// `nil` at another kind of store.
    package func dialect() throws -> Dialect? {
        let response = try S3Failure.ignoring(403, 501) { try client.send(request("GET", "versioning")) }
        return response?.header(Dialect.headerName).flatMap(Dialect.init)
    }

    /// For `minio`, it first moves each object whose key begins with a slash to the key without it.
    package func setDialect(_ dialect: Dialect) throws {
        // Another store would take the request for the creation of the bucket.
        guard let present = try self.dialect() else {
            throw CommandError("only the buckets of a Ringfort have a dialect")
        }
        guard present != dialect else { return }
        guard dialect == .minio else { return try send(dialect) }
        let slash = location.appending(ObjectKey("/"))
        if try S3Failure.ignoring(409, in: { try send(dialect) }) == nil {
            try requireOnlyObjects(under: slash)
            try removeSlashes(of: client.entries(under: slash, .current))
            try send(dialect)
        }
        sleep(Self.settingsDelay)
        guard try !client.firstEntries(in: slash, count: 1).isEmpty else { return }
        try send(.minioWithExactKeys)
        throw CommandError("a client has just written a key that begins with a slash. Try again")
    }

    private func send(_ dialect: Dialect) throws {
        var request = request("PUT", "ringfort-dialect")
        request.headers = [dialect.header]
        try client.send(request)
    }

    /// A renamed object would leave its versions behind, and with them its lock.
    private func requireOnlyObjects(under slash: S3Location) throws {
        let uploads = S3Request("GET", location, query: ["uploads": "", "prefix": "/", "max-uploads": "1"])
        guard try client.document("ListMultipartUploadsResult", uploads).all("Upload").isEmpty else {
            throw CommandError(
                "an unfinished upload has a key that begins with a slash. Complete or abort it, and try again")
        }
        guard try versioning() == .off else {
            throw CommandError(
                "keys begin with a slash, and their versions cannot be renamed. Copy what you need to keys without it, "
                    + "run `ringfort rm -r --versions \(Quoting.shell(slash.description))`, and try again")
        }
    }

    private func removeSlashes(of entries: [ObjectEntry]) throws {
        let targets = entries.map {
            location.appending(ObjectKey(bytes: $0.location.key.bytes.drop { $0 == ObjectKey.slash }))
        }
        var seen: Set<S3Location> = []
        let taken = try zip(entries, targets).filter { _, target in
            try target.key.isEmpty || !seen.insert(target).inserted
                || S3Failure.ignoring(404) { try client.head(ObjectEntry(location: target)) } != nil
        }
        guard taken.isEmpty else {
            throw CommandError(
                "these objects have a namesake without the slash. Remove or rename one of each pair, and try again: "
                    + taken.map(\.0.location.description).abridged)
        }
        let silence = TransferProgress(showsProgress: false, listsChanges: false)
        let context = TransferContext(client, settings: TransferSettings(), progress: silence)
        _ = try context.threads.map(count: entries.count) { index in
            let move = try Move(.withinEndpoint(entries[index], to: targets[index]), context)
            _ = try move.run(context)
            try move.verify(context)
            try move.removeSource(.object(entries[index]), context.client)
        }
    }
}
