/// What a document is read or written for, and for whom.
package struct Coding: Sendable {
    package enum Use: Sendable {
        case request
        /// A request in which nothing is required, and `.fixed` fields are refused.
        case update
        /// Each member is the list of a parameter's values.
        case query
        case response
        /// In a row or an operation: with hidden fields, without limits, and with defaults for what is missing.
        case stored
    }

    /// Stands for the newest microversion, and ends a range of them that has no end.
    package static let latest = 999

    package var use: Use
    /// The second number of the microversion.
    package var minor: Int
    package var isAdmin = true
    /// Whether `.adminView` fields are shown.
    package var seesAll = true
    package var dialect: Dialect

    /// For an administrator.
    package init(_ use: Use, minor: Int? = nil, dialect: Dialect = Dialect()) {
        self.use = use
        self.minor = minor ?? Self.latest
        self.dialect = dialect
    }

    /// Whether a client writes the document, so that limits apply.
    package var isInput: Bool {
        switch use {
        case .request, .update, .query: true
        case .response, .stored: false
        }
    }

    /// Whether `"10"` is read as 10, and `"True"` as true.
    var convertsStrings: Bool { use == .query || use == .stored || !dialect.hasStrictTypes }
}

/// The ways in which one service's documents differ from those of the others.
package struct Dialect: Sendable {
    /// Refuses strings for numbers and booleans, and a member that comes twice.
    package var hasStrictTypes = false
    /// Also accepts `image_ref` for `imageRef` and the reverse, and `diskConfig` for `OS-DCF:diskConfig`.
    package var toleratesSpelling = false
    /// Whether readers of the whole cloud see `.adminView` fields.
    package var showsAllToSystemReaders = false
    /// Whether an action of another microversion is unknown (400) rather than not found (404).
    package var hidesOtherVersionsActions = false
    /// Of fields that name none.
    package var timeFormat = Moment.Format.microseconds
    /// For queries whose type has no rule of its own.
    package var unknownParameters = UnknownMembers.ignored
    /// Words and names the error as the service's clients expect it.
    package var fault: @Sendable (InvalidField) -> Fault = { $0.fault }

    package init(_ change: (inout Dialect) -> Void = { _ in }) { change(&self) }
}

/// What happens to a member of a request that its type does not have in the client's microversion.
package enum UnknownMembers: Sendable {
    case refused, ignored
    case refusedSince(Int)

    package func areRefused(in minor: Int) -> Bool {
        switch self {
        case .refused: true
        case .ignored: false
        case .refusedSince(let first): minor >= first
        }
    }
}

extension Call {
    /// How documents are read from this client, or written for it.
    package func coding(_ use: Coding.Use) -> Coding {
        var coding = Coding(use, minor: version?.minor, dialect: dialect)
        coding.isAdmin = caller?.isAdmin ?? false
        coding.seesAll = dialect.showsAllToSystemReaders ? caller?.mayRead ?? false : coding.isAdmin
        return coding
    }
}
