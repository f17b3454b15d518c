internal import Access
internal import JSON

/// What somebody lets others upload by a form, and until when.
///
///     {"expiration": "2015-12-30T12:00:00.000Z",
///      "conditions": [{"bucket": "b"}, ["starts-with", "$key", "user/eric/"], ["content-length-range", 1, 10485760]]}
package struct PostPolicy: Equatable, Sendable {
    /// How long the file may be, in bytes.
    package struct LengthRange: Equatable, Sendable {
        package var least: UInt64 = 0
        package var most: UInt64 = .max

        /// - Throws: `EntityTooSmall` or `EntityTooLarge`.
        package func check(_ length: UInt64) throws(S3Error) {
            guard length >= least else {
                throw S3Error(.entityTooSmall, details: [.init("MinSizeAllowed", "\(least)".utf8)])
            }
            guard length <= most else {
                throw S3Error(.entityTooLarge, details: [.init("MaxSizeAllowed", "\(most)".utf8)])
            }
        }
    }

    private struct Condition: Equatable {
        /// In lower case.
        var field: [UInt8]
        var value: [UInt8]
        /// Whether the field may go on.
        var isPrefix: Bool
    }

    /// Seconds since 1970.
    package let expiration: Int64
    package private(set) var lengths = LengthRange()
    private var conditions: [Condition] = []

    /// - Throws: `InvalidPolicyDocument`
    package init(base64 text: [UInt8]) throws(S3Error) {
        guard text.count <= PostForm.limit, let bytes = ByteText.bytes(base64: text),
            let document = try? JSONDocument.parse(bytes), case .object = document
        else { throw Self.invalid("Invalid JSON.") }
        guard let date = document["expiration"]?.string.map({ Array($0.utf8) }) else {
            throw Self.invalid("Policy missing expiration.")
        }
        guard date.count > 10, let seconds = S3Date.seconds(date) else {
            throw Self.invalid("Invalid 'expiration' value.")
        }
        expiration = seconds
        guard let conditions = document["conditions"]?.array else {
            throw Self.invalid("Policy missing conditions.")
        }
        for condition in conditions { try append(condition) }
    }

    /// Whether a form does what is allowed, and no more. How long the file may be is in `lengths`.
    /// - Throws: `AccessDenied`
    package func check(_ form: PostForm, bucket: [UInt8], now: UInt64) throws(S3Error) {
        guard Int64(clamping: now) < expiration else { throw Self.denied("Policy expired.") }
        let fields =
            form.fields.filter { !$0.name.elementsEqual("bucket") } + [.init(name: Array("bucket".utf8), value: bucket)]
        for condition in conditions {
            let value = fields.first { $0.name == condition.field }?.value ?? []
            guard condition.isPrefix ? value.starts(with: condition.value) : value == condition.value else {
                throw Self.denied("Policy Condition failed: \(String(decoding: condition.field, as: UTF8.self))")
            }
        }
        for field in fields where !Self.isFree(field.name) {
            guard conditions.contains(where: { $0.field == field.name }) else {
                throw Self.denied("Extra input fields: \(String(decoding: field.name, as: UTF8.self))")
            }
        }
    }

    /// Fields that need no condition: they are about the form itself, or say what the file is and not what becomes of it.
    private static func isFree(_ name: [UInt8]) -> Bool {
        name.starts(with: "x-ignore-") || name.starts(with: "x-amz-checksum-")
            || freeFields.contains { name.elementsEqual($0) }
    }

    private static let freeFields: [StaticString] = [
        "awsaccesskeyid", "file", "policy", "signature", "x-amz-signature",
    ]

    private static func invalid(_ reason: String) -> S3Error {
        S3Error(.invalidPolicyDocument, "Invalid Policy: \(reason)")
    }

    private static func denied(_ reason: String) -> S3Error {
        S3Error(.accessDenied, "Invalid according to Policy: \(reason)")
    }
}

extension PostPolicy {
    private mutating func append(_ condition: JSONValue) throws(S3Error) {
        switch condition {
        case .object(let members):
            guard members.count == 1, case .string(let value) = members[0].value else {
                throw Self.invalid("Invalid Simple-Condition: each has one name and one text.")
            }
            append(members[0].key, Array(value.utf8), isPrefix: false)
        case .array(let elements):
            guard elements.count == 3, case .string(let name) = elements[0] else {
                throw Self.invalid("Invalid Condition: each has an operator and two arguments.")
            }
            try append(Array(name.utf8).lowercased, elements[1], elements[2])
        case .null, .bool, .integer, .number, .string: throw Self.invalid("Invalid Condition.")
        }
    }

    private mutating func append(_ name: [UInt8], _ first: JSONValue, _ second: JSONValue) throws(S3Error) {
        if name.elementsEqual("content-length-range") {
            guard let least = Self.length(first), let most = Self.length(second) else {
                throw Self.invalid("Invalid content-length-range.")
            }
            lengths = LengthRange(least: max(lengths.least, least), most: min(lengths.most, most))
            return
        }
        let isPrefix = name.elementsEqual("starts-with")
        guard isPrefix || name.elementsEqual("eq"), case .string(let field) = first, case .string(let value) = second,
            field.utf8.first == UInt8(ascii: "$")
        else { throw Self.invalid("Invalid Condition.") }
        append(Array(field.utf8.dropFirst()), Array(value.utf8), isPrefix: isPrefix)
    }

    private mutating func append(_ field: [UInt8], _ value: [UInt8], isPrefix: Bool) {
        let name = field.lowercased
        conditions.append(Condition(field: name, value: value, isPrefix: isPrefix))
    }

    /// A number, or the digits of one.
    private static func length(_ value: JSONValue) -> UInt64? {
        UInt64(value.string ?? value.text)
    }
}
