import Access
import HTTPServer
import NIOCore
import Ring
import StorageWire

/// Whether the caller may do what he asks for, and what has to be known for that.
extension GatewayRequest {
    /// What access lists say, and the container's facts where they had to be looked up.
    struct Judgement {
        var decision: Authorization
        /// `nil` also when there is no such container.
        var facts: ContainerFacts?
    }

    /// Lets the request go on if the caller may do `action` on what the path names.
    func authorize(_ action: Authorization.Action) {
        guard let account else { return run() }
        let target: Authorization.Target =
            switch endpoint {
            case .object: .object
            case .container: .container
            case .account, .info, .healthcheck, .auth: .account
            }
        if call.isAllowedByPolicy { return decided(.allow(owner: true), needsFacts: target == .object) }
        let manages = target == .account && (head.method == .put || head.method == .delete)
        let question = Authorization.Question(
            action: action, target: target, managesAccount: manages, account: account,
            referrer: head.value(of: "referer"))
        judge(question, container: container) { [self] result in
            switch result {
            case .failure(let failure): fail(failure)
            case .success(let judgement):
                // The API may have found the container of an object already.
                if judgement.facts != nil || target != .object { facts = judgement.facts }
                decided(judgement.decision, needsFacts: target == .object)
            }
        }
    }

    /// The places of any object, if the caller may do `action` with it: 401 or 403 if not, 404 without its container.
    ///
    /// - Parameters:
    ///   - use: for policies, if it is not a plain read or write.
    ///   - length: of what is to be written at once; 413 when that is more than quotas allow.
    func reach(
        _ place: ObjectName, _ action: Authorization.Action, as use: ObjectUse? = nil, length: Int64? = nil,
        then: @escaping (Result<ObjectTarget, OperationError>) -> Void
    ) {
        let then = loop.settings == nil ? then : governed(place, action, length: length, then)
        func reached(_ result: Result<ContainerFacts, OperationError>) {
            if case .success(let facts) = result, facts.auditsObjects { audit(reaching: place, to: action) }
            let target = result.flatMap { facts in
                self.target(place.object, in: facts).map { .success($0) } ?? .failure(OperationError(.unavailable))
            }
            guard let length, case .success(let facts) = result else { return then(target) }
            destination = facts
            prepare(facts, object: place.object, length: UInt64(clamping: length)) { error in
                then(error.map { .failure($0) } ?? target)
            }
        }
        call.consultPolicies(on: place, action, for: self) { [self] result in
            if let result { return RequestThrottle.admit(self, to: result, then: reached) }
            let question = Authorization.Question(
                action: action, target: .object, account: place.account, referrer: head.value(of: "referer"))
            reach(question, container: place.container) { [self] result in
                var facts = try? result.get()
                if case .failure(let error) = result, error.kind == .notFound {
                    facts = ContainerFacts(missing: place, loop)
                }
                guard let facts, mayBeDenied(in: facts) else { return reached(result) }
                let use = use ?? (action == .write ? .write() : .read())
                call.findDenial(of: use, place.object, in: facts, for: self) { error in
                    reached(error.map { .failure($0) } ?? result)
                }
            }
        }
    }

    /// The facts of any container, if the caller may do what `question` says.
    func reach(
        _ question: Authorization.Question, container: [UInt8],
        then: @escaping (Result<ContainerFacts, OperationError>) -> Void
    ) {
        judge(question, container: container) { [self] result in
            switch result {
            case .failure(let failure):
                log(failure)
                then(.failure(OperationError(.unavailable)))
            case .success(let judgement):
                switch judgement.decision {
                case .unauthenticated: then(.failure(OperationError(.unauthenticated)))
                case .forbidden: then(.failure(OperationError(.forbidden)))
                case .allow:
                    if let facts = judgement.facts {
                        return RequestThrottle.admit(self, to: .success(facts), then: then)
                    }
                    find(account: question.account, container: container) { [self] found in
                        switch found {
                        case .success(let facts?): RequestThrottle.admit(self, to: .success(facts), then: then)
                        case .success(nil): then(.failure(OperationError(.notFound)))
                        case .failure(let failure):
                            log(failure)
                            then(.failure(OperationError(.unavailable)))
                        }
                    }
                }
            }
        }
    }

    /// Whether the account is one that a service keeps for somebody, and the service is there.
    private func withService(_ question: Authorization.Question) -> Authorization.Question {
        guard let prefix = loop.settings?.servicePrefix, question.account.starts(with: prefix) else { return question }
        let service = head.value(of: "x-service-token").flatMap { gateway.users.verify($0, now: gateway.now()) }
        var question = question
        question.service = Authorization.Service(
            account: StorageAccount.resellerPrefix + question.account.dropFirst(prefix.count),
            isPresent: service.map { $0.isService && isAllowed($0) } ?? false)
        return question
    }

