import S3Protocol

/// Reads a bucket's listing key by key, so that two buckets can be walked side by side with a page of each in memory.
struct HistoryCursor: KeyCursor {
    private let client: S3Client
    private let bucket: S3Location
    private let listsVersions: Bool
    private var entries: ArraySlice<ObjectEntry> = []
    /// The parameters of the next page; `nil` after the last.
    private var position: [S3Parameter]? = []

    /// Reads the first page.
    init(_ bucket: S3Location, at client: S3Client, listsVersions: Bool) throws {
        self.client = client
        self.bucket = bucket
        self.listsVersions = listsVersions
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

    private mutating func fill() throws {
        while entries.isEmpty, let current = position {
            var request = S3Request("GET", bucket, query: ["prefix": "", "encoding-type": "url"])
            request.query[listsVersions ? "versions" : "list-type"] = listsVersions ? "" : "2"
            for (name, value) in current { request.query[name] = value.text }
            let document = try client.document(listsVersions ? "ListVersionsResult" : "ListBucketResult", request)
            let page = try ListingPage(document, of: bucket, at: current)
            entries = page.entries[...]
            position = page.next
        }
    }
}
