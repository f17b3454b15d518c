/// What is wrong with a JSON text, and at which byte.
package struct JSONError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The rule that the text breaks.
    package enum Kind: Hashable, Sendable {
        case nestedTooDeeply, tooManyValues, endsEarly, trailingText, notAValue, numberOutOfRange
        case expectedName, expectedColon, expectedObjectEnd, expectedArrayEnd
        case repeatedName(String)
        case notUTF8, controlCharacter, unterminatedString
        case unterminatedEscape, unknownEscape, notHexadecimal, halfSurrogatePair
    }

    package let kind: Kind
    package let offset: Int

    package var description: String { "\(reason) at byte \(offset)" }

    package var reason: String {
        switch kind {
        case .nestedTooDeeply: "nested too deeply"
        case .tooManyValues: "too many values"
        case .endsEarly: "the text ends early"
        case .trailingText: "more text after the value"
        case .notAValue: "not a JSON value"
        case .numberOutOfRange: "a number out of range"
        case .expectedName: "a name was expected"
        case .expectedColon: "':' was expected"
        case .expectedObjectEnd: "',' or '}' was expected"
        case .expectedArrayEnd: "',' or ']' was expected"
        case .notUTF8: "not UTF-8"
        case .controlCharacter: "a control character in a string"
        case .unterminatedString, .unterminatedEscape: "a string without an end"
        case .unknownEscape: "an unknown escape"
        case .notHexadecimal: "not a hexadecimal digit"
        case .halfSurrogatePair: "half a surrogate pair"
        case .repeatedName: "a repeated name"
        }
    }
}
