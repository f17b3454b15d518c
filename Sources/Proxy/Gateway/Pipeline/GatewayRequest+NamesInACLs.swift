import Access
import NIOCore
import StorageWire

extension GatewayRequest {
    /// Whether a container ACL of another project grants access to the caller by project or user name.
    ///
    /// That depends on the domain of the account, so the identity service is asked, but only after a name has matched.
    func isGrantedByName(
        _ question: Authorization.Question, _ facts: ContainerFacts?,
        then: @escaping (Result<Bool, StorageFailure>) -> Void
    ) {
        var withNames = question
        withNames.acceptsNames = true
        guard let facts, identity?.accountOfGroups != nil,
            case .allow = Authorization.decide(
                withNames, identity: identity, containerRead: facts.readACL, containerWrite: facts.writeACL,
                accountACL: nil)
        else { return then(.success(false)) }

        let account = question.service?.account ?? question.account
        let finish: (Bool) -> Void = { [self] isReachable in
            guard isReachable else {
                return then(.failure(StorageFailure(.unreachable, "the identity service is unreachable")))
            }
            then(.success(gateway.users.acceptsNames(in: account, now: gateway.now())))
        }
        guard let service = gateway.users.distantIdentity, !service.knows(.namesInAccount(account), now: gateway.now())
        else {
            return finish(true)
        }
        let bound = NIOLoopBound(finish, eventLoop: loop.eventLoop)
        service.ask(.namesInAccount(account), now: gateway.now()) { isReachable in
            bound.eventLoop.execute { bound.value(isReachable) }
        }
    }
}
