import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// How the names in a listing are written: as they are, or percent-encoded for clients that ask for it, since XML can't carry all of them.
struct S3NameEncoding {
    private let isURL: Bool

    init(_ parameters: QueryParameters) throws(S3Error) {
        let type = parameters.value(of: "encoding-type")
        isURL = type?.equals("url") ?? false
        guard isURL || type?.isEmpty ?? true else {
            throw S3Error(
                .invalidArgument, "Invalid Encoding Method specified in Request",
                details: [S3Error.Detail("ArgumentName", "encoding-type".utf8)])
        }
    }

    func callAsFunction(_ name: some Collection<UInt8>) -> [UInt8] {
        isURL ? PercentEncoding.encoded(name) : Array(name)
    }

    func add(to xml: inout XMLWriter) {
        if isURL { xml.add("EncodingType", "url") }
    }
}

/// What a listing of a bucket is asked for.
struct S3ListQuery {
    static let mostKeys = Constraints.maxS3Listing

    let prefix: [UInt8]
    let delimiter: [UInt8]
    /// Rows and common prefixes that are answered at most.
    let limit: Int
    let encoding: S3NameEncoding

    /// - Parameter limitName: of the parameter that has the limit.
    init(_ parameters: QueryParameters, limitName: StaticString = "max-keys") throws(S3Error) {
        encoding = try S3NameEncoding(parameters)
        prefix = Array(parameters.value(of: "prefix") ?? [])
        delimiter = Array(parameters.value(of: "delimiter") ?? [])
        guard let given = parameters.value(of: limitName), !given.isEmpty else {
            limit = Self.mostKeys
            return
        }
        guard let number = given.decimal, number <= UInt64(Int32.max) else {
            throw S3Error(
                .invalidArgument, "Argument \(limitName) must be an integer between 0 and \(Int32.max)",
                details: [S3Error.Detail("ArgumentName", "\(limitName)".utf8), S3Error.Detail("ArgumentValue", given)])
        }
        limit = min(Int(number), Self.mostKeys)
    }

    /// Where a page begins after this name. A name inside of a common prefix was on the page before with all others that have it.
    func start(after marker: [UInt8]) -> [UInt8] {
        guard !delimiter.isEmpty, marker.starts(with: prefix) else { return marker }
        let rest = marker[prefix.count...]
        guard rest.count >= delimiter.count else { return marker }
        for start in rest.startIndex...(rest.endIndex - delimiter.count)
        where rest[start...].starts(with: delimiter) {
            // Above every text that begins so.
            return Array(marker[..<(start + delimiter.count)]) + [255]
        }
        return marker
    }

    func table(_ target: TableTarget, after marker: [UInt8]) -> ListTable {
        // One more shows whether there are more.
        ListTable(
            table: target.address(0), limit: limit + 1, marker: start(after: marker), prefix: prefix,
            delimiter: delimiter
        ).withoutVersions
    }
}

/// ListObjects, in both versions.
final class S3ObjectList: GatewayRequest {
    override var mayGoOnUncertain: Bool { true }

    private struct Page {
        var query: S3ListQuery
        /// The second version of the operation.
        var isSecond: Bool
        var marker: [UInt8]
        var showsOwner: Bool
    }

    override func run() {
        guard let account, let container else {
            return fail(OperationError(.notFound))
        }
        let parameters = s3.parameters
        do throws(S3Error) {
            let query = try S3ListQuery(parameters)
            let isSecond = parameters.value(of: "list-type")?.equals("2") ?? false
            var marker = parameters.value(of: isSecond ? "start-after" : "marker").map { Array($0) } ?? []
            if isSecond, let token = parameters.value(of: "continuation-token") {
                guard let name = ByteText.bytes(base64URL: token) else {
                    throw S3Error(.invalidArgument, "The continuation token provided is incorrect")
                }
                if !name.isEmpty { marker = name }
            }
            let showsOwner = !isSecond || parameters.value(of: "fetch-owner")?.equals("true") ?? false
            let page = Page(query: query, isSecond: isSecond, marker: marker, showsOwner: showsOwner)
            let target = TableTarget(cluster: loop.cluster, account: account, container: container)
            TableListing.run(
                loop, target, query.table(target, after: marker), acceptsMinority: loop.cluster.acceptsMinority
            ) { [self] outcome in
                switch outcome {
                case .unavailable(let failure): fail(failure)
                case .page(let state, _, let entries): answer(state, entries, page)
                }
            }
        } catch {
            fail(error)
        }
    }

