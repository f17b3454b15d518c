import Access
package import Identities
package import PlatformKit

extension IdentityRequest {
    /// Returns the body of the response. Blocks.
    package func send(to identity: LocalService) throws -> JSONValue {
        let caller = Caller(
            user: Caller.Named(id: "ringfort", name: "ringfort"), domain: Caller.Named(id: "default", name: "Default"),
            scope: .system, roles: ["admin"], credential: maker.map { CredentialChain($0) })
        return try identity.send(
            method, ["v3"] + path, query: query.map { (name: $0.key, value: $0.value) }, body: body ?? .null,
            as: caller,
            requestID: "req-\(UUIDText.make())", isByService: false
        ).body ?? [:]
    }
}
