/// A value that is coded as its text.
package protocol CodedAsText: Codable, CustomStringConvertible {
    init?(_ text: String)
}

extension CodedAsText {
    package init(from decoder: any Decoder) throws {
        guard let value = Self(try String(from: decoder)) else {
            throw DecodingError.dataCorrupted(.init(codingPath: [], debugDescription: "not a \(Self.self)"))
        }
        self = value
    }

    package func encode(to encoder: any Encoder) throws { try description.encode(to: encoder) }
}

extension IPAddress: CodedAsText {}
extension IPPrefix: CodedAsText {}
extension MACAddress: CodedAsText {}
