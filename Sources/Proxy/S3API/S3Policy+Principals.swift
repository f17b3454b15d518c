import Access
import NIOCore
import S3Protocol

/// Checks that everyone exists whom a new bucket or trust policy names. Otherwise whoever got the name later would have
/// the rights, and a denial with a typing error would deny nothing.
extension GatewayRequest {
    /// - Parameter then: gets the reason to refuse the policy, if there is one.
    func check(principals: [NamedPrincipal], then: @escaping (S3Error?) -> Void) {
        let users = gateway.users.users(now: gateway.now()) { $0 }
        lazy var accounts = Set(users.list.map { StorageAccount.name(of: $0.account) })
        var wanted: [WantedPrincipal] = []
        var seen: Set<NamedPrincipal> = []
        for principal in principals where seen.insert(principal).inserted {
            switch principal {
            case .identity(let named): wanted.append((named, named.arn))
            case .account(let account):
                guard !accounts.contains(account) else { continue }
                guard let id = Self.shortName(of: account) else { return then(Self.missing(account)) }
                wanted.append((IdentityPrincipal(projectOf: id), account))
            case .user(let account, let name):
                if let short = Self.shortName(of: account), (try? users.user(short, name)) != nil { continue }
                let hint = ". A user of the identity service is arn:aws:identitystore::DOMAIN:user/NAME"
                return then(Self.missing(account + [UInt8(ascii: ":")] + name, hint: hint))
            }
        }
        // They would ignore such a policy, or a part of it, and with that its denials.
        if let first = wanted.first, gateway.hasOlderNodes() {
            let hint = ", or is of the identity service while the upgrade to 0.12 is not finished"
            return then(Self.missing(first.shown, hint: hint))
        }
        find(wanted[...], then: then)
    }

    private typealias WantedPrincipal = (principal: IdentityPrincipal, shown: [UInt8])

    private func find(_ wanted: ArraySlice<WantedPrincipal>, isAsked: Bool = false, then: @escaping (S3Error?) -> Void)
    {
        for index in wanted.indices {
            let (principal, shown) = wanted[index]
            let question = IdentityQuestion.principal(principal)
            if !isAsked || index > wanted.startIndex, let service = gateway.users.distantIdentity,
                !service.knows(question, now: gateway.now())
            {
                let resume: (Bool) -> Void = { [self] isAnswered in
                    guard isAnswered else {
                        return then(S3Error(.serviceUnavailable, "The identity service is unreachable"))
                    }
                    find(wanted[index...], isAsked: true, then: then)
                }
                let bound = NIOLoopBound(resume, eventLoop: loop.eventLoop)
                return service.ask(question, now: gateway.now()) { isAnswered in
                    bound.eventLoop.execute { bound.value(isAnswered) }
                }
            }
            guard gateway.users.identityServiceHas(principal, now: gateway.now()) else {
                return then(Self.missing(shown))
            }
        }
        then(nil)
    }

    private static func shortName(of account: [UInt8]) -> [UInt8]? {
        let prefix = StorageAccount.resellerPrefix
        return account.starts(with: prefix) ? Array(account.dropFirst(prefix.count)) : nil
    }

    private static func missing(_ name: [UInt8], hint: String = "") -> S3Error {
        S3Error(.malformedPolicy, "Invalid principal in policy: \(SavedText.quoted(name)) does not exist\(hint)")
    }
}
