internal import Access

/// Until when a version of an object may not be deleted.
///
/// Source: Amazon S3 User Guide, "Locking objects with Object Lock".
package struct Retention: Equatable, Sendable {
    package enum Mode: String, Sendable {
        /// Whoever may bypass it can end it.
        case governance = "GOVERNANCE"
        /// Nobody can, the owner neither.
        case compliance = "COMPLIANCE"

        package init?(_ text: [UInt8]) { self.init(rawValue: String(decoding: text, as: UTF8.self)) }
    }

    package var mode: Mode
    /// Seconds since 1970.
    package var until: Int64

    package init(mode: Mode, until: Int64) {
        self.mode = mode
        self.until = until
    }

    /// A `Retention` document; `nil` for one with nothing in it, which ends what there is.
    ///
    /// - Throws: `MalformedXML`, or `InvalidArgument` for a time that is over.
    package static func parse(_ document: XMLElement?, now: Int64) throws(S3Error) -> Retention? {
        guard let document, document.has("Retention") else { throw S3Error(.malformedXML) }
        let (mode, until) = (document.child("Mode"), document.child("RetainUntilDate"))
        guard let mode, let until else {
            guard mode == nil, until == nil else {
                throw S3Error(.malformedXML, "<Retention> needs both <Mode> and <RetainUntilDate>, or neither")
            }
            return nil
        }
        guard let mode = Mode(mode.trimmedText) else { throw S3Error(.malformedXML) }
        return Retention(mode: mode, until: try Self.future(until.trimmedText, now: now))
    }

    /// The headers of a new object (`x-amz-object-lock-mode`, `x-amz-object-lock-retain-until-date`).
    package init?(mode: [UInt8]?, until: [UInt8]?, now: Int64) throws(S3Error) {
        guard let mode, let until else {
            guard mode == nil, until == nil else {
                throw S3Error(
                    .invalidArgument,
                    "x-amz-object-lock-retain-until-date and x-amz-object-lock-mode must both be supplied")
            }
            return nil
        }
        guard let mode = Mode(mode) else { throw S3Error(.invalidArgument, "Unknown wormMode directive.") }
        self.init(mode: mode, until: try Self.future(until, now: now))
    }

    /// A retain-until date with its zone. As at Amazon, a time without a zone is UTC.
    package static func zoned(_ date: [UInt8]) -> [UInt8] {
        S3Date.seconds(date) == nil ? date + [UInt8(ascii: "Z")] : date
    }

    private static func future(_ text: [UInt8], now: Int64) throws(S3Error) -> Int64 {
        guard let seconds = S3Date.seconds(zoned(text)) else {
            throw S3Error(.invalidArgument, "The retain until date must be provided in ISO 8601 format")
        }
        guard seconds > now else { throw S3Error(.invalidArgument, "The retain until date must be in the future!") }
        return seconds
    }

    /// Whether it may be replaced; `nil`: taken away.
    package func allows(_ other: Retention?, bypassesGovernance: Bool, now: Int64) -> Bool {
        guard until > now else { return true }
        if let other, other.until >= until, other.mode == mode { return true }
        return mode == .governance && bypassesGovernance
    }

    // MARK: As it is stored

    /// `GOVERNANCE 1798761600`
    package var stored: [UInt8] { Array("\(mode.rawValue) \(until)".utf8) }

    package init?(stored text: [UInt8]) {
        let parts = text.split(separator: 32)
        guard parts.count == 2, let mode = Mode(Array(parts[0])),
            let until = Int64(String(decoding: parts[1], as: UTF8.self))
        else { return nil }
        self.init(mode: mode, until: until)
    }
}

/// That a bucket locks versions of its objects, and for how long if nobody says so.
package struct LockConfiguration: Equatable, Sendable {
    package struct Default: Equatable, Sendable {
        package var mode: Retention.Mode
        var count: Int64
        var isYears: Bool

        /// Of an object that is made now, in seconds since 1970.
        package func retention(from now: Int64) -> Retention {
            Retention(mode: mode, until: now + count * (isYears ? 365 : 1) * 86_400)
        }
    }

    package var retention: Default?

    private static let mostDays: Int64 = 36_500

    package init() {}

    /// - Throws: `MalformedXML`, `InvalidRetentionPeriod`
    package init(_ document: XMLElement?) throws(S3Error) {
        guard let document, document.has("ObjectLockConfiguration"),
            document.child("ObjectLockEnabled")?.trimmedText.elementsEqual("Enabled") == true
        else { throw S3Error(.malformedXML) }
        guard let rule = document.child("Rule") else { return }
        guard let element = rule.child("DefaultRetention"),
            let mode = element.child("Mode").flatMap({ Retention.Mode($0.trimmedText) })
        else { throw S3Error(.malformedXML) }
        let (days, years) = (element.child("Days"), element.child("Years"))
        guard let period = days ?? years, days == nil || years == nil,
            let count = Int64(String(decoding: period.trimmedText, as: UTF8.self))
        else { throw S3Error(.malformedXML, "<DefaultRetention> needs either <Days> or <Years>") }
        guard 1...Self.mostDays / (days == nil ? 365 : 1) ~= count else { throw S3Error(.invalidRetentionPeriod) }
        retention = Default(mode: mode, count: count, isYears: days == nil)
    }

    package var document: XMLWriter {
        var xml = XMLWriter("ObjectLockConfiguration")
        xml.add("ObjectLockEnabled", "Enabled")
        if let retention {
            xml.add("Rule") { xml in
                xml.add("DefaultRetention") { xml in
                    xml.add("Mode", retention.mode.rawValue.utf8)
                    xml.add(retention.isYears ? "Years" : "Days", retention.count)
                }
            }
        }
        return xml
    }

    /// `on`, or `on GOVERNANCE 30 days`
    package var stored: [UInt8] {
        let rule = retention.map { " \($0.mode.rawValue) \($0.count) \($0.isYears ? "years" : "days")" }
        return Array(("on" + (rule ?? "")).utf8)
    }

    package init(stored text: [UInt8]) {
        let parts = text.split(separator: 32).map { Array($0) }
        guard parts.count == 4, let mode = Retention.Mode(parts[1]),
            let count = Int64(String(decoding: parts[2], as: UTF8.self))
        else { return }
        retention = Default(mode: mode, count: count, isYears: parts[3].elementsEqual("years"))
    }
}
