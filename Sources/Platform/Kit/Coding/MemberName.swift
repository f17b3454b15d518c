/// Coding keys that are spelled as in JSON. All others are converted to snake case.
package protocol ExactKey: CodingKey {}

/// How a property is named in JSON and in SQL.
enum MemberName {
    /// `volumeID` becomes `volume_id`.
    static func snakeCase(_ name: String) -> String {
        var name = name
        return name.withUTF8 { bytes in
            func isLowercase(_ index: Int) -> Bool { index >= 0 && bytes[index] &- UInt8(ascii: "a") < 26 }
            func isUppercase(_ index: Int) -> Bool { bytes[index] &- UInt8(ascii: "A") < 26 }
            let length = bytes.count + bytes.indices.count { isUppercase($0) && isLowercase($0 - 1) }
            return String(unsafeUninitializedCapacity: length) { result in
                var count = 0
                for index in bytes.indices {
                    if isUppercase(index), isLowercase(index - 1) {
                        result[count] = UInt8(ascii: "_")
                        count += 1
                    }
                    result[count] = isUppercase(index) ? bytes[index] | 0x20 : bytes[index]
                    count += 1
                }
                return count
            }
        }
    }
}
