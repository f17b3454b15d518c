/// The names of buckets in the S3 API.
package enum S3BucketName {
    /// Whether a bucket may have this name.
    ///
    /// Source: Amazon S3 User Guide, "General purpose bucket naming rules".
    package static func isValid(_ name: [UInt8]) -> Bool {
        guard (3...63).contains(name.count), let first = name.first, let last = name.last else { return false }
        let isAlphanumeric = { (byte: UInt8) in ASCII.isDigit(byte) || (UInt8(ascii: "a")...UInt8(ascii: "z")) ~= byte }
        guard isAlphanumeric(first), isAlphanumeric(last) else { return false }
        let dot = UInt8(ascii: ".")
        let dash = UInt8(ascii: "-")
        guard name.allSatisfy({ isAlphanumeric($0) || $0 == dot || $0 == dash }) else { return false }
        for (left, right) in zip(name, name.dropFirst()) where left == dot || right == dot {
            // No label is empty, or begins or ends with a dash.
            guard isAlphanumeric(left) || isAlphanumeric(right), left != dash, right != dash else { return false }
        }
        let labels = name.split(separator: dot, omittingEmptySubsequences: false)
        return !(labels.count == 4 && labels.allSatisfy { $0.allSatisfy(ASCII.isDigit) })
    }
}