    private func answer(_ state: TableState, _ entries: ByteBuffer, _ page: Page) {
        guard isCertain(of: state.head) else { return fail(Self.uncertainAccount) }
        guard state.isLive, let table = state.head else {
            return fail(OperationError(.notFound))
        }
        let parameters = s3.parameters
        let limit = page.query.limit
        let encoding = page.query.encoding
        var rows = 0
        var last: [UInt8] = []
        var prefixes: [[UInt8]] = []
        var objects = S3ListedObjects(loop.cluster)
        var xml = XMLWriter("ListBucketResult", capacity: 1024 + entries.readableBytes * 4)
        xml.add("Name", table.container)
        xml.add("Prefix", encoding(page.query.prefix))
        xml.add("MaxKeys", limit)
        if !page.query.delimiter.isEmpty { xml.add("Delimiter", encoding(page.query.delimiter)) }
        encoding.add(to: &xml)
        let isReadable = ListingEntry.forEach(in: entries) { entry in
            guard rows + prefixes.count < limit else {
                rows += 1
                return
            }
            switch entry {
            case .subdirectory(let name):
                prefixes.append(name)
                last = name
            case .row(let row):
                rows += 1
                last = row.name
                xml.add("Contents") { xml in
                    xml.add("Key", encoding(row.name))
                    objects.add(row, to: &xml)
                    if page.showsOwner { xml.addOwner(table.account) }
                }
            }
        }
        guard isReadable else { return fail(StorageFailure(.corrupt, "a listing can't be read")) }
        for prefix in prefixes { xml.add("CommonPrefixes") { $0.add("Prefix", encoding(prefix)) } }
        let isPartial = rows + prefixes.count > limit && limit > 0
        xml.add("IsTruncated", isPartial)
        if page.isSecond {
            xml.add("KeyCount", min(rows + prefixes.count, limit))
            if let token = parameters.value(of: "continuation-token") { xml.add("ContinuationToken", token) }
            if let start = parameters.value(of: "start-after") { xml.add("StartAfter", encoding(start)) }
            if isPartial { xml.add("NextContinuationToken", ByteText.base64URL(last)) }
        } else {
            xml.add("Marker", encoding(page.marker))
            if isPartial, !page.query.delimiter.isEmpty { xml.add("NextMarker", encoding(last)) }
        }
        respond(xml.finish())
    }
}

/// ListObjectVersions.
final class S3VersionList: GatewayRequest {
    override func run() {
        guard let account, let container else {
            return fail(OperationError(.notFound))
        }
        let parameters = s3.parameters
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        do throws(S3Error) {
            let query = try S3ListQuery(parameters)
            let marker = try marker(parameters, query)
            let target = TableTarget(cluster: loop.cluster, account: account, container: container)
            guard let key = marker?.interrupted else { return list(target, query, marker) }
            findNull(of: key, account, container) { [self] version in
                null = (key, version ?? .unversioned)
                guard case .unversioned? = marker, case .version(let id)? = version else {
                    return list(target, query, marker)
                }
                list(target, query, .version(key, id))
            }
        } catch {
            fail(error)
        }
    }

    private func findNull(
        of key: [UInt8], _ account: [UInt8], _ container: [UInt8], then: @escaping (VersionChoice?) -> Void
    ) {
        guard key.count <= gateway.constraints.maxObjectNameLength, !key.contains(0) else { return then(nil) }
        find(account: account, container: container) { [self] result in
            switch result {
            case .failure(let failure): fail(failure)
            case .success(nil): fail(OperationError(.notFound))
            case .success(let facts?): resolve(.unversioned, of: key, in: facts, then: then)
            }
        }
    }

    /// The last object that is known to have a version `null`, and which that is.
    private var null: (key: [UInt8], version: VersionChoice)?

