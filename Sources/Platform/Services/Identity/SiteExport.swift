package import Access
import PlatformKit
import SQL

/// What a linked site needs of the identity service.
package struct SiteExport: Sendable {
    private let identity: IdentityService

    package init(_ identity: IdentityService) { self.identity = identity }

    /// The projects and key pairs. Their rights are found as for a request.
    package func identities() throws -> SiteIdentities.Own {
        var own = SiteIdentities.Own()
        for (id, state) in try identity.projectStates()
        where IdentityService.isProjectID(id) || id == IdentityService.firstProject {
            own.projects[id] = state == .enabled
        }
        let tokens = identity.tokens
        for key in try identity.credentials.accessKeys() { own.keyPairs[key] = try tokens.answer(to: .accessKey(key)) }
        return own
    }

    /// Whether anybody but the first administrator has a role, or anybody has an application credential.
    package func hasOtherSignIns() throws -> Bool {
        try identity.database.read { rows in
            try rows.row("SELECT 1 FROM application_credential LIMIT 1") != nil
                || rows.rows("SELECT DISTINCT actor_id FROM assignment LIMIT 2").count > 1
        }
    }
}
