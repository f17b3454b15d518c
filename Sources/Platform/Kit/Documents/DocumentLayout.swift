package import JSON
@_spi(Reflection) import Swift
import Synchronization

/// The fields of one `Document` type, found once by reflection. This file has all of the kit's pointer arithmetic.
///
/// `Mirror` cannot write, and `Codable` has no place for limits. Decision 46 has the reasons.
package final class DocumentLayout: Sendable {
    private static let known = Mutex([ObjectIdentifier: DocumentLayout]())

    /// In the order of their declaration, with those of `.inline` documents in their place.
    package let fields: [DocumentField]
    /// Stored properties whose type is no `FieldValue`. Such a document has no description, which fails a test.
    package let unsupported: [String]
    /// The `.inline` documents, innermost first.
    let parts: [DocumentField]
    /// The field with `.others`.
    let others: DocumentField?
    /// Indices into `fields`, also by alias.
    let byName, bySpelling: [String: [Int]]

    static func of<Owner: Document>(_ type: Owner.Type) -> DocumentLayout {
        if let layout = known.withLock({ $0[ObjectIdentifier(type)] }) { return layout }
        let layout = withUnsafePointer(to: Owner()) { DocumentLayout(type, UnsafeRawPointer($0)) }
        known.withLock { $0[ObjectIdentifier(type)] = layout }
        return layout
    }

    private init(_ type: Any.Type, _ blank: UnsafeRawPointer) {
        var fields: [DocumentField] = []
        var parts: [DocumentField] = []
        var unsupported: [String] = []
        func add(_ owner: Any.Type, at start: Int, within outer: FieldDeclaration?, inRow: Bool) {
            let isRow = inRow || owner is any RowDocument.Type
            _forEachField(of: owner) { label, offset, type, _ in
                let name = MemberName.snakeCase(String(String(cString: label).trimmingPrefix("_")))
                var declaration = outer ?? FieldDeclaration(name, [])
                declaration.name = name
                declaration.isInline = false
                // Each field of a row declares its own access, whatever the `.inline` field around it says.
                declaration.isHidden = isRow
                let field =
                    (type as? any WrappedField.Type)?.field(declaration, at: start + offset, of: blank)
                    ?? (type as? any FieldValue.Type)?.field(declaration, at: start + offset, of: blank)
                if let field, field.declaration.isInline {
                    add(field.type, at: start + offset, within: field.declaration, inRow: isRow)
                    parts.append(field)
                } else if let field {
                    fields.append(field)
                } else {
                    unsupported.append(name)
                }
                return true
            }
        }
        add(type, at: 0, within: nil, inRow: false)
        let names = fields.enumerated().filter { !$1.declaration.holdsOthers }.flatMap { index, field in
            ([field.name] + field.declaration.aliases).map { ($0, [index]) }
        }
        byName = Dictionary(names, uniquingKeysWith: +)
        bySpelling = Dictionary(names.map { (Self.spelling(of: $0), $1) }, uniquingKeysWith: +)
        others = fields.first { $0.declaration.holdsOthers }
        self.fields = fields
        self.parts = parts
        self.unsupported = unsupported
    }

    /// A name in snake case, without the prefix of an extension.
    private static func spelling(of name: String) -> String {
        MemberName.snakeCase(String(name.split(separator: ":").last ?? ""))
    }
}

/// One field of a `Document` type. Pointers are to a whole document of that type.
package final class DocumentField: Sendable {
    package let declaration: FieldDeclaration
    package let name: String
    package let type: any FieldValue.Type
    /// The column that stores it.
    package let column: String
    /// `nil` if it has none.
    package let defaultValue: JSONValue?
    let isScalar, isList: Bool
    let read: @Sendable (UnsafeRawPointer, Coding) -> JSONValue
    let write: @Sendable (JSONValue, UnsafeMutableRawPointer, Coding) throws -> Void
    let copy: @Sendable (_ from: UnsafeRawPointer, _ to: UnsafeMutableRawPointer) -> Void
    /// Of an `.inline` document.
    let validate: @Sendable (UnsafeMutableRawPointer, Coding) throws -> Void
    /// `nil` for a plain property.
    private let originOffset: Int?

    fileprivate init<Value: FieldValue>(
        _ declaration: FieldDeclaration, _ type: Value.Type, default value: Value?, at offset: Int, originOffset: Int?
    ) {
        self.declaration = declaration
        self.type = type
        self.originOffset = originOffset
        name = declaration.name
        column = declaration.column ?? String(declaration.name.map { $0 == ":" ? "_" : $0 })
        defaultValue = value.map { $0.json(Coding(.stored)) }
        isScalar = Value.schema.isScalar
        isList = Value.schema.isList
        read = { ($0 + offset).assumingMemoryBound(to: Value.self).pointee.json($1) }
        write = { ($1 + offset).assumingMemoryBound(to: Value.self).pointee = try Value(json: $0, $2) }
        copy = {
            ($1 + offset).assumingMemoryBound(to: Value.self).pointee = $0.load(fromByteOffset: offset, as: Value.self)
        }
        validate = { try (Value.self as? any Document.Type)?.validate(at: $0 + offset, $1) }
    }

    /// A plain property counts as loaded.
    func origin(in document: UnsafeRawPointer) -> FieldOrigin {
        guard let originOffset else { return .loaded }
        return (document + originOffset).assumingMemoryBound(to: FieldOrigin.self).pointee
    }

    func setOrigin(_ origin: FieldOrigin, in document: UnsafeMutableRawPointer) {
        guard let originOffset else { return }
        (document + originOffset).assumingMemoryBound(to: FieldOrigin.self).pointee = origin
    }
}

private protocol WrappedField {
    static func field(_ declaration: FieldDeclaration, at offset: Int, of blank: UnsafeRawPointer) -> DocumentField?
}

extension Field: WrappedField {
    fileprivate static func field(_ declaration: FieldDeclaration, at offset: Int, of blank: UnsafeRawPointer)
        -> DocumentField?
    {
        guard MemoryLayout<Self>.offset(of: \.value) == 0, let origin = MemoryLayout<Self>.offset(of: \.origin) else {
            return nil
        }
        let field = blank.load(fromByteOffset: offset, as: Self.self)
        var declaration = declaration
        field.declaration().apply(&declaration)
        let hasDefault = field.origin != .missing
        if !hasDefault, !declaration.isInline, declaration.requiredSince == .max { declaration.requiredSince = 0 }
        return DocumentField(
            declaration, Value.self, default: hasDefault ? .some(field.value) : .none, at: offset,
            originOffset: offset + origin)
    }
}

extension FieldValue {
    fileprivate static func field(_ declaration: FieldDeclaration, at offset: Int, of blank: UnsafeRawPointer)
        -> DocumentField
    {
        let value = blank.load(fromByteOffset: offset, as: Self.self)
        return DocumentField(declaration, Self.self, default: .some(value), at: offset, originOffset: nil)
    }
}

extension Document {
    fileprivate static func validate(at address: UnsafeMutableRawPointer, _ coding: Coding) throws {
        try address.assumingMemoryBound(to: Self.self).pointee.validate(coding)
    }
}
