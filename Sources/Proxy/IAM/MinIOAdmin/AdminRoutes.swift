import HTTPServer
import JSON

/// An operation of MinIO's admin API. Its handler gets permits from `IAMGate`, for the actions of IAM that it does.
struct AdminRoute: Sendable {
    /// Returns the response's body, if it has one.
    typealias Handler = @Sendable (AdminRequest) async throws -> JSONValue?

    /// The bodies that `MinIOSealing` encrypts.
    enum Sealing: Sendable {
        case neither, request, response, both

        var coversRequest: Bool { self == .request || self == .both }
        var coversResponse: Bool { self == .response || self == .both }
    }

    /// Returns the bytes of the response's body.
    let run: @Sendable (AdminRequest) async throws -> [UInt8]?
    let sealing: Sealing
    let status: HTTPStatus

    private init(_ run: @escaping Handler, sealing: Sealing = .neither, status: HTTPStatus = .ok) {
        self.init(text: { try await run($0)?.encoded }, sealing: sealing, status: status)
    }

    private init(
        text run: @escaping @Sendable (AdminRequest) async throws -> [UInt8]?, sealing: Sealing,
        status: HTTPStatus = .ok
    ) {
        self.run = run
        self.sealing = sealing
        self.status = status
    }

    /// By method, and path after `/minio/admin/v3/`.
    static let table: [String: AdminRoute] = [
        "GET info": AdminRoute(AdminServer.info),
        "GET datausageinfo": AdminRoute(AdminServer.bucketUsage),

        "GET get-config-kv": AdminRoute(text: AdminConfiguration.get, sealing: .response),
        "PUT set-config-kv": AdminRoute(text: AdminConfiguration.set, sealing: .request),
        "DELETE del-config-kv": AdminRoute(text: AdminConfiguration.reset, sealing: .request),
        "POST service": AdminRoute(AdminConfiguration.restart),

        "PUT add-user": AdminRoute(AdminUsers.add, sealing: .request),
        "GET list-users": AdminRoute(AdminUsers.list, sealing: .response),
        "GET user-info": AdminRoute(AdminUsers.get),
        "PUT set-user-status": AdminRoute(AdminUsers.setStatus),
        "DELETE remove-user": AdminRoute(AdminUsers.remove),

        "PUT update-group-members": AdminRoute(AdminGroups.update),
        "GET groups": AdminRoute(AdminGroups.list),
        "GET group": AdminRoute(AdminGroups.get),
        "PUT set-group-status": AdminRoute(AdminGroups.setStatus),

        "PUT add-canned-policy": AdminRoute(AdminPolicies.put),
        "GET list-canned-policies": AdminRoute(AdminPolicies.list),
        "GET info-canned-policy": AdminRoute(AdminPolicies.get),
        "DELETE remove-canned-policy": AdminRoute(AdminPolicies.remove),

        "POST idp/builtin/policy/attach": AdminRoute(AdminAttachments.attach, sealing: .both),
        "POST idp/builtin/policy/detach": AdminRoute(AdminAttachments.detach, sealing: .both),
        "PUT set-user-or-group-policy": AdminRoute(AdminAttachments.replace),
        "GET idp/builtin/policy-entities": AdminRoute(AdminAttachments.list, sealing: .response),

        "PUT add-service-account": AdminRoute(AdminKeys.add, sealing: .both),
        "GET list-service-accounts": AdminRoute(AdminKeys.list, sealing: .response),
        "GET list-access-keys-bulk": AdminRoute(AdminKeys.listByUser, sealing: .response),
        "GET info-service-account": AdminRoute(AdminKeys.get, sealing: .response),
        "GET info-access-key": AdminRoute(AdminKeys.get, sealing: .response),
        "POST update-service-account": AdminRoute(AdminKeys.update, sealing: .request, status: .noContent),
        "DELETE delete-service-account": AdminRoute(AdminKeys.remove, status: .noContent),

        "GET ringfort-users": AdminRoute(AdminMigration.export, sealing: .response),
        "PUT ringfort-users": AdminRoute(AdminMigration.write, sealing: .request),
    ]
}
