import Access

extension PrincipalKind {
    /// - Parameter account: without `AUTH_`.
    package func arn(_ account: [UInt8], path: [UInt8], name: [UInt8]) -> [UInt8] {
        Array("arn:aws:iam::".utf8) + StorageAccount.name(of: account) + Array(":\(rawValue)".utf8) + path + name
    }
}

extension UserFile.User {
    package var arn: [UInt8] {
        guard isRoot else { return kind.arn(account, path: path, name: shortName) }
        return Array("arn:aws:iam::".utf8) + StorageAccount.name(of: account) + Array(":root".utf8)
    }
}
