import HTTPClient
import NIOCore
import S3Protocol

/// A request before it is signed.
struct S3Request: Sendable {
    let method: String
    /// `nil` for the list of buckets.
    let location: S3Location?
    var query: [String: String]
    var headers: [HTTPField]
    private(set) var body: [UInt8]?

    init(_ method: String, _ location: S3Location?, query: [String: String] = [:], headers: [HTTPField] = []) {
        self.method = method
        self.location = location
        self.query = query
        self.headers = headers
    }

    /// A request for the entry's version, or for the current one if it names none.
    init(_ method: String, _ object: ObjectEntry) {
        self.init(method, object.location)
        query["versionId"] = object.versionID
    }

    /// In the order and form that is signed.
    var encodedQuery: String {
        S3Escaping.query(query.sorted { $0.key < $1.key }.map { ($0.key, Array($0.value.utf8)) })
    }

    func with(body: [UInt8]) -> S3Request {
        var request = self
        request.body = body
        request.headers.append(HTTPField("Content-MD5", Checksum(.md5, of: body).base64.text))
        return request
    }

    func with(document root: StaticString, _ fill: (inout XMLWriter) -> Void) -> S3Request {
        var xml = XMLWriter(root)
        fill(&xml)
        return with(body: Array(xml.finish().readableBytesView))
    }
}

extension XMLElement {
    func required(_ name: StaticString) throws -> String {
        guard let text = string(name) else { throw S3Failure.malformed("it lacks \(name)") }
        return text
    }
}
