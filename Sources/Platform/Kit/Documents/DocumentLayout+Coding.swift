package import JSON

// Every field of every response passes these loops, and `while` is fast in unoptimized builds too.
extension DocumentLayout {
    func encode(_ document: UnsafeRawPointer, _ coding: Coding) -> JSONValue {
        var members: [JSONMember] = []
        let count = fields.count
        members.reserveCapacity(count)
        let inner = coding.nested
        var index = 0
        while index < count {
            let field = fields[index]
            index += 1
            guard field.isWritten(from: document, coding) else { continue }
            let value = field.value(in: document, inner)
            if case .null = value, !field.writesNull(from: document, coding) { continue }
            if field.declaration.holdsOthers {
                members += value.members ?? []
            } else {
                members.append(JSONMember(field.name, value))
            }
        }
        return .object(members)
    }

    func decode(
        _ members: [JSONMember], into document: UnsafeMutableRawPointer, unknown: UnknownMembers, _ coding: Coding
    ) throws {
        let (values, rest) = try sort(members, coding)
        if others == nil, !rest.isEmpty, coding.isInput, unknown.areRefused(in: coding.minor) {
            throw InvalidField(.unknown(rest.map(\.name)))
        }
        var index = 0
        while index < values.count {
            let field = fields[index]
            let value = field.declaration.holdsOthers ? .some(.object(rest)) : values[index]
            index += 1
            if let value, try field.take(value, into: document, coding) { continue }
            if field.isRequired(coding) { throw InvalidField(.missing(field.name)) }
        }
        if coding.isInput { for part in parts { try part.validate(document, coding) } }
    }

    /// The value of each field, and the members that belong to none.
    private func sort(_ members: [JSONMember], _ coding: Coding) throws -> (values: [JSONValue?], rest: [JSONMember]) {
        var values = [JSONValue?](repeating: .none, count: fields.count)
        var rest: [JSONMember] = []
        for member in members {
            guard let index = index(of: member.name, coding) else {
                rest.append(member)
                continue
            }
            if let earlier = values[index] {
                guard !coding.dialect.hasStrictTypes else { throw InvalidField("It has a property twice.") }
                // Of a field that comes under two names, a value wins over null, and its own name over an alias.
                if member.value == .null || earlier != .null && member.name != fields[index].name { continue }
            }
            values[index] = member.value
        }
        return (values, rest)
    }

    private func index(of name: String, _ coding: Coding) -> Int? {
        var candidates = byName[name]
        if case .none = candidates, coding.dialect.toleratesSpelling, coding.use != .query, others == nil {
            candidates = bySpelling[MemberName.snakeCase(name)]
        }
        return candidates?.first { fields[$0].exists(coding) }
    }
}

extension DocumentField {
    /// Whether documents of this use and microversion have the field.
    package func exists(_ coding: Coding) -> Bool {
        guard declaration.since <= coding.minor, coding.minor <= declaration.until else { return false }
        switch coding.use {
        case .stored: return !declaration.isWriteOnly
        case .response: return !declaration.isHidden && !declaration.isWriteOnly
        case .request, .update, .query: return !declaration.isHidden
        }
    }

    /// Whether a response may lack it in a microversion that has it.
    package var isConditional: Bool { declaration.omitsNil || declaration.omitsUnset || declaration.isVisible != nil }

    /// Checks one value as if a request had it in this field, and returns it as it would be stored.
    package func canonical(_ given: JSONValue) throws -> JSONValue {
        let coding = Coding(.request)
        return try InvalidField.within(name) {
            let value = try declaration.limits.reduce(given) { try $1.convert($0, coding) }
            if declaration.ignoresNull, value == .null { return value }
            return try type.init(json: value, coding).json(Coding(.stored))
        }
    }

    func value(in document: UnsafeRawPointer, _ coding: Coding) -> JSONValue {
        guard let format = declaration.timeFormat else { return read(document, coding) }
        var coding = coding
        coding.dialect.timeFormat = format
        return read(document, coding)
    }

    fileprivate func isWritten(from document: UnsafeRawPointer, _ coding: Coding) -> Bool {
        guard exists(coding) else { return false }
        switch origin(in: document) {
        case .missing: return false
        case .default:
            let isOptional = coding.isInput ? !isRequired(coding) : declaration.omitsUnset
            // A memberwise initializer may have replaced the default.
            if isOptional, read(document, Coding(.stored)) == defaultValue { return false }
        case .loaded, .given: break
        }
        guard case .response = coding.use, let isVisible = declaration.isVisible else { return true }
        return isVisible(coding)
    }

    fileprivate func writesNull(from document: UnsafeRawPointer, _ coding: Coding) -> Bool {
        switch coding.use {
        case .response, .stored: !declaration.omitsNil
        case .update: origin(in: document) == .given
        case .request, .query: declaration.sendsNull || isRequired(coding)
        }
    }

    fileprivate func isRequired(_ coding: Coding) -> Bool {
        guard declaration.requiredSince <= coding.minor, exists(coding) else { return false }
        switch coding.use {
        case .request, .query: return !declaration.isReadOnly
        case .update: return false
        // A caller that names no microversion may have asked for an older one.
        case .response, .stored: return !isConditional && declaration.since == 0
        }
    }

    /// Returns false if the value counts as absent.
    fileprivate func take(_ given: JSONValue, into document: UnsafeMutableRawPointer, _ coding: Coding) throws -> Bool {
        guard coding.isInput else {
            try InvalidField.within(name) { try write(given, document, coding) }
            setOrigin(.loaded, in: document)
            return true
        }
        guard !declaration.isReadOnly, !declaration.isFixed || coding.use != .update else {
            throw InvalidField(.readOnly(name))
        }
        let isTaken = try InvalidField.within(name) {
            let single = coding.use == .query && !isList ? given.array?.first ?? given : given
            let value = try declaration.limits.reduce(single) { try $1.convert($0, coding.nested) }
            if declaration.ignoresNull, value == .null { return false }
            try write(value, document, coding.nested)
            return true
        }
        guard isTaken else { return false }
        guard coding.isAdmin || !declaration.isAdminOnly || read(document, Coding(.stored)) == defaultValue else {
            throw InvalidField(.adminOnly(name))
        }
        setOrigin(.given, in: document)
        return true
    }
}

extension Coding {
    /// For the values of a document's fields. An update replaces each as a whole.
    fileprivate var nested: Coding {
        guard case .update = use else { return self }
        var coding = self
        coding.use = .request
        return coding
    }

    /// Turns an `InvalidField` into the service's fault.
    package func reportingFaults<Value>(_ body: () throws -> Value) rethrows -> Value {
        do { return try body() } catch var error as InvalidField {
            if use != .request { error.use = use }
            throw dialect.fault(error)
        }
    }
}
