/// Coding keys that are spelled as in JSON. All others are converted to snake case.
package protocol ExactKey: CodingKey {}

/// A string, or an id that is one. It can be the key of a dictionary, and its text is never taken for nested JSON.
package protocol TextKey: Hashable, Sendable, CustomStringConvertible {
    init(_ text: String)
}

extension String: TextKey {}

/// How a property is named in JSON and in SQL.
package enum MemberName {
    /// `volumeID` becomes `volume_id`.
    package static func snakeCase(_ name: String) -> String {
        var name = name
        // Every column of every row comes this way, and a plain loop is fast in unoptimized builds too.
        return name.withUTF8 { bytes in
            String(unsafeUninitializedCapacity: 2 * bytes.count) { result in
                var index = 0
                var count = 0
                while index < bytes.count {
                    let isUppercase = bytes[index] &- 0x41 < 26
                    if isUppercase, index > 0, bytes[index - 1] &- 0x61 < 26 {
                        result[count] = 0x5F
                        count += 1
                    }
                    result[count] = isUppercase ? bytes[index] | 0x20 : bytes[index]
                    count += 1
                    index += 1
                }
                return count
            }
        }
    }
}
