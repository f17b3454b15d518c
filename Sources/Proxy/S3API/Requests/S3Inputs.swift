import Proxy
import S3Protocol

/// Every subresource, query parameter and header of the S3 API, and what becomes of it.
///
/// A request that asks for protection or for another operation is carried out or refused, never ignored. A test
/// compares the table with botocore's model. Names that it lacks are accepted, with the exceptions in `check`.
enum S3Inputs {
    /// A name that ends with a hyphen stands for all that begin with it.
    static let table: [Row] = [
        // The first match counts, so GetPart (`?part&uploadId`) is not taken for ListParts.
        Row(
            .subresource, .ofRefusedOperation,
            [
                "abac", "analytics", "annotation", "default-storage-class", "intelligent-tiering",
                "metadataAnnotationTable", "metadataConfiguration", "metadataInventoryTable", "metadataJournalTable",
                "metadataTable", "metrics", "part", "renameObject", "restore", "select", "session", "torrent",
            ]),
        // `S3Route` has their routes, and refuses the methods that have none.
        Row(
            .subresource, .implemented,
            [
                "accelerate", "acl", "attributes", "cors", "delete", "encryption", "inventory", "legal-hold",
                "lifecycle", "location", "logging", "notification", "object-lock", "ownershipControls", "policy",
                "policyStatus", "publicAccessBlock", "replication", "requestPayment", "retention", "tagging",
                "uploadId", "uploads", "versioning", "versions", "website", "ringfort-dialect", "ringfort-replica",
                "snapshots", "snapshot-diff", "snapshot-restore", "snapshot-schedules", "ringfort-usage",
                "ringfort-storage-policy",
            ]),

        Row(
            .parameter, .implemented,
            [
                "bucket-region", "continuation-token", "delimiter", "encoding-type", "fetch-owner", "key-marker",
                "list-type", "marker", "max-buckets", "max-keys", "max-parts", "max-uploads", "part-number-marker",
                "partNumber", "prefix", "response-cache-control", "response-content-disposition",
                "response-content-encoding", "response-content-language", "response-content-type", "response-expires",
                "start-after", "upload-id-marker", "version-id-marker", "versionId", "id",
            ]),
        // MinIO's, for listeners and for listings with each object's metadata.
        Row(.parameter, .implemented, ["events", "ping", "suffix", "metadata"]),
        Row(
            .parameter, .ofRefusedOperation,
            ["annotation-prefix", "annotationName", "max-annotation-results", "select-type"]),
        // SDKs repeat the operation's name in `x-id`.
        Row(.parameter, .harmless, ["x-id"]),
        Row(.parameter, .refused("Listing directory buckets", in: .listing), ["max-directory-buckets"]),
        Row(
            .parameter, .refused("A part without uploadId", in: [.upload, .copy], as: .invalidRequest), ["partNumber"]),
        Row(
            .parameter, .refused("MinIO's replication API", in: .listing),
            ["replication-check", "replication-metrics", "replication-reset-status"]),
        Row(.parameter, .refused("Transforming an object with a function", in: .read), ["lambdaArn"]),

        Row(
            .header, .implemented,
            [
                "cache-control", "content-disposition", "content-encoding", "content-language", "content-length",
                "content-md5", "content-type", "expires", "if-match", "if-modified-since", "if-none-match",
                "if-unmodified-since", "range", "x-amz-acl", "x-amz-bucket-object-lock-enabled",
                "x-amz-bypass-governance-retention", "x-amz-checksum-algorithm", "x-amz-checksum-crc32",
                "x-amz-checksum-crc32c", "x-amz-checksum-crc64nvme", "x-amz-checksum-md5", "x-amz-checksum-mode",
                "x-amz-checksum-sha1", "x-amz-checksum-sha256", "x-amz-checksum-sha512", "x-amz-checksum-type",
                "x-amz-confirm-remove-self-bucket-access", "x-amz-copy-source", "x-amz-copy-source-if-match",
                "x-amz-copy-source-if-modified-since", "x-amz-copy-source-if-none-match",
                "x-amz-copy-source-if-unmodified-since", "x-amz-copy-source-range",
                "x-amz-copy-source-server-side-encryption-customer-algorithm",
                "x-amz-copy-source-server-side-encryption-customer-key",
                "x-amz-copy-source-server-side-encryption-customer-key-md5", "x-amz-expected-bucket-owner",
                "x-amz-grant-full-control", "x-amz-grant-read", "x-amz-grant-read-acp", "x-amz-grant-write",
                "x-amz-grant-write-acp", "x-amz-if-match-last-modified-time", "x-amz-if-match-size", "x-amz-max-parts",
                "x-amz-meta-", "x-amz-metadata-directive", "x-amz-mp-object-size", "x-amz-object-attributes",
                "x-amz-object-lock-legal-hold", "x-amz-object-lock-mode", "x-amz-object-lock-retain-until-date",
                "x-amz-object-ownership", "x-amz-part-number-marker", "x-amz-request-payer",
                "x-amz-sdk-checksum-algorithm", "x-amz-server-side-encryption",
                "x-amz-server-side-encryption-aws-kms-key-id", "x-amz-server-side-encryption-customer-algorithm",
                "x-amz-server-side-encryption-customer-key", "x-amz-server-side-encryption-customer-key-md5",
                "x-amz-skip-destination-validation", "x-amz-source-expected-bucket-owner", "x-amz-storage-class",
                "x-amz-tagging", "x-amz-tagging-directive", "x-amz-transition-default-minimum-object-size",
                "x-amz-website-redirect-location",
            ]),
        Row(
            .header, .ofRefusedOperation,
            [
                "x-amz-client-token", "x-amz-create-session-mode", "x-amz-fwd-", "x-amz-object-if-match",
                "x-amz-rename-source-", "x-amz-request-route", "x-amz-request-token",
            ]),
        // No bucket has MFA delete or needs a token for object lock. No object has annotations or a restore status.
        Row(
            .header, .harmless,
            [
                "x-amz-mfa", "x-amz-bucket-object-lock-token", "x-amz-object-annotation-directive",
                "x-amz-optional-object-attributes",
            ]),
        // These are for Amazon's key service, and the body is encrypted without them. Old MinIO clients send the last.
        Row(
            .header, .harmless,
            [
                "x-amz-server-side-encryption-bucket-key-enabled", "x-amz-server-side-encryption-context",
                "x-amz-server-side-encryption-encryption-context",
            ]),
        Row(.header, .refused("An event hold", value: .other(than: "OFF")), ["x-amz-object-lock-event-hold"]),
        Row(
            .header, .refused("An event hold"),
            ["x-amz-object-lock-event-hold-duration-days", "x-amz-object-lock-event-hold-duration-years"]),
        Row(
            .header, .refused("An XXHASH checksum", as: .invalidRequest),
            ["x-amz-checksum-xxhash128", "x-amz-checksum-xxhash3", "x-amz-checksum-xxhash64"]),
        Row(.header, .refused("A regional namespace", value: .other(than: "global")), ["x-amz-bucket-namespace"]),
        Row(.header, .refused("A conditional abort"), ["x-amz-if-match-initiated-time"]),
        Row(.header, .refused("Renaming an object"), ["x-amz-rename-source"]),
        Row(.header, .refused("Appending to an object"), ["x-amz-write-offset-bytes"]),
        // With a bucket, this header is not misread: one that has objects gets `BucketNotEmpty`.
        Row(
            .header, .refused("A forced delete", in: .deletion, value: .other(than: "false")), ["x-minio-force-delete"]),
        Row(
            .header, .refused("Reading inside a zip file", in: [.listing, .read], value: .only("true")),
            ["x-minio-extract"]),
        Row(
            .header, .refused("Extracting a snowball archive", in: .upload, value: .only("true")),
            ["x-amz-meta-snowball-auto-extract"]),
        Row(.header, .refused("An upload to several keys"), ["x-minio-fanout-list"]),
    ]

