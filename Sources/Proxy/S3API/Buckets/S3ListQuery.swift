import Access
import Proxy
import S3Protocol
import StorageWire

/// Percent-encodes the names in a listing for clients that ask for it, since XML cannot carry every name.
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

/// The parameters that all listings of a bucket share.
struct S3ListQuery {
    let prefix: [UInt8]
    let delimiter: [UInt8]
    /// The maximum of rows and common prefixes together.
    let limit: Int
    let encoding: S3NameEncoding

    /// - Parameter limitName: of the parameter that has the limit.
    init(_ parameters: QueryParameters, limitName: StaticString = "max-keys", maximum: Int = Constraints.maxS3Listing)
        throws(S3Error)
    {
        encoding = try S3NameEncoding(parameters)
        prefix = Array(parameters.value(of: "prefix") ?? [])
        delimiter = Array(parameters.value(of: "delimiter") ?? [])
        guard let given = parameters.value(of: limitName), !given.isEmpty else {
            limit = maximum
            return
        }
        guard let number = given.decimal, number <= UInt64(Int32.max) else {
            throw S3Error(
                .invalidArgument, "Argument \(limitName) must be an integer between 0 and \(Int32.max)",
                details: [S3Error.Detail("ArgumentName", "\(limitName)".utf8), S3Error.Detail("ArgumentValue", given)])
        }
        limit = min(Int(number), maximum)
    }

    /// The name in `continuation-token`; empty without one.
    static func continuation(in parameters: QueryParameters) throws(S3Error) -> [UInt8] {
        guard let token = parameters.value(of: "continuation-token") else { return [] }
        guard let name = ByteText.bytes(base64URL: token) else {
            throw S3Error(.invalidArgument, "The continuation token provided is incorrect")
        }
        return name
    }

    /// Where the page after a name begins. If the name has a common prefix, the previous page covered all of that.
    func start(after marker: [UInt8]) -> [UInt8] {
        guard !delimiter.isEmpty, marker.starts(with: prefix) else { return marker }
        let rest = marker[prefix.count...]
        guard rest.count >= delimiter.count else { return marker }
        for start in rest.startIndex...(rest.endIndex - delimiter.count)
        where rest[start...].starts(with: delimiter) {
            // Above every name with this prefix.
            return Array(marker[..<(start + delimiter.count)]) + [255]
        }
        return marker
    }

    func table(_ target: TableTarget, after marker: [UInt8]) -> ListTable {
        // The extra entry shows whether the page is truncated.
        ListTable(
            table: target.address(0), limit: limit + 1, marker: start(after: marker), prefix: prefix,
            delimiter: delimiter
        ).withoutVersions
    }
}

extension XMLWriter {
    /// The owner of a bucket and of all that is in it, which is an account.
    mutating func addOwner(_ account: [UInt8]) {
        add("Owner") { xml in
            xml.add("ID", account)
            xml.add("DisplayName", account)
        }
    }
}
