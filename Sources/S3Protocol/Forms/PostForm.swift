/// What a form says that uploads an object from a browser: its fields up to the file.
///
///     try form.append(name, value)                     // for each of them
///     form.substitute(filename: filename)
///     if let signature = try form.signature() {        // else it is anonymous
///         try signature.verify(secret: secret, keys: keys)
///         let policy = try form.policy()
///         try policy.check(form, bucket: bucket, now: now)   // and `policy.lengths` for the file
///     }
///
/// Source: Amazon S3 API Reference, "Browser-Based Uploads Using POST".
package struct PostForm: Sendable {
    package struct Field: Equatable, Sendable {
        /// In lower case.
        package var name: [UInt8]
        package var value: [UInt8]
    }

    /// Bytes of all fields together.
    package static let limit = 20_480
    private static let mostFields = 256

    package private(set) var fields: [Field] = []
    private var length = 0

    package init() {}

    /// - Parameter name: in any case.
    /// - Throws: `MaxPostPreDataLengthExceededError`, or `InvalidArgument` for a field that was there already.
    package mutating func append(_ name: [UInt8], _ value: [UInt8]) throws(S3Error) {
        length += name.count + value.count
        guard length <= Self.limit, fields.count < Self.mostFields else {
            throw S3Error(.maxPostPreDataLengthExceededError)
        }
        let name = name.lowercased
        // Conditions would hold for one of them, and the other would count.
        guard !fields.contains(where: { $0.name == name }) else {
            throw Self.invalid(name, "A field of the form is there twice.")
        }
        fields.append(Field(name: name, value: value))
    }

    /// An empty field counts as absent: a browser sends every input of a form.
    ///
    /// - Parameter name: in lower case.
    package func value(of name: StaticString) -> [UInt8]? {
        fields.first { $0.name.elementsEqual(name) && !$0.value.isEmpty }?.value
    }

    /// Puts the name of the file, without its directories, where the key says `${filename}`.
    package mutating func substitute(filename path: [UInt8]) {
        let filename = Self.lastComponent(of: path)
        let variable = Array("${filename}".utf8)
        guard let index = fields.firstIndex(where: { $0.name.elementsEqual("key") }) else { return }
        var (key, rest) = ([UInt8](), fields[index].value[...])
        while let start = rest.firstIndex(of: UInt8(ascii: "$")) {
            key += rest[..<start]
            rest = rest[start...]
            if rest.starts(with: variable) {
                key += filename
                rest = rest.dropFirst(variable.count)
            } else {
                key.append(rest.removeFirst())
            }
        }
        fields[index].value = key + rest
    }

    /// What follows the last slash or backslash. A backslash before a quote escapes it and separates nothing.
    private static func lastComponent(of path: [UInt8]) -> [UInt8] {
        var name: [UInt8] = []
        for (index, byte) in path.enumerated() {
            if byte != UInt8(ascii: "/"), byte != UInt8(ascii: "\\") {
                name.append(byte)
            } else if byte == UInt8(ascii: "/") || path[(index + 1)...].first != UInt8(ascii: "\"") {
                name.removeAll()
            }
        }
        return name
    }

    /// Who signed the policy; nil if there is none.
    /// - Throws: `InvalidArgument` where a part of the signature lacks.
    package func signature() throws(S3Error) -> S3Signature? {
        guard let policy = value(of: "policy") else {
            guard value(of: "awsaccesskeyid") ?? value(of: "x-amz-credential") == nil else {
                throw Self.missing("policy")
            }
            return nil
        }
        if value(of: "x-amz-algorithm") ?? value(of: "x-amz-credential") ?? value(of: "x-amz-signature") == nil {
            guard let accessKey = value(of: "awsaccesskeyid") else { throw Self.missing("AWSAccessKeyId") }
            guard let signature = value(of: "signature") else { throw Self.missing("signature") }
            return S3Signature(
                accessKey: accessKey, isPresigned: true, payload: .unsigned, provided: signature, stringToSign: policy,
                receivedStringToSign: nil)
        }
        guard value(of: "x-amz-algorithm")?.elementsEqual("AWS4-HMAC-SHA256") == true else {
            throw Self.missing("X-Amz-Algorithm")
        }
        guard let credential = value(of: "x-amz-credential") else { throw Self.missing("X-Amz-Credential") }
        guard let signature = value(of: "x-amz-signature") else { throw Self.missing("X-Amz-Signature") }
        guard let date = value(of: "x-amz-date"), let time = SigningTime(date[...]) else {
            throw Self.missing("X-Amz-Date")
        }
        let (accessKey, scope) = try S3Signature.credential(credential[...], time, .invalidArgument)
        return S3Signature(
            accessKey: accessKey, isPresigned: true, payload: .unsigned, scope: scope, provided: signature,
            stringToSign: policy, receivedStringToSign: nil)
    }

    /// What the form may do. Look at it only once its signature is verified.
    /// - Throws: `InvalidPolicyDocument`
    package func policy() throws(S3Error) -> PostPolicy { try PostPolicy(base64: value(of: "policy") ?? []) }

    private static func missing(_ name: String) -> S3Error {
        invalid(
            Array(name.utf8),
            "Bucket POST must contain a field named '\(name)'.  If it is specified, please check the order of the fields."
        )
    }

    private static func invalid(_ name: [UInt8], _ message: String) -> S3Error {
        S3Error(.invalidArgument, message, details: [.init("ArgumentName", name), .init("ArgumentValue", [])])
    }
}
