internal import Access
import Proxy

/// What a form that uploads files says, as far as it has come: what may be uploaded, for how long, and who has signed that.
///
/// Fields come before the files that they are about. Those that are not known here are dropped.
struct UploadForm {
    private enum Field: String {
        case redirect
        case signature
        case expires
        case longestFile = "max_file_size"
        case mostFiles = "max_file_count"
        case deleteAt = "x_delete_at"
        case deleteAfter = "x_delete_after"
        case contentType = "content-type"
        case contentEncoding = "content-encoding"
    }

    /// What a field has beyond it is cut off.
    static let longestValue = 4096
    static let tooManyFiles = "max file count exceeded"
    static let noFiles = "no files to process"
    static let tooLong = Self.invalid("max_file_size exceeded")
    private static let unsigned = Self.unauthorized("Invalid Signature")

    private var fields: [Field: [UInt8]] = [:]
    private var files: Int64 = 0

    /// - Parameter name: in any case.
    mutating func set(_ name: [UInt8], to value: [UInt8]) {
        guard let field = Field(rawValue: String(decoding: name.map(ASCII.lower), as: UTF8.self)) else { return }
        fields[field] = value
    }

    static func invalid(_ text: String) -> OperationError { OperationError(.invalid, "FormPost: " + text) }

    private static func unauthorized(_ text: String) -> OperationError {
        OperationError.page(.unauthenticated, "FormPost: " + text)
    }

    private func number(_ field: Field, _ problem: String) throws(OperationError) -> Int64 {
        guard let value = fields[field], !value.isEmpty else { return 0 }
        guard let number = value.signedDecimal else { throw Self.invalid(problem) }
        return number
    }

    /// Where the browser goes after the upload.
    var redirect: [UInt8]? { fields[.redirect].flatMap { $0.isEmpty ? nil : $0 } }

    /// Counts another file; `false` when that is one too many.
    mutating func addFile() throws(OperationError) -> Bool {
        files += 1
        return files <= (try number(.mostFiles, "max_file_count not an integer"))
    }

    /// Bytes of a file at most.
    func longestFile() throws(OperationError) -> Int64 { try number(.longestFile, "max_file_size not an integer") }

    /// The headers of the PUT that a file stands for.
    ///
    /// - Parameter part: headers of the file itself, which count for what the form does not say.
    func headers(_ part: [MetadataItem]) throws(OperationError) -> [MetadataItem] {
        var headers: [MetadataItem] = []
        func add(_ name: String, _ value: [UInt8]) {
            headers.append(MetadataItem(name: Array(name.utf8), value: value))
        }
        if let moment = fields[.deleteAt] {
            guard moment.signedDecimal != nil else {
                throw Self.invalid("x_delete_at not an integer: Unix timestamp required.")
            }
            add("X-Delete-At", moment)
        }
        if let delay = fields[.deleteAfter] {
            guard delay.signedDecimal != nil else {
                throw Self.invalid("x_delete_after not an integer: Number of seconds required.")
            }
            add("X-Delete-After", delay)
        }
        if let type = fields[.contentType] ?? part.value(of: "content-type") {
            add("Content-Type", type.isEmpty ? Array("application/octet-stream".utf8) : type)
        }
        if let encoding = fields[.contentEncoding] ?? part.value(of: "content-encoding") {
            add("Content-Encoding", encoding)
        }
        return headers
    }

    /// The key that the form is signed with, for uploads to `path`.
    ///
    /// - Parameters:
    ///   - path: of the request, decoded.
    ///   - now: seconds since the epoch.
    func key(of keys: [SigningKey], path: [UInt8], now: UInt64) throws(OperationError) -> SigningKey {
        guard !keys.isEmpty else { throw Self.unsigned }
        guard try number(.expires, "expired not an integer") >= Int64(clamping: now) else {
            throw Self.unauthorized("Form Expired")
        }
        guard let signature = KeyedSignature(fields[.signature] ?? []) else { throw Self.unsigned }
        let zero = [UInt8(ascii: "0")]
        func text(_ field: Field) -> [UInt8] { fields[field].flatMap { $0.isEmpty ? nil : $0 } ?? zero }
        let message = [path, redirect ?? [], text(.longestFile), text(.mostFiles), text(.expires)]
            .joined(separator: [10])
        guard
            let key = keys.first(where: { signature.digest.verify(signature.code, of: Array(message), key: $0.key) })
        else { throw Self.unsigned }
        return key
    }

    /// The address that the browser is sent to, with what became of the upload.
    static func address(_ redirect: [UInt8], status: Int, message: String) -> [UInt8] {
        let mark = redirect.contains(UInt8(ascii: "?")) ? "&" : "?"
        return redirect + Array("\(mark)status=\(status)&message=".utf8) + PercentEncoding.encoded(Array(message.utf8))
    }
}
