/// Declares a property of a `Document` with its name, limits and microversions.
///
///     @Field(.length(1...255)) var name: String             // No default, so it is required.
///     @Field(["router:external", .admin]) var isExternal = false
///     @Field(.since(19)) var description: String?           // `$description.isGiven` tells null from absent.
@propertyWrapper package struct Field<Value: FieldValue>: Sendable {
    /// First, so that it has the address of the field.
    var value: Value
    /// Evaluated once for each type.
    let declaration: @Sendable () -> FieldOption
    var origin: FieldOrigin

    /// Unless the default is an escaping closure, Swift turns an assignment in a document's initializer into another
    /// call of this one, and the field would not count as given.
    package init(
        wrappedValue: @autoclosure @escaping () -> Value,
        _ declaration: @autoclosure @escaping @Sendable () -> FieldOption
    ) {
        value = wrappedValue()
        self.declaration = declaration
        origin = .default
    }

    package init(_ declaration: @autoclosure @escaping @Sendable () -> FieldOption) {
        value = .blank
        self.declaration = declaration
        origin = Value.isOptional ? .default : .missing
    }

    package init(wrappedValue: @autoclosure @escaping () -> Value) { self.init(wrappedValue: wrappedValue(), []) }
    package init() { self.init([]) }

    package var wrappedValue: Value {
        get { value }
        set {
            value = newValue
            origin = .given
        }
    }

    package var projectedValue: Field { self }

    /// Whether the request has named the field, even with null, or code has assigned it.
    /// An argument of the memberwise initializer only replaces the default.
    package var isGiven: Bool { origin == .given }

    /// Overwrites `target` if the field is given.
    package func apply(to target: inout Value) { if isGiven { target = value } }
}

extension Field: Equatable where Value: Equatable {
    package static func == (left: Field, right: Field) -> Bool { left.value == right.value }
}

extension Field: Hashable where Value: Hashable {
    package func hash(into hasher: inout Hasher) { hasher.combine(value) }
}

/// Where the value of a field comes from.
enum FieldOrigin: UInt8 {
    /// It has no default, and nothing has set it.
    case missing
    case `default`
    /// From a row or a response.
    case loaded
    case given
}
