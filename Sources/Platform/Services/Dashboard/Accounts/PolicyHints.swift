import Access
import JSON
import PlatformKit
import S3Protocol

/// What a store user's own policies suggest that they can do. It only chooses the links that they are shown: the store
/// decides every request.
struct PolicyHints {
    let signer: Signer
    let request: WebRequest

    /// The actions of MinIO's admin API behind the pages and buttons, each with an action of IAM that counts for it.
    private static let adminActions = [
        ("ListUsers", "ListUsers"), ("CreateUser", "CreateUser"), ("DeleteUser", "DeleteUser"),
        ("EnableUser", "UpdateAccessKey"), ("DisableUser", "UpdateAccessKey"), ("ListGroups", "ListGroups"),
        ("AddUserToGroup", "AddUserToGroup"), ("RemoveUserFromGroup", "RemoveUserFromGroup"),
        ("ListUserPolicies", "ListPolicies"), ("CreatePolicy", "CreatePolicy"), ("DeletePolicy", "DeletePolicy"),
        ("AttachUserOrGroupPolicy", "AttachUserPolicy"), ("UpdatePolicyAssociation", "AttachUserPolicy"),
        ("ListServiceAccounts", "ListAccessKeys"), ("ServerInfo", "GetAccountSummary"),
        ("DataUsageInfo", "GetAccountSummary"),
    ]
    private static let resourcePrefix = "arn:aws:s3:::"

    /// The value of `$may`: an object with a member for each of those actions that seems allowed.
    var adminRights: JSONValue {
        let caller = PolicyCaller(signer.identity)
        let policies = CallerPolicies(
            signer.policies.compactMap { try? UserPolicy(stored: $0.document) },
            limits: signer.sessionPolicies.compactMap { try? UserPolicy(stored: $0) })
        let context = ["aws:sourceip": request.clientAddress ?? "", "aws:securetransport": "\(request.isSecure)"]
        func question(_ action: String) -> PolicyQuestion {
            var question = PolicyQuestion(action: action, arn: Array("*".utf8), caller: caller) { key in
                context[key].map { [Array($0.utf8)] }
            }
            question.isAdminAction = action.hasPrefix("admin:")
            return question
        }
        let allowed = Self.adminActions.filter { admin, iam in
            let verdict = policies?.judge(anyOf: [question("admin:" + admin), question("iam:" + iam)]) ?? .silent
            // The disks hold the data of all accounts.
            guard admin != "ServerInfo" || signer.user?.account == MinIORootUser.account else { return false }
            return verdict == .allowed || verdict == .silent && signer.roles.contains(.admin)
        }
        return .object(allowed.map { JSONMember($0.0, true) })
    }

    /// The buckets and folders that an `Allow` names, as `bucket/` and `bucket/folder/`.
    ///
    /// Whoever may list only one folder has no listing that leads there.
    var folders: [String] {
        let documents = signer.sessionPolicies + signer.policies.map(\.document)
        let statements = documents.flatMap { (try? JSONValue(parsing: $0))?["Statement"]?.elements ?? [] }
        let patterns = statements.filter { $0["Effect"] == "Allow" }.flatMap(Self.patterns)
        let user = String(decoding: PolicyCaller(signer.identity).conditionName, as: UTF8.self)
        let folders = patterns.compactMap { pattern -> String? in
            let literal = pattern.replacing("${aws:username}", with: user).utf8.prefix { !"*?$".utf8.contains($0) }
            return literal.lastIndex(of: UInt8(ascii: "/")).map { String(decoding: literal[...$0], as: UTF8.self) }
        }
        return Set(folders).sorted()
    }

    private static func patterns(in statement: JSONValue) -> [String] {
        let tests = (statement["Condition"]?.members ?? []).filter { !$0.name.contains("Not") }
        let prefixes = tests.flatMap { $0.value.members ?? [] }.filter { $0.name.lowercased() == "s3:prefix" }
            .flatMap(\.value.elements).map(\.plain)
        let resources = statement.at(["Resource"]).elements.map(\.plain).filter { $0.hasPrefix(resourcePrefix) }
        return resources.flatMap { resource -> [String] in
            let name = String(resource.dropFirst(resourcePrefix.count))
            return name.contains("/") ? [name] : ([""] + prefixes).map { "\(name)/\($0)" }
        }
    }
}
