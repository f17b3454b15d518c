import Access
import Proxy

// All actions of IAM and STS. A route checks the caller's rights before its handler runs.

extension IAMRoute {
    static let table: [String: IAMRoute] = [
        "GetAccountSummary": .account(IAMPrincipals.summarize),

        "ListUsers": .all(.user, IAMPrincipals.list),
        "CreateUser": .newEntry(.user, IAMPrincipals.create),
        "GetUser": .userOrCaller(IAMPrincipals.get),
        "UpdateUser": .entry(.user, IAMPrincipals.rename),
        "DeleteUser": .entry(.user, IAMPrincipals.delete),

        "ListAccessKeys": .userOrCaller(IAMAccessKeys.list),
        "CreateAccessKey": .userOrCaller(IAMAccessKeys.create),
        "GetAccessKeyLastUsed": .accessKey(IAMAccessKeys.getLastUsed),
        "UpdateAccessKey": .userOrCaller(IAMAccessKeys.update),
        "DeleteAccessKey": .userOrCaller(IAMAccessKeys.delete),

        "ListGroups": .all(.group, IAMPrincipals.list),
        "CreateGroup": .newEntry(.group, IAMPrincipals.create),
        "GetGroup": .entry(.group, IAMGroups.get),
        "UpdateGroup": .entry(.group, IAMPrincipals.rename),
        "DeleteGroup": .entry(.group, IAMPrincipals.delete),
        "ListGroupsForUser": .entry(.user, IAMGroups.listForUser),
        "AddUserToGroup": .membership(IAMGroups.addUser),
        "RemoveUserFromGroup": .membership(IAMGroups.removeUser),

        "ListRoles": .all(.role, IAMPrincipals.list),
        "CreateRole": .newEntry(.role, IAMRoles.create),
        "GetRole": .entry(.role, IAMPrincipals.get),
        "UpdateRole": .entry(.role, IAMRoles.update),
        "UpdateAssumeRolePolicy": .entry(.role, IAMRoles.updateTrust),
        "DeleteRole": .entry(.role, IAMPrincipals.delete),

        "ListUserPolicies": .entry(.user, IAMInlinePolicies.list),
        "GetUserPolicy": .entry(.user, IAMInlinePolicies.get),
        "PutUserPolicy": .entry(.user, IAMInlinePolicies.put),
        "DeleteUserPolicy": .entry(.user, IAMInlinePolicies.delete),
        "ListGroupPolicies": .entry(.group, IAMInlinePolicies.list),
        "GetGroupPolicy": .entry(.group, IAMInlinePolicies.get),
        "PutGroupPolicy": .entry(.group, IAMInlinePolicies.put),
        "DeleteGroupPolicy": .entry(.group, IAMInlinePolicies.delete),
        "ListRolePolicies": .entry(.role, IAMInlinePolicies.list),
        "GetRolePolicy": .entry(.role, IAMInlinePolicies.get),
        "PutRolePolicy": .entry(.role, IAMInlinePolicies.put),
        "DeleteRolePolicy": .entry(.role, IAMInlinePolicies.delete),

        "ListPolicies": .account(IAMManagedPolicies.list),
        "CreatePolicy": .newEntry(.policy, IAMManagedPolicies.create),
        "GetPolicy": .policy(IAMManagedPolicies.get),
        "DeletePolicy": .customPolicy(IAMManagedPolicies.delete),
        "ListPolicyVersions": .policy(IAMManagedPolicies.listVersions),
        "CreatePolicyVersion": .customPolicy(IAMManagedPolicies.createVersion),
        "GetPolicyVersion": .policy(IAMManagedPolicies.getVersion),
        "SetDefaultPolicyVersion": .customPolicy(IAMManagedPolicies.setDefaultVersion),
        "DeletePolicyVersion": .customPolicy(IAMManagedPolicies.deleteVersion),

        "ListEntitiesForPolicy": .policy(IAMAttachments.listEntities),
        "ListAttachedUserPolicies": .entry(.user, IAMAttachments.list),
        "AttachUserPolicy": .entry(.user, IAMAttachments.attach),
        "DetachUserPolicy": .entry(.user, IAMAttachments.detach),
        "ListAttachedGroupPolicies": .entry(.group, IAMAttachments.list),
        "AttachGroupPolicy": .entry(.group, IAMAttachments.attach),
        "DetachGroupPolicy": .entry(.group, IAMAttachments.detach),
        "ListAttachedRolePolicies": .entry(.role, IAMAttachments.list),
        "AttachRolePolicy": .entry(.role, IAMAttachments.attach),
        "DetachRolePolicy": .entry(.role, IAMAttachments.detach),

        "ListOpenIDConnectProviders": .account(IAMProviders.list),
        "CreateOpenIDConnectProvider": .newProvider(IAMProviders.create),
        "GetOpenIDConnectProvider": .provider(IAMProviders.get),
        "DeleteOpenIDConnectProvider": .provider(IAMProviders.delete),
        "AddClientIDToOpenIDConnectProvider": .provider(IAMProviders.addClientID),
        "RemoveClientIDFromOpenIDConnectProvider": .provider(IAMProviders.removeClientID),
        "UpdateOpenIDConnectProviderThumbprint": .provider(IAMProviders.updateThumbprints),

        // None of these exist here, but tools ask for them before they delete a user or a role.
        "ListInstanceProfilesForRole": .entry(.role, IAMPrincipals.emptyList("InstanceProfiles")),
        "ListMFADevices": .userOrCaller(IAMPrincipals.emptyList("MFADevices")),
        "ListSigningCertificates": .userOrCaller(IAMPrincipals.emptyList("Certificates")),
        "ListSSHPublicKeys": .userOrCaller(IAMPrincipals.emptyList("SSHPublicKeys")),
        "ListServiceSpecificCredentials": .userOrCaller(IAMPrincipals.emptyList("ServiceSpecificCredentials")),
        "DeleteLoginProfile": IAMRoute { _ in throw IAMError.missing("The user has no login profile.") },
    ]
}

extension STSRoute {
    /// The only action that needs no signature.
    static let webIdentityAction = "AssumeRoleWithWebIdentity"

    static let table: [String: STSRoute] = [
        "GetCallerIdentity": .caller(STSSessions.getCallerIdentity),
        "GetSessionToken": .ownSession(STSSessions.getSessionToken),
        "GetFederationToken": .federation(STSSessions.getFederationToken),
        "AssumeRole": .role(STSSessions.assumeRole, withoutRole: STSSessions.assumeOwnRights),
        webIdentityAction: .webIdentity(STSSessions.assumeRoleWithWebIdentity),
    ]
}
