/// A part of the declaration of a `Field`. A string is the field's name, and a list combines options.
///
/// Limits on the value are in `FieldOption+Limits.swift`.
package struct FieldOption: Sendable, ExpressibleByArrayLiteral, ExpressibleByStringLiteral {
    let apply: @Sendable (inout FieldDeclaration) -> Void

    init(_ apply: @escaping @Sendable (inout FieldDeclaration) -> Void) { self.apply = apply }

    package init(stringLiteral name: String) { self.init { $0.name = name } }

    package init(arrayLiteral options: FieldOption...) {
        self.init { declaration in options.forEach { $0.apply(&declaration) } }
    }

    // MARK: Where it is

    /// Another name that requests may use. The field's own name wins.
    package static func alias(_ name: String) -> Self { Self { $0.aliases.append(name) } }
    /// The first microversion that has it, by its second number. Fields whose ranges do not overlap may share a name.
    package static func since(_ minor: Int) -> Self { Self { $0.since = minor } }
    /// The last microversion that has it.
    package static func until(_ minor: Int) -> Self { Self { $0.until = minor } }
    /// A document whose fields count as this document's own.
    package static let inline = Self { $0.isInline = true }
    /// A dictionary of all members that no other field has.
    package static let others = Self { $0.holdsOthers = true }

    // MARK: In requests

    /// Must be named, although it is an optional.
    package static let required = required(since: 0)
    package static func required(since minor: Int) -> Self { Self { $0.requiredSince = minor } }
    /// Has no default and may be absent: the service then works out a value.
    package static let derived = required(since: Coding.latest + 1)
    /// Null counts as absent.
    package static let ignoresNull = Self { $0.ignoresNull = true }
    /// Our clients send an assigned `nil` as null. Otherwise they do so only in an `Update`.
    package static let sendsNull = Self { $0.sendsNull = true }
    /// Only administrators may give another value than the default.
    package static let admin = Self { $0.isAdminOnly = true }

    // MARK: Access. A field of a `RowDocument` is hidden without one of these; any other is `.writable`.

    /// Shown, and any request may name it.
    package static let writable = Self { $0.isHidden = false }
    /// Shown, but no `Update` may name it.
    package static let fixed: Self = [.writable, Self { $0.isFixed = true }]
    /// Shown, but no request may name it.
    package static let readOnly = Self {
        $0.isHidden = false
        $0.isReadOnly = true
    }
    /// Only in responses.
    package static let computed: Self = [.unstored, .readOnly]
    /// Only in requests. A `.readOnly` field after it may have the same name, where responses have another type.
    package static let transient: Self = [.unstored, .writable, Self { $0.isWriteOnly = true }]

    // MARK: In responses

    /// Left out where it is `nil`.
    package static let omitsNil = Self { $0.omitsNil = true }
    /// Left out unless it is assigned. An assigned `nil` is null.
    package static let omitsUnset = Self { $0.omitsUnset = true }
    /// Only administrators see it. As a filter with a `column`, it is ignored for others.
    package static let adminView = visible { $0.seesAll }
    package static func visible(when test: @escaping @Sendable (Coding) -> Bool) -> Self {
        Self { $0.isVisible = test }
    }
    /// How its times are written.
    package static func time(_ format: Moment.Format) -> Self { Self { $0.timeFormat = format } }

    // MARK: In rows

    /// The column that stores it, or that it selects by in a query; see `Page.Filter.add(matching:)`.
    package static func column(_ name: String) -> Self { Self { $0.column = name } }
    /// Has no column.
    package static let unstored = Self { $0.isStored = false }
}

/// What the options of a field add up to.
package struct FieldDeclaration: Sendable {
    package var name: String
    package var aliases: [String] = []
    package var since = 0
    package var until = Coding.latest
    package var requiredSince = Int.max
    package var limits: [FieldLimit] = []
    package var isVisible: (@Sendable (Coding) -> Bool)?
    package var timeFormat: Moment.Format?
    package var column: String?
    package var isStored = true
    package var isInline = false
    package var holdsOthers = false
    package var ignoresNull = false
    package var sendsNull = false
    package var omitsNil = false
    package var omitsUnset = false
    package var isAdminOnly = false
    package var isReadOnly = false
    package var isWriteOnly = false
    package var isFixed = false
    /// No part of the API; see `RowDocument`.
    package var isHidden = false

    init(_ name: String, _ option: FieldOption) {
        self.name = name
        option.apply(&self)
    }
}
