import Access

/// What an operator names on the command line: `ACCOUNT`, `ACCOUNT/CONTAINER` or `ACCOUNT/CONTAINER/OBJECT`.
package struct StorePath: CustomStringConvertible {
    package let account: [UInt8]
    package let container: [UInt8]?
    package let object: [UInt8]?

    /// `nil` when a part is empty. An account may be given as its users know it: none is stored without the prefix `AUTH_`.
    package init?(_ text: String) {
        let parts = text.split(separator: "/", maxSplits: 2, omittingEmptySubsequences: false).map { Array($0.utf8) }
        guard parts.allSatisfy({ !$0.isEmpty }) else { return nil }
        let hasPrefix = parts[0].starts(with: StorageAccount.resellerPrefix)
        account = hasPrefix ? parts[0] : StorageAccount.name(of: parts[0])
        container = parts.count > 1 ? parts[1] : nil
        object = parts.count > 2 ? parts[2] : nil
    }

    /// With the account as it is stored.
    package var description: String {
        [account, container, object].compactMap { $0.map { String(decoding: $0, as: UTF8.self) } }.joined(
            separator: "/")
    }
}