    // MARK: Access lists

    /// By the rules that need the fewest look-ups first: who owns the account, the container's lists, those of the account.
    private func judge(
        _ question: Authorization.Question, container: [UInt8]?,
        then: @escaping (Result<Judgement, StorageFailure>) -> Void
    ) {
        if let pass {
            let isOpen = pass.opens(question.account, container)
            return then(.success(Judgement(decision: isOpen ? .allow(owner: false) : .unauthenticated)))
        }
        let question = loop.settings == nil ? question : withService(question)
        if let early = Authorization.decideWithoutACLs(question, identity: identity) {
            return then(.success(Judgement(decision: early)))
        }
        guard let container, question.target != .account else {
            return judgeByAccount(question, identity, nil, then: then)
        }
        find(account: question.account, container: container) { [self] result in
            switch result {
            case .failure(let failure): then(.failure(failure))
            case .success(let facts):
                let byContainer = Authorization.decide(
                    question, identity: identity, containerRead: facts?.readACL, containerWrite: facts?.writeACL,
                    accountACL: nil)
                if case .allow = byContainer {
                    return then(.success(Judgement(decision: byContainer, facts: facts)))
                }
                if call.grants(question, facts, to: self) {
                    return then(.success(Judgement(decision: .allow(owner: false), facts: facts)))
                }
                isGrantedByName(question, facts) { [self] result in
                    guard case .success(false) = result else {
                        return then(result.map { _ in Judgement(decision: .allow(owner: false), facts: facts) })
                    }
                    judgeByAccount(question, identity, facts, then: then)
                }
            }
        }
    }

    private func judgeByAccount(
        _ question: Authorization.Question, _ identity: Identity?, _ facts: ContainerFacts?,
        then: @escaping (Result<Judgement, StorageFailure>) -> Void
    ) {
        // An account's ACL names users: without one there is nothing to look up.
        guard identity != nil else {
            return then(.success(Judgement(decision: .unauthenticated, facts: facts)))
        }
        TableRead.run(loop, TableTarget(cluster: loop.cluster, account: question.account)) { outcome in
            switch outcome {
            case .unavailable(let failure): then(.failure(failure))
            case .state(let state):
                let acl = state.head?.value(of: "X-Account-Access-Control").map { AccountACL(stored: $0) }
                let decision = Authorization.decide(
                    question, identity: identity, containerRead: facts?.readACL, containerWrite: facts?.writeACL,
                    accountACL: acl)
                then(.success(Judgement(decision: decision, facts: facts)))
            }
        }
    }

    private func decided(_ decision: Authorization, needsFacts: Bool) {
        if decision == .unauthenticated || decision == .forbidden, asksObject() { return proceed(after: .authorize) }
        switch decision {
        case .unauthenticated: fail(OperationError(.unauthenticated))
        case .forbidden: fail(OperationError(.forbidden))
        case .allow(let owner):
            isOwner = owner
            isGrantedAccess = true
            // Whoever may write by the container's access list is bound to quotas as others are.
            guard let account, let container, facts == nil else { return proceed(after: .authorize) }
            guard needsFacts else {
                return checkAccount(account, mayBeUncertain: mayGoOnUncertain) { [self] result in
                    switch result {
                    case .failure(let failure): fail(failure)
                    case .success(let standing):
                        isAccountUncertain = !standing.isCertain
                        if standing.isUsable { proceed(after: .authorize) } else { fail(OperationError(.notFound)) }
                    }
                }
            }
            find(account: account, container: container) { [self] result in
                switch result {
                case .failure(let failure): fail(failure)
                case .success(let facts):
                    self.facts = facts
                    proceed(after: .authorize)
                }
            }
        }
    }

    /// What was found out at the beginning of a request counts for so long without another look.
    private static let quickBody = TimeAmount.milliseconds(250)

    /// Goes on if the container, and whoever has signed, are as they were when the request was let in; answers 503 if not, which clients try again.
    ///
    /// A client may take hours over its body. Its rights may have ended meanwhile, and what it would destroy may be locked.
    func confirmFacts(then: @escaping () -> Void) {
        compareFacts { [self] failure in
            guard !isGone else { return }
            if let failure { fail(failure) } else { then() }
        }
    }

    /// The same for who answers himself.
    func compareFacts(then: @escaping (StorageFailure?) -> Void) {
        guard loop.eventLoop.now - began > Self.quickBody else { return then(nil) }
        if call.hasStaleCredentials(gateway) {
            return then(StorageFailure(.busy, "the key or the rights of the user have changed during the request"))
        }
        guard let known = facts?.head else { return then(nil) }
        find(account: known.account, container: known.container) { result in
            switch result {
            case .failure(let failure): then(failure)
            case .success(let found?) where found.head.hasSettings(of: known): then(nil)
            case .success: then(StorageFailure(.busy, "the container has changed during the request"))
            }
        }
    }

