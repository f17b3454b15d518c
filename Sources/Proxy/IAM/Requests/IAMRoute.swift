import Access
import Proxy
import S3Protocol

/// An action of IAM: the check of `IAMGate` that it needs, and its handler.
///
/// A handler gets a permit and what the request names. It never gets the request, and so has no other way to the users.
struct IAMRoute: Sendable {
    typealias Handler<Subject> = @Sendable (IAMPermit, Subject) async throws -> IAMResult

    let run: @Sendable (IAMGate) async throws -> IAMResult

    static func account(_ handler: @escaping @Sendable (IAMPermit) throws -> IAMResult) -> IAMRoute {
        IAMRoute { try handler($0.permit(on: Array("*".utf8))) }
    }

    static func all(_ kind: PrincipalKind, _ handler: @escaping Handler<PrincipalKind>) -> IAMRoute {
        IAMRoute { try await handler($0.permit(onAll: kind), kind) }
    }

    static func newEntry(_ kind: PrincipalKind, _ handler: @escaping Handler<NewEntry>) -> IAMRoute {
        route({ try $0.permit(toCreate: kind) }, handler)
    }

    static func entry(_ kind: PrincipalKind, _ handler: @escaping Handler<UserFile.User>) -> IAMRoute {
        route({ try $0.permit(onEntry: kind) }, handler)
    }

    static func userOrCaller(_ handler: @escaping Handler<UserFile.User>) -> IAMRoute {
        route({ try $0.permit(onEntry: .user, orCaller: true) }, handler)
    }

    static func accessKey(_ handler: @escaping Handler<UserFile.User>) -> IAMRoute {
        route({ try $0.permitOnAccessKey() }, handler)
    }

    static func membership(_ handler: @escaping Handler<Membership>) -> IAMRoute {
        route({ try $0.permitOnMembership() }, handler)
    }

    /// For reading only.
    static func policy(_ handler: @escaping Handler<AttachablePolicy>) -> IAMRoute {
        route({ try $0.permitOnPolicy() }, handler)
    }

    static func customPolicy(_ handler: @escaping Handler<UserFile.User>) -> IAMRoute {
        route({ try $0.permitToChangePolicy() }, handler)
    }

    /// The handler gets the provider's URL.
    static func newProvider(_ handler: @escaping Handler<String>) -> IAMRoute {
        route({ try $0.permitToCreateProvider() }, handler)
    }

    static func provider(_ handler: @escaping Handler<RegisteredProvider>) -> IAMRoute {
        route({ try $0.permitOnProvider() }, handler)
    }

    private static func route<Subject: Sendable>(
        _ admit: @escaping @Sendable (IAMGate) throws -> (IAMPermit, Subject), _ handler: @escaping Handler<Subject>
    ) -> IAMRoute {
        IAMRoute { gate in
            let (permit, subject) = try admit(gate)
            return try await handler(permit, subject)
        }
    }
}

/// An action of STS: the check of `STSGate` that it needs, and its handler.
struct STSRoute: Sendable {
    let run: @Sendable (STSGate) async throws -> IAMResult

    static func caller(_ handler: @escaping @Sendable (IAMCaller) throws -> IAMResult) -> STSRoute {
        STSRoute { try handler($0.caller()) }
    }

    static func ownSession(_ handler: @escaping @Sendable (SessionPermit) throws -> IAMResult) -> STSRoute {
        STSRoute { try handler($0.permitOwnSession()) }
    }

    static func federation(_ handler: @escaping @Sendable (SessionPermit, FederatedUser) throws -> IAMResult)
        -> STSRoute
    {
        STSRoute { gate in
            let (permit, user) = try gate.permitFederation()
            return try handler(permit, user)
        }
    }

    static func role(
        _ handler: @escaping @Sendable (SessionPermit, RoleSession) throws -> IAMResult,
        withoutRole: @escaping @Sendable (SessionPermit) throws -> IAMResult
    ) -> STSRoute {
        STSRoute { gate in
            if let permit = try gate.permitWithoutRole() { return try withoutRole(permit) }
            let (permit, session) = try gate.permitRole()
            return try handler(permit, session)
        }
    }

    static func webIdentity(
        _ handler: @escaping @Sendable (SessionPermit, RoleSession, WebIdentity) throws -> IAMResult
    ) -> STSRoute {
        STSRoute { gate in
            let (permit, session, holder) = try await gate.permitWebIdentity()
            return try handler(permit, session, holder)
        }
    }
}
