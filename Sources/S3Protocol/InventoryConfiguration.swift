import NIOCore

/// A list of all objects of a bucket that is written into a bucket day by day (`InventoryConfiguration`).
///
/// Source: Amazon S3 API Reference, "InventoryConfiguration"; User Guide, "Amazon S3 Inventory list".
package struct InventoryConfiguration: Sendable {
    /// What a list can tell beside names and versions.
    package enum Field: String, CaseIterable, Sendable {
        case size = "Size"
        case lastModified = "LastModifiedDate"
        case etag = "ETag"
        case storageClass = "StorageClass"
        case isMultipart = "IsMultipartUploaded"
        /// Nothing is replicated or archived here: these are always empty.
        case replication = "ReplicationStatus"
        case accessTier = "IntelligentTieringAccessTier"
    }

    /// Configurations of one bucket.
    package static let most = 100
    private static let longestID = 64

    package let id: [UInt8]
    package private(set) var isEnabled: Bool
    package let prefix: [UInt8]
    /// The bucket that gets the list, and what names there begin with.
    package let bucket: [UInt8]
    package let targetPrefix: [UInt8]
    /// Whether versions and marks of deletion are listed too.
    package let hasVersions: Bool
    /// Days from one list to the next.
    package let interval: Int64
    package let fields: [Field]
    /// As it is given back.
    package let document: XMLElement
    /// The account of the bucket that gets the list; documents need not say it.
    package var account: [UInt8] = []
    /// Why a stored configuration is disabled: it would be refused today, and might list objects that it should not.
    package private(set) var problem: String?

    /// - Throws: `MalformedXML`, `InvalidArgument`, or `NotImplemented` for other formats than CSV, and for what the listing of a bucket does not know.
    package init(_ document: XMLElement?) throws(S3Error) {
        guard let document, document.has("InventoryConfiguration"), let id = document.child("Id")?.trimmedText,
            let target = document.child("Destination")?.child("S3BucketDestination"),
            let arn = target.child("Bucket")?.trimmedText, let format = target.child("Format")?.trimmedText,
            let isEnabled = document.child("IsEnabled")?.trimmedText.lowercased,
            let frequency = document.child("Schedule")?.child("Frequency")?.trimmedText,
            let versions = document.child("IncludedObjectVersions")?.trimmedText
        else { throw S3Error(.malformedXML) }
        guard Self.isID(id) else { throw S3Error(.invalidArgument, "The inventory configuration id is not valid") }
        let start = Array("arn:aws:s3:::".utf8)
        guard arn.starts(with: start), arn.count > start.count else {
            throw S3Error(.invalidArgument, "The destination is not a bucket ARN")
        }
        func absent(_ element: StaticString, _ value: [UInt8]) -> S3Error {
            S3Error(.notImplemented, "There is no \(element) \(String(decoding: value, as: UTF8.self))")
        }
        guard format.elementsEqual("CSV".utf8) else { throw absent("Format", format) }
        // Lists are encrypted as their bucket wants it.
        guard target.child("Encryption") == nil else { throw absent("Encryption", []) }
        switch String(decoding: frequency, as: UTF8.self) {
        case "Daily": interval = 1
        case "Weekly": interval = 7
        default: throw S3Error(.malformedXML)
        }
        switch String(decoding: versions, as: UTF8.self) {
        case "All": hasVersions = true
        case "Current": hasVersions = false
        default: throw S3Error(.malformedXML)
        }
        fields = try (document.child("OptionalFields")?.all("Field") ?? []).map { element throws(S3Error) in
            guard let field = Field(rawValue: String(decoding: element.trimmedText, as: UTF8.self)) else {
                throw absent("Field", element.trimmedText)
            }
            return field
        }
        self.id = id
        self.isEnabled = isEnabled.elementsEqual("true".utf8)
        prefix = document.child("Filter")?.value(of: "Prefix") ?? []
        bucket = Array(arn.dropFirst(start.count))
        targetPrefix = target.value(of: "Prefix") ?? []
        self.document = document
    }

    /// It stands in the names of the lists.
    private static func isID(_ id: [UInt8]) -> Bool {
        1...longestID ~= id.count
            && id.allSatisfy { byte in
                0x30...0x39 ~= byte || 0x41...0x5A ~= byte || 0x61...0x7A ~= byte || [0x2D, 0x2E, 0x5F].contains(byte)
            }
    }

    /// The account that the document names, if any.
    package var namedAccount: [UInt8]? {
        document.child("Destination")?.child("S3BucketDestination")?.child("AccountId")?.trimmedText
    }

    // MARK: As they are stored

    /// All configurations of a bucket.
    package static func all(stored: [UInt8]) -> [InventoryConfiguration] {
        ((try? XMLElement.parse(stored))?.children ?? []).compactMap { element in
            var configuration = try? InventoryConfiguration(element.child("InventoryConfiguration"))
            configuration?.account = element.value(of: "Account") ?? []
            if let problem = XMLSchema.inventory.problem(in: element.child("InventoryConfiguration")) {
                configuration?.isEnabled = false
                configuration?.problem = problem
            }
            return configuration
        }
    }

    package static func stored(_ all: [InventoryConfiguration]) -> [UInt8] {
        guard !all.isEmpty else { return [] }
        var document = XMLElement(Array("Inventories".utf8))
        document.children = all.map { configuration in
            var account = XMLElement(Array("Account".utf8))
            account.text = configuration.account
            var element = XMLElement(Array("Inventory".utf8))
            element.children = [account, configuration.document]
            return element
        }
        return Array(document.written().readableBytesView)
    }
}