    // MARK: Accounts and containers

    /// What is known of an account.
    private struct AccountStanding {
        /// The containers of one that is deleted may not be used, until it is made again.
        var isUsable: Bool
        /// Whether a majority of its replicas says so.
        var isCertain = true
        var head: TableHead?
    }

    /// Whether the containers of an account may be used. From the cache or from a majority of the account's replicas.
    private func checkAccount(
        _ account: [UInt8], mayBeUncertain: Bool,
        then: @escaping (Result<AccountStanding, StorageFailure>) -> Void
    ) {
        let target = TableTarget(cluster: loop.cluster, account: account)
        if let head = gateway.facts.head(ofAccount: target.hash, now: loop.eventLoop.now) {
            return then(.success(AccountStanding(isUsable: true, head: head)))
        }
        let generation = gateway.facts.generation
        var isCertain = true
        let acceptsMinority = { (_: TableState) in
            isCertain = false
            return true
        }
        let isEnough = mayBeUncertain && loop.cluster.acceptsMinority != nil
        TableRead.run(loop, target, acceptsMinority: isEnough ? acceptsMinority : nil) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): then(.failure(failure))
            case .state(let state):
                let isUsable = !state.isRefusedAccount(at: timestampNow)
                if isUsable, isCertain {
                    gateway.facts.insert(
                        account: target.hash, head: state.head, generation: generation, now: loop.eventLoop.now)
                }
                then(.success(AccountStanding(isUsable: isUsable, isCertain: isCertain, head: state.head)))
            }
        }
    }

    /// Whether what is known of the account is enough to use this container.
    func isCertain(of container: TableHead?) -> Bool {
        !isAccountUncertain || isEventual(container)
    }

    private func isEventual(_ container: TableHead?) -> Bool {
        container.map { loop.cluster.isEventual($0.policy) } ?? false
    }

    static let uncertainAccount = StorageFailure(.unreachable, "no majority of the account's replicas")

    /// By the clock of this machine.
    var timestampNow: Timestamp { Timestamp(ticks: loop.timestamps.wallTicks()) }

    /// A container that was looked up a moment ago.
    func knownContainer(account: [UInt8], container: [UInt8]) -> ContainerFacts? {
        gateway.facts.facts(of: loop.hash(account: account, container: container), now: loop.eventLoop.now)
    }

    /// Finds a container, from the cache or from a majority of its replicas; `nil` when there is none, or no account for it.
    func find(
        account: [UInt8], container: [UInt8], then: @escaping (Result<ContainerFacts?, StorageFailure>) -> Void
    ) {
        if let known = knownContainer(account: account, container: container) { return then(.success(known)) }
        let hash = loop.hash(account: account, container: container)
        let generation = gateway.facts.generation
        checkAccount(account, mayBeUncertain: true) { [self] result in
            guard case .success(let standing) = result else { return then(result.map { _ in nil }) }
            guard standing.isUsable else { return then(.success(nil)) }
            let target = TableTarget(cluster: loop.cluster, account: account, container: container)
            let asked = loop.eventLoop.now
            BucketClosure.read(loop, target, acceptsMinority: loop.cluster.acceptsMinority) { [self] outcome in
                switch outcome {
                case .unavailable(let failure): then(.failure(failure))
                case .state(let state):
                    guard standing.isCertain || isEventual(state.head) else {
                        return then(.failure(Self.uncertainAccount))
                    }
                    guard state.isLive, let head = state.head else { return then(.success(nil)) }
                    let quotas = Quotas(
                        container: head, account: standing.head, policy: loop.cluster.policyName(head.policy))
                    gateway.storedDocuments.check(head)
                    SegmentEncryption.findDefault(of: target, own: head.encryption, loop) { [self] result in
                        let facts = ContainerFacts(
                            of: hash, head: head, account: standing.head, quotas: quotas.isEmpty ? nil : quotas,
                            encryption: (try? result.get()) ?? head.encryption)
                        if case .success = result { gateway.facts.insert(facts, generation: generation, now: asked) }
                        // Only a request that stores bytes needs the other bucket.
                        then([.get, .head, .delete].contains(self.head.method) ? .success(facts) : result.map { _ in facts })
                    }
                }
            }
        }
    }
}

/// What a signature opens, whoever it is shown by.
struct Pass: Equatable {
    var account: [UInt8]
    /// `nil` for all of the account: it was signed with one of the account's keys.
    var container: [UInt8]?

    func opens(_ account: [UInt8], _ container: [UInt8]?) -> Bool {
        account == self.account && (self.container == nil || self.container == container)
    }
}