    /// The query parameters that select an operation.
    static let subresources = names(of: .subresource)

    /// Refuses what the table refuses, unknown headers that ask for protection, and a listing's unknown subresource.
    ///
    /// - Parameter headers: or the fields of a form.
    /// - Throws: `NotImplemented` or `InvalidRequest`, with the name of the input.
    @discardableResult
    static func check(
        _ headers: some HeaderFields, _ parameters: QueryParameters = QueryParameters(), of operation: Operations
    ) throws(S3Error) -> HeaderGroups {
        if !parameters.isEmpty { try check(parameters, of: operation) }
        var groups = HeaderGroups(hasEncryption: false, hasLock: false)
        var error: S3Error?
        headers.forEachField { name, value in
            guard name.count >= shortestCheckedHeader, ASCII.lower(name[0]) == UInt8(ascii: "x"), error == nil
            else { return }
            for (refused, refusal) in refusedHeaders where name.equalsIgnoringCase(refused) {
                // The metadata of a replica is only data.
                let isData = name.hasPrefixIgnoringCase("x-amz-meta-") && headers.value(of: "x-ringfort-origin") != nil
                if refusal.applies(to: operation, value), !isData { error = refusal.error("Header", name) }
            }
            if name.hasPrefixIgnoringCase("x-amz-server-side-encryption") {
                groups.hasEncryption = true
            } else if name.hasPrefixIgnoringCase("x-amz-object-lock-") {
                groups.hasLock = true
            } else if !name.hasPrefixIgnoringCase("x-amz-if-") {
                if name.equalsIgnoringCase(TigrisHeaders.version) { groups.namesSnapshot = true }
                return
            }
            if !knownHeaders.contains(where: { name.equalsIgnoringCase($0) }) {
                error = Refusal(feature: "This header").error("Header", name)
            }
        }
        if let error { throw error }
        return groups
    }

