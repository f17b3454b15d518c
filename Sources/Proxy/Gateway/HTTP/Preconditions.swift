internal import HTTPServer

/// The conditional headers of a request (RFC 9110 13.1), evaluated as OpenStack Swift does, and `If-Range`.
package struct Preconditions: Sendable {
    /// What the conditions say about a GET or HEAD.
    package enum Outcome: Sendable, Equatable {
        case proceed
        /// 304, with ETag and Last-Modified and without body.
        case notModified
        /// 412, with ETag and Last-Modified.
        case failed
    }

    /// More tags than this in one header are cut off.
    private static let maximumTags = 256

    private struct Tags: Sendable {
        var includesAny = false
        var tags: [[UInt8]] = []

        func contains(_ etag: [UInt8]) -> Bool {
            includesAny || tags.contains(etag)
        }
    }

    private var ifMatch: Tags?
    private var ifNoneMatch: Tags?
    /// Seconds since the epoch.
    private var ifModifiedSince: Int64?
    private var ifUnmodifiedSince: Int64?
    private var ifRange: [UInt8]?

    /// Dates that cannot be parsed are ignored.
    @_specialize(where Fields == RequestHead)
    package init<Fields: HeaderFields>(_ headers: Fields) {
        headers.forEachField { name, value in
            // All four names begin alike, which most other names do not.
            guard name.count >= 8, ASCII.lower(name[0]) == UInt8(ascii: "i"), name[2] == UInt8(ascii: "-") else {
                return
            }
            if name.equalsIgnoringCase("If-Match") {
                ifMatch = Self.parse(Array(value))
            } else if name.equalsIgnoringCase("If-None-Match") {
                ifNoneMatch = Self.parse(Array(value), isWeak: true)
            } else if name.equalsIgnoringCase("If-Modified-Since") {
                ifModifiedSince = HTTPDate.parse(value)
            } else if name.equalsIgnoringCase("If-Unmodified-Since") {
                ifUnmodifiedSince = HTTPDate.parse(value)
            } else if name.equalsIgnoringCase("If-Range") {
                ifRange = Array(value)
            }
        }
    }

    /// Whether there is nothing to evaluate.
    package var isEmpty: Bool {
        ifMatch == nil && ifNoneMatch == nil && ifModifiedSince == nil && ifUnmodifiedSince == nil
    }

    /// For GET and HEAD of an object that exists.
    /// - Parameter etag: with or without quotes.
    package func evaluate(etag: [UInt8], modified: ObjectDate) -> Outcome {
        let tag = Self.unquoted(etag)
        if let ifNoneMatch, ifNoneMatch.contains(tag) { return .notModified }
        if let ifMatch, !ifMatch.contains(tag) { return .failed }
        if let ifModifiedSince, !modified.isAfter(ifModifiedSince) { return .notModified }
        if let ifUnmodifiedSince, modified.isAfter(ifUnmodifiedSince) { return .failed }
        return .proceed
    }

    /// The same as RFC 9110 13.2.2 has it, and the S3 API: a tag that is given counts, and the date beside it does not.
    package func evaluateInOrder(etag: [UInt8], modified: ObjectDate) -> Outcome {
        let tag = Self.unquoted(etag)
        if let ifMatch {
            guard ifMatch.contains(tag) else { return .failed }
        } else if let ifUnmodifiedSince, modified.isAfter(ifUnmodifiedSince) {
            return .failed
        }
        if let ifNoneMatch {
            return ifNoneMatch.contains(tag) ? .notModified : .proceed
        }
        if let ifModifiedSince, !modified.isAfter(ifModifiedSince) { return .notModified }
        return .proceed
    }

    /// Whether an object may be written: `etag` of what is there, `nil` for nothing.
    package func allowsWrite(over etag: [UInt8]?) -> Bool {
        let tag = etag.map { Self.unquoted($0) }
        if let ifMatch, !(tag.map { ifMatch.contains($0) } ?? false) { return false }
        if let ifNoneMatch, let tag, ifNoneMatch.contains(tag) { return false }
        return true
    }

    /// Whether a write depends on what is there.
    package var hasTags: Bool { ifMatch != nil || ifNoneMatch != nil }

    /// Whether a part may be sent: not to somebody who has the beginning of what was there before (RFC 9110 13.1.5).
    package func allowsRange(etag: [UInt8], modified: ObjectDate) -> Bool {
        guard let ifRange else { return true }
        if let date = HTTPDate.parse(ifRange) { return modified.matches(date) }
        return Self.unquoted(ifRange) == Self.unquoted(etag)
    }

    /// For GET and HEAD of an object that does not exist: `If-Match: *` makes it a failed precondition.
    package var missingError: OperationError {
        OperationError(ifMatch?.includesAny == true ? .preconditionFailed : .notFound)
    }

    /// Whether there is `If-None-Match: *`.
    package var asksForAbsence: Bool { ifNoneMatch?.includesAny == true }

    /// Those that are about the source of a Swift copy: `If-None-Match: *` is about its destination.
    package var ofCopySource: Preconditions {
        var conditions = self
        if asksForAbsence { conditions.ifNoneMatch = nil }
        return conditions
    }

    /// For PUT: whether the object must not exist (`If-None-Match: *`). Any other value is 400.
    package func requiresAbsence() throws(OperationError) -> Bool {
        guard let ifNoneMatch else { return false }
        guard ifNoneMatch.includesAny else { throw OperationError(.invalid, "If-None-Match only supports *") }
        return true
    }

    package static func quoted(_ etag: [UInt8]) -> [UInt8] { [UInt8(ascii: "\"")] + etag + [UInt8(ascii: "\"")] }

    /// The tag without its quotes, as ETags are compared.
    package static func unquoted(_ etag: [UInt8]) -> [UInt8] {
        let quote = UInt8(ascii: "\"")
        guard etag.count >= 2, etag.first == quote, etag.last == quote else { return etag }
        return Array(etag.dropFirst().dropLast())
    }

    /// - Parameter isWeak: whether `W/"x"` matches `"x"` (RFC 9110 8.8.3.2).
    private static func parse(_ value: [UInt8], isWeak: Bool = false) -> Tags? {
        guard !value.isEmpty else { return nil }
        var tags = Tags()
        for part in value.split(separator: UInt8(ascii: ",")).prefix(maximumTags) {
            let text = part.trimmed
            let tag = unquoted(Array(isWeak && text.starts(with: "W/".utf8) ? text.dropFirst(2) : text))
            if tag.equals("*") {
                tags.includesAny = true
            } else if !tag.isEmpty {
                tags.tags.append(tag)
            }
        }
        return tags
    }
}
