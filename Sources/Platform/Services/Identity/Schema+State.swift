import PlatformKit

extension Schema {
    /// Every table, with its owner and its way back.
    static let state: [StateTables] = [
        StateTables(
            "project", "user", "user_group", "role", "implied_role", "assignment", "registered_limit", "password_rule",
            "identity_provider", "mapping", "consumer", "deleted_project", "region", "service", owner: .cloud,
            .recovered),
        StateTables(
            "project_tag", "project_limit", "credential", "application_credential", "trust", "oauth_token",
            owner: .project(), .recovered),
        StateTables("domain_option", "configured_domain", owner: .row(of: "project"), .recovered),
        StateTables(
            "membership", "expiring_membership", "old_password", "failure", "access_rule", "federated_user",
            owner: .row(of: "user"), .recovered),
        StateTables(
            "application_credential_role", "application_credential_rule", owner: .row(of: "application_credential"),
            .recovered),
        StateTables("trust_role", owner: .row(of: "trust"), .recovered),
        StateTables("oauth_token_role", owner: .row(of: "oauth_token"), .recovered),
        StateTables("federation_protocol", "openid_client", owner: .row(of: "identity_provider"), .recovered),
        StateTables("endpoint", owner: .row(of: "service"), .recovered),
        StateTables("policy", "endpoint_group", "service_provider", owner: .cloud, .recovered),
        StateTables("policy_association", owner: .row(of: "policy"), .recovered),
        StateTables("project_endpoint", "project_endpoint_group", owner: .project(), .recovered),
        // No token of the lost cloud is valid in the new one.
        StateTables("revocation", "shared_key", "own_service", "database_owner", owner: .cloud, .madeAgain),
        StateTables(AddedOutbox.table, owner: .cloud, .madeAgain),
    ]
}