    private static func check(_ parameters: QueryParameters, of operation: Operations) throws(S3Error) {
        for (name, refusal) in refusedParameters where refusal.operations.contains(operation) {
            if parameters.contains(name) { throw refusal.error("Parameter", "\(name)".utf8) }
        }
        // A word without a value is a subresource, unless the request also has a parameter of a listing.
        guard operation == .listing, !listingParameters.contains(where: parameters.contains) else { return }
        let unknown = parameters.names.first { name in
            !name.isEmpty && name.allSatisfy { ASCII.isLetter($0) || $0 == UInt8(ascii: "-") }
                && !name.hasPrefixIgnoringCase("x-amz-") && !knownParameters.contains { name.equals($0) }
        }
        if let unknown { throw Refusal(feature: "This subresource").error("Parameter", unknown) }
    }

    /// In bytes. No refused or protecting header has a shorter name.
    static let shortestCheckedHeader = 14
    private static let listingParameters: [StaticString] = ["list-type", "prefix", "delimiter", "marker", "max-keys"]
    private static let knownHeaders = names(of: .header)
    private static let knownParameters = names(of: .parameter)
    static let refusedHeaders = refusals(of: .header)
    private static let refusedParameters = refusals(of: .parameter)

    private static func names(of place: Place) -> [StaticString] { table.filter { $0.place == place }.flatMap(\.names) }

    private static func refusals(of place: Place) -> [(name: StaticString, refusal: Refusal)] {
        table.flatMap { row -> [(name: StaticString, refusal: Refusal)] in
            guard row.place == place, case .refusal(let refusal) = row.handling else { return [] }
            return row.names.map { ($0, refusal) }
        }
    }
}

extension S3Inputs {
    /// Inputs that are handled alike.
    struct Row: Sendable {
        let place: Place
        let handling: Handling
        let names: [StaticString]

        init(_ place: Place, _ handling: Handling, _ names: [StaticString]) {
            self.place = place
            self.handling = handling
            self.names = names
        }
    }

    enum Place: Sendable {
        case subresource, parameter, header
    }

    enum Handling: Sendable {
        case implemented
        /// Accepted, and without effect.
        case harmless
        /// Belongs to an operation that has no route, and gets `NotImplemented` as a whole.
        case ofRefusedOperation
        case refusal(Refusal)

        static func refused(
            _ feature: StaticString, in operations: Operations = .all, value: Refusal.Value = .any,
            as code: S3ErrorCode = .notImplemented
        ) -> Handling {
            .refusal(Refusal(feature: feature, operations: operations, value: value, code: code))
        }
    }

    /// When an input is refused, and with which error.
    struct Refusal: Sendable {
        enum Value: Sendable {
            case any
            case only(StaticString)
            case other(than: StaticString)
        }

        let feature: StaticString
        var operations = Operations.all
        var value = Value.any
        var code = S3ErrorCode.notImplemented

        func applies(to operation: Operations, _ given: UnsafeRawBufferPointer) -> Bool {
            guard operations.contains(operation) else { return false }
            return switch value {
            case .any: true
            case .only(let refused): given.equalsIgnoringCase(refused)
            case .other(let accepted): !given.equalsIgnoringCase(accepted)
            }
        }

        func error(_ place: String, _ name: some Collection<UInt8>) -> S3Error {
            let message = "\(feature) is not supported: \(String(decoding: name, as: UTF8.self))"
            return S3Error(code, message, details: [S3Error.Detail(place, name)])
        }
    }

    /// The kinds of operations that an input can turn into another one.
    struct Operations: OptionSet, Sendable {
        let rawValue: UInt8

        /// ListBuckets and ListObjects.
        static let listing = Operations(rawValue: 1)
        /// GetObject and HeadObject.
        static let read = Operations(rawValue: 2)
        /// PutObject.
        static let upload = Operations(rawValue: 4)
        static let copy = Operations(rawValue: 8)
        /// DeleteObject.
        static let deletion = Operations(rawValue: 16)
        static let other = Operations(rawValue: 32)
        static let all = Operations(rawValue: .max)
    }

    /// Which groups of headers a request may have, so that handlers need not search for them again.
    struct HeaderGroups: Equatable {
        var hasEncryption = true
        var hasLock = true
        var namesSnapshot = false
    }
}
