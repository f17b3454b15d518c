import LocalNode
import S3Protocol

/// Which versions of each object a listing has.
package enum VersionChoice: Equatable, Sendable {
    case current
    /// With delete markers.
    case all
    case at(ObjectTime)
}

extension S3Client {
    /// The buckets of the account.
    package func buckets() throws -> [ObjectEntry] {
        let result = try document("ListAllMyBucketsResult", S3Request("GET", nil))
        return try (result.child("Buckets")?.all("Bucket") ?? []).map { row in
            // Rounded down like the dates of a Ringfort's objects, with which an import compares it.
            ObjectEntry(
                location: S3Location(bucket: try row.required("Name")), kind: .bucket,
                modified: row.value(of: "CreationDate").flatMap(S3Date.seconds).map(ObjectTime.init(seconds:)))
        }
    }

    /// Lists the folder of this name or, if there is none, the keys that begin with it.
    package func listFolderOrPrefix(
        _ location: S3Location, _ choice: VersionChoice, recursive: Bool,
        visit: (ObjectEntry, _ relativeName: ObjectKey) throws -> Void
    ) throws {
        var isFound = false
        for prefix in location.key.isFolder ? [location] : [location.asFolder, location] where !isFound {
            let folder = prefix.key.parent
            try list(prefix, choice, recursive: recursive) { entry in
                isFound = true
                try visit(entry, entry.location.key.relative(to: folder))
            }
        }
    }

    /// Visits everything whose key begins with `prefix`, holding one page at a time.
    private func list(
        _ prefix: S3Location, _ choice: VersionChoice, recursive: Bool = true, visit: (ObjectEntry) throws -> Void
    ) throws {
        guard case .at(let time) = choice else {
            return try pages(of: prefix, versions: choice == .all, query: recursive ? [:] : ["delimiter": "/"]) {
                page in
                try page.forEach(visit)
                return true
            }
        }
        try requireHistory(of: prefix)
        // The endpoint would also list folders that were empty at that time.
        var lastFolder: S3Location?
        try versions(under: prefix, at: time) { version in
            let name = version.location.key.relative(to: prefix.key).bytes
            guard !recursive, let slash = name.firstIndex(of: ObjectKey.slash) else { return try visit(version) }
            let folder = prefix.appending(ObjectKey(bytes: name[...slash]))
            if folder != lastFolder { try visit(ObjectEntry(location: folder, kind: .folder)) }
            lastFolder = folder
        }
    }

    /// Keys that have changed since then need a request each, so they are looked up in batches.
    private func versions(under prefix: S3Location, at time: ObjectTime, visit: (ObjectEntry) throws -> Void) throws {
        let (batchSize, threads) = (1_000, ThreadBudget(16))
        var batch: [ObjectHistory] = []
        func visitBatch() throws {
            let found = try threads.map(count: batch.count) { [batch] in try batch[$0].readableVersion(at: time, self) }
            for case let version? in found { try visit(version) }
            batch = []
        }
        try histories(under: prefix) { history in
            batch.append(history)
            if batch.count == batchSize { try visitBatch() }
        }
        try visitBatch()
    }

    /// The objects and folders on the first page of a listing.
    package func firstEntries(in prefix: S3Location, count: Int) throws -> [ObjectEntry] {
        var entries: [ObjectEntry] = []
        try pages(of: prefix, versions: false, query: ["delimiter": "/", "max-keys": String(count)]) { page in
            entries = page
            return false
        }
        return entries
    }

    func hasVersions(in bucket: S3Location) throws -> Bool {
        var isEmpty = true
        try pages(of: bucket, versions: true, query: ["max-keys": "1"]) { page in
            isEmpty = page.isEmpty
            return isEmpty
        }
        return !isEmpty
    }

    func entries(under prefix: S3Location, _ choice: VersionChoice) throws -> [ObjectEntry] {
        var entries: [ObjectEntry] = []
        try list(prefix, choice) { try entries.appendWithinLimit($0) }
        return entries
    }

    func histories(under prefix: S3Location, visit: (ObjectHistory) throws -> Void) throws {
        var history = ObjectHistory()
        try list(prefix, .all) { entry in
            if let last = history.entries.last, last.location != entry.location {
                try visit(history)
                history = ObjectHistory()
            }
            try history.entries.appendWithinLimit(entry)
        }
        if !history.entries.isEmpty { try visit(history) }
    }

    func history(of object: S3Location) throws -> ObjectHistory {
        var history = ObjectHistory()
        try pages(of: object, versions: true, query: [:]) { page in
            for entry in page where entry.location == object { try history.entries.appendWithinLimit(entry) }
            return page.allSatisfy { $0.location == object }
        }
        return history
    }

    /// A user who may list versions need not be allowed to read the bucket's settings.
    func requireHistory(of location: S3Location) throws {
        guard try S3Failure.ignoring(403, in: { try Bucket(location, self).versioning() }) != .off else {
            throw CommandError("the bucket \(location.bucket) has no versioning, so its past is not known")
        }
    }

    /// Requests pages for as long as `visit` returns true.
    private func pages(
        of prefix: S3Location, versions: Bool, query: [String: String], visit: ([ObjectEntry]) throws -> Bool
    ) throws {
        var query = query
        query["prefix"] = prefix.key.description
        query["encoding-type"] = "url"
        query[versions ? "versions" : "list-type"] = versions ? "" : "2"
        var position: [S3Parameter] = []
        while true {
            var request = S3Request("GET", prefix.root, query: query)
            for (name, value) in position { request.query[name] = value.text }
            let page = try ListingPage(
                document(versions ? "ListVersionsResult" : "ListBucketResult", request), of: prefix, at: position)
            guard try visit(page.entries), let next = page.next else { return }
            position = next
        }
    }
}
