internal import Access

/// The account in an ARN of IAM. There `photos` will do for `AUTH_photos`, as in the policies that are written for Ceph.
package enum ARNAccount {
    /// The storage account that is meant. Ids have a prefix that ends in an underscore.
    package static func id(_ text: some Collection<UInt8>) -> [UInt8] {
        text.contains(UInt8(ascii: "_")) ? Array(text) : StorageAccount.name(of: text)
    }

    /// A pattern for ARNs as it is, and with the id where it may have the short name.
    static func spellings(of pattern: [UInt8]) -> [[UInt8]] {
        let start = Array("arn:aws:iam::".utf8)
        let rest = pattern.dropFirst(start.count)
        let account = rest.prefix { $0 != UInt8(ascii: ":") }
        guard pattern.starts(with: start), !account.isEmpty, !account.contains(UInt8(ascii: "_")) else {
            return [pattern]
        }
        return [pattern, start + StorageAccount.name(of: rest)]
    }
}
