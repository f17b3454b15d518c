import Access
package import S3Protocol

/// Checks that every principal exists that a new bucket or trust policy names. Otherwise whoever got the name later
/// would have the rights, and a denial with a typing error would deny nothing.
package enum PolicyPrincipalCheck {
    /// A principal that only the identity service can know, and its name in an error.
    private typealias External = (principal: IdentityPrincipal, name: [UInt8])

    /// - Parameter present: those of the policy that is replaced. They may have been deleted since.
    package static func run(
        _ principals: [NamedPrincipal], replacing present: [NamedPrincipal], _ request: ProxyRequest
    )
        async throws(S3Error)
    {
        let (gateway, present) = (request.gateway, Set(present))
        let external = try checkLocally(principals.filter { !present.contains($0) }, gateway)
        for (principal, name) in external {
            do { try await request.learn(.principal(principal)) } catch {
                throw S3Error(.serviceUnavailable, "The identity service is unreachable")
            }
            guard gateway.users.identityServiceHas(principal, now: gateway.now()) else { throw missing(name) }
        }
    }

    /// Checks the store's own users and accounts, and returns the other principals.
    private static func checkLocally(_ principals: [NamedPrincipal], _ gateway: Gateway) throws(S3Error) -> [External] {
        let users = gateway.users.users(now: gateway.now()) { $0 }
        var external: [External] = []
        var seen: Set<NamedPrincipal> = []
        for principal in principals where seen.insert(principal).inserted {
            switch principal {
            case .identity(let named): external.append((named, named.arn))
            case .account(let account):
                guard !users.knows(storageAccount: account) else { continue }
                guard let id = shortName(of: account) else { throw missing(account) }
                external.append((IdentityPrincipal(projectOf: id), account))
            case .user(let account, let name):
                if let short = shortName(of: account), (try? users.user(short, name)) != nil { continue }
                let hint = ". A user of the identity service is arn:aws:identitystore::DOMAIN:user/NAME"
                throw missing(account + [UInt8(ascii: ":")] + name, hint: hint)
            }
        }
        return external
    }

    private static func shortName(of account: [UInt8]) -> [UInt8]? {
        let prefix = StorageAccount.resellerPrefix
        return account.starts(with: prefix) ? Array(account.dropFirst(prefix.count)) : nil
    }

    private static func missing(_ name: [UInt8], hint: String = "") -> S3Error {
        S3Error(.malformedPolicy, "Invalid principal in policy: \(SavedText.quoted(name)) does not exist\(hint)")
    }
}
