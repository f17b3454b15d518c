import Encoding

/// Encodes `Encodable` types as `JSONValue`, in the order of their properties and with names in snake case.
package enum ValueEncoder {
    /// A property that is `nil` becomes null, as a row needs it, or is left out, as a request does.
    package static func encode(_ value: some Encodable, omittingNil: Bool = false) -> JSONValue {
        if type(of: value) == JSONValue.self, let json = value as? JSONValue { return json }
        if type(of: value) == [UInt8].self, let bytes = value as? [UInt8] {
            return .string(String(decoding: ByteText.base64(bytes), as: UTF8.self))
        }
        if type(of: value) == Set<String>.self, let set = value as? Set<String> { return set.sorted().stored }
        if let dictionary = value as? any EncodableDictionary { return dictionary.encoded(omittingNil: omittingNil) }
        let output = Output(omitsNil: omittingNil)
        // The containers never throw, so only a type's own `encode` can.
        do { try value.encode(to: output) } catch { assertionFailure("\(type(of: value)) is not encodable: \(error)") }
        return output.value
    }
}

/// Its keys are data, so they are not converted. They are sorted, so that equal values have equal text.
private protocol EncodableDictionary {
    func encoded(omittingNil: Bool) -> JSONValue
}

extension Dictionary: EncodableDictionary where Key: TextKey, Value: Encodable {
    fileprivate func encoded(omittingNil: Bool) -> JSONValue {
        let pairs = map { (key: $0.key.description, value: $0.value) }.sorted { $0.key < $1.key }
        return .object(pairs.map { JSONMember($0.key, ValueEncoder.encode($0.value, omittingNil: omittingNil)) })
    }
}

private final class Output: Encoder, SingleValueEncodingContainer {
    let omitsNil: Bool
    var single = JSONValue.null
    var members: [JSONMember]?
    var elements: [JSONValue]?

    init(omitsNil: Bool) { self.omitsNil = omitsNil }

    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }
    var value: JSONValue { members.map { .object($0) } ?? elements.map { .array($0) } ?? single }

    func json<Value: Encodable>(_ value: Value) -> JSONValue {
        if Value.self == String.self, let string = value as? String { return .string(string) }
        if Value.self == Int.self, let number = value as? Int { return .integer(number) }
        if Value.self == Int64.self, let number = value as? Int64 { return .integer(Int(number)) }
        if Value.self == Bool.self, let flag = value as? Bool { return .bool(flag) }
        if Value.self == Double.self, let number = value as? Double { return .number(number) }
        if let number = value as? any BinaryInteger { return .integer(Int(clamping: number)) }
        if let number = value as? Float { return .number(Double(number)) }
        return ValueEncoder.encode(value, omittingNil: omitsNil)
    }

    /// For the containers that only enums with payloads and subclasses ask for. Those write their own `encode`.
    func unsupported() -> Output {
        assertionFailure("Nested containers are not encoded")
        return Output(omitsNil: omitsNil)
    }

    func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
        if members == nil { members = [] }
        return KeyedEncodingContainer(Members(output: self, isExact: type is any ExactKey.Type))
    }

    func unkeyedContainer() -> any UnkeyedEncodingContainer {
        if elements == nil { elements = [] }
        return Elements(output: self)
    }

    func singleValueContainer() -> any SingleValueEncodingContainer { self }
    func encodeNil() { single = .null }
    func encode<Value: Encodable>(_ value: Value) { single = json(value) }
}

private struct Members<Key: CodingKey>: KeyedEncodingContainerProtocol {
    let output: Output
    let isExact: Bool

    var codingPath: [any CodingKey] { [] }

    private func add(_ value: JSONValue, _ key: Key) {
        output.members?.append(JSONMember(isExact ? key.stringValue : MemberName.snakeCase(key.stringValue), value))
    }

    private func add(optional value: (some Encodable)?, _ key: Key) {
        if let value { add(output.json(value), key) } else if !output.omitsNil { add(.null, key) }
    }

    func encodeNil(forKey key: Key) { add(.null, key) }
    func encode<Value: Encodable>(_ value: Value, forKey key: Key) { add(output.json(value), key) }
    func encodeIfPresent<Value: Encodable>(_ value: Value?, forKey key: Key) { add(optional: value, key) }
    func encodeIfPresent(_ value: String?, forKey key: Key) { add(optional: value, key) }
    func encodeIfPresent(_ value: Int?, forKey key: Key) { add(optional: value, key) }
    func encodeIfPresent(_ value: Int64?, forKey key: Key) { add(optional: value, key) }
    func encodeIfPresent(_ value: Bool?, forKey key: Key) { add(optional: value, key) }
    func encodeIfPresent(_ value: Double?, forKey key: Key) { add(optional: value, key) }

    func nestedContainer<Nested: CodingKey>(keyedBy type: Nested.Type, forKey key: Key) -> KeyedEncodingContainer<
        Nested
    > {
        output.unsupported().container(keyedBy: type)
    }

    func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer {
        output.unsupported().unkeyedContainer()
    }
    func superEncoder() -> any Encoder { output.unsupported() }
    func superEncoder(forKey key: Key) -> any Encoder { output.unsupported() }
}

private struct Elements: UnkeyedEncodingContainer {
    let output: Output

    var codingPath: [any CodingKey] { [] }
    var count: Int { output.elements?.count ?? 0 }

    func encodeNil() { output.elements?.append(.null) }

    func encode<Value: Encodable>(_ value: Value) {
        let element = output.json(value)
        output.elements?.append(element)
    }

    func nestedContainer<Nested: CodingKey>(keyedBy type: Nested.Type) -> KeyedEncodingContainer<Nested> {
        output.unsupported().container(keyedBy: type)
    }

    func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { output.unsupported().unkeyedContainer() }
    func superEncoder() -> any Encoder { output.unsupported() }
}

extension JSONValue: Encodable {
    /// As it is. Only `ValueEncoder` can take it.
    package func encode(to encoder: any Encoder) throws {
        guard let output = encoder as? Output else {
            throw EncodingError.invalidValue(self, .init(codingPath: [], debugDescription: "not a ValueEncoder"))
        }
        output.single = self
    }
}