    /// What the next version of the listing is called. Of each object only the newest `NullVersion` is `null`.
    private func name(of id: VersionID?, _ key: [UInt8]) -> [UInt8] {
        if let id, !id.isNull { return id.text }
        let version = id.map { VersionChoice.version($0) } ?? .unversioned
        if null?.key != key { null = (key, version) }
        return null?.version == version ? VersionChoice.unversioned.text : version.text
    }

    private func marker(_ parameters: QueryParameters, _ query: S3ListQuery) throws(S3Error) -> VersionListing.Marker? {
        let key = parameters.value(of: "key-marker").map { Array($0) } ?? []
        guard let text = parameters.value(of: "version-id-marker"), !text.isEmpty else {
            return key.isEmpty ? nil : .name(query.start(after: key))
        }
        guard !key.isEmpty else {
            throw S3Error(.invalidArgument, "A version-id marker cannot be specified without a key marker.")
        }
        if text.equals("null") { return .unversioned(key) }
        guard let id = VersionID(parsing: text) else { throw S3Error(.invalidArgument, "Invalid version id specified") }
        return .version(key, id)
    }

    private func list(_ table: TableTarget, _ query: S3ListQuery, _ marker: VersionListing.Marker?) {
        let limit = query.limit + 1
        let wanted = ListTable(
            table: table.address(0), limit: limit, prefix: query.prefix, delimiter: query.delimiter
        ).withoutVersions
        let (names, versions) = VersionListing.questions(wanted, limit: limit, after: marker)
        read(table, names) { [self] state, entries in
            let names = VersionListing.Page(names: entries, isPartial: entries.count > limit)
            VersionListing.readVersions(versions, beside: names) { [self] query, then in
                read(table, query) { then($1) }
            } then: { [self] versions in
                let listing = VersionListing(
                    names: names, versions: versions, limit: limit, isReversed: false, marker: marker)
                answer(state, listing.items, query)
            }
        }
    }

    private func answer(_ state: TableState, _ items: [VersionListing.Item], _ query: S3ListQuery) {
        guard let table = state.head else { return fail(OperationError(.notFound)) }
        let parameters = s3.parameters
        let encoding = query.encoding
        let isPartial = items.count > query.limit && query.limit > 0
        var xml = XMLWriter("ListVersionsResult", capacity: 1024 + items.count * 400)
        xml.add("Name", table.container)
        xml.add("Prefix", encoding(query.prefix))
        xml.add("KeyMarker", encoding(parameters.value(of: "key-marker") ?? []))
        xml.add("VersionIdMarker", parameters.value(of: "version-id-marker") ?? [])
        xml.add("MaxKeys", query.limit)
        if !query.delimiter.isEmpty { xml.add("Delimiter", encoding(query.delimiter)) }
        encoding.add(to: &xml)
        xml.add("IsTruncated", isPartial)
        let shown = items.prefix(query.limit)
        var objects = S3ListedObjects(loop.cluster)
        for item in shown {
            switch item {
            case .subdirectory(let name): xml.add("CommonPrefixes") { $0.add("Prefix", encoding(name)) }
            case .version(let row, let id, let isLatest):
                let type = (try? ObjectRowValue(decoding: row.value))?.contentType
                let isMark = type == DeletionMark.contentType
                xml.add(isMark ? "DeleteMarker" : "Version") { xml in
                    let key = VersionName.decode(row.name)?.object ?? row.name
                    xml.add("Key", encoding(key))
                    xml.add("VersionId", name(of: id, key))
                    xml.add("IsLatest", isLatest)
                    if isMark {
                        xml.add("LastModified", SwiftTimestamp.s3((id?.timestamp ?? row.timestamp).ticks))
                    } else {
                        objects.add(row, to: &xml)
                    }
                    xml.addOwner(table.account)
                }
            }
        }
        if isPartial, let last = shown.last {
            switch last {
            case .subdirectory(let name): xml.add("NextKeyMarker", encoding(name))
            case .version(let row, let id, _):
                xml.add("NextKeyMarker", encoding(VersionName.decode(row.name)?.object ?? row.name))
                xml.add("NextVersionIdMarker", id?.text ?? Array("null".utf8))
            }
        }
        respond(xml.finish())
    }
}
