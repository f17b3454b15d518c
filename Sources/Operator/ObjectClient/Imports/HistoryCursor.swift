import S3Protocol

/// Reads a bucket's listing key by key, so that two buckets can be walked side by side with a page of each in memory.
struct HistoryCursor: KeyCursor {
    private let client: S3Client
    private let bucket: S3Location
    private let listsVersions: Bool
    private var entries: ArraySlice<ObjectEntry> = []
    /// The parameters of the next page; `nil` after the last.
    private var position: [S3Parameter]? = []
    /// Each page is four times as long as the one before, up to the store's own limit.
    private var pageSize: Int

    private static let maxPageSize = 1000

    /// Reads the first page.
    ///
    /// - Parameter bucket: with the prefix of the keys that are wanted.
    init(
        _ bucket: S3Location, at client: S3Client, listsVersions: Bool, after marker: ObjectKey = ObjectKey(""),
        pageSize: Int = maxPageSize
    ) throws {
        self.client = client
        self.bucket = bucket
        self.listsVersions = listsVersions
        self.pageSize = pageSize
        if !marker.isEmpty { position = [(listsVersions ? "key-marker" : "start-after", marker.bytes)] }
        try fill()
    }

    /// The key of the next history; `nil` at the end.
    var key: ObjectKey? { entries.first?.location.key }

    /// Returns the versions of `key`. The next key has been read by then, so writes to this one cannot disturb it.
    mutating func take() throws -> ObjectHistory {
        var history = ObjectHistory()
        let wanted = key
        while let entry = entries.first, entry.location.key == wanted {
            try history.entries.appendWithinLimit(entry)
            entries.removeFirst()
            try fill()
        }
        return history
    }

    /// Passes over the keys below this one. Returns `false` if that would take another page.
    mutating func skip(to key: ObjectKey) -> Bool {
        entries = entries.drop { $0.location.key < key }
        return !entries.isEmpty || position == nil
    }

    private mutating func fill() throws {
        while entries.isEmpty, let current = position {
            var request = S3Request(
                "GET", bucket.root, query: ["prefix": bucket.key.description, "encoding-type": "url"])
            if pageSize < Self.maxPageSize { request.query["max-keys"] = String(pageSize) }
            pageSize = min(pageSize * 4, Self.maxPageSize)
            request.query[listsVersions ? "versions" : "list-type"] = listsVersions ? "" : "2"
            for (name, value) in current { request.query[name] = value.text }
            let document = try client.document(listsVersions ? "ListVersionsResult" : "ListBucketResult", request)
            let page = try ListingPage(document, of: bucket, at: current)
            entries = page.entries[...]
            position = page.next
        }
    }
}
