import JSON
import Login
import PlatformKit
import ServiceAPI

/// `ringfort kms`
package struct KeyClient {
    /// By the last segment of their routes.
    package enum Action: String, Sendable {
        case enable, disable, rotate
    }

    private static let pageSize = 100
    private let session: CloudSession

    package init(_ session: CloudSession) { self.session = session }

    package func create(_ name: String) throws -> CommandResult {
        result(try session.submit(.keyManager, "POST", "/v1/keys", CreateKeyRequest { $0.name = name }).view())
    }

    package func list() throws -> CommandResult {
        let (keys, allProjects) = (try all([]), session.scope == .all)
        let rows = keys.map(\.view).map { key -> [String] in
            let facts = [key.name ?? "-", key.id, key.usage.rawValue, "\(key.versions)", state(of: key)]
            return allProjects ? facts + [key.projectID] : facts
        }
        let headings = ["NAME", "ID", "FOR", "VERSIONS", "STATE"] + (allProjects ? ["PROJECT"] : [])
        return CommandResult(.array(keys.map(\.document)), table: [headings] + rows, notes: [])
    }

    package func perform(_ action: Action, on key: String) throws -> CommandResult {
        let path = try path(of: key)
        try session.send(.keyManager, "POST", "\(path)/\(action.rawValue)")
        return result(try session.get(Received<KeyView>.self, .keyManager, path))
    }

    package func delete(_ key: String, days: Int?) throws -> CommandResult {
        let request = DeleteKeyRequest { $0.days = days ?? DeleteKeyRequest.defaultDays }
        return result(try session.submit(.keyManager, "POST", path(of: key) + "/schedule-deletion", request).view())
    }

    /// Finds the key before it calls `confirm`.
    package func destroy(_ key: String, confirm: (String) throws -> Void) throws -> CommandResult {
        let found = try session.get(KeyView.self, .keyManager, path(of: key))
        try confirm("All data under key \(found.id) of project \(found.projectID) is lost. Destroy it?")
        try session.send(.keyManager, "POST", "/v1/keys/\(found.id)/destroy")
        return CommandResult(["id": .string(found.id), "state": "destroyed"], "Destroyed key \(found.id).")
    }

    package func showRoot() throws -> CommandResult {
        let root = try session.get(Received<RootKeyView>.self, .keyManager, "/v1/root-key")
        let place = root.view.vault.map { "\($0.mount)/keys/\($0.key) at \($0.url)" } ?? "the cluster key"
        let problem = root.view.problem.map { ["It is unavailable: \($0)"] } ?? []
        let unreadable = root.view.unreadable.map { [$0] } ?? []
        return CommandResult(root.document, lines: ["The root key is \(place)."] + problem + unreadable)
    }

    package func useVault(
        url: String, key: String, mount: String, namespace: String?, tokenFile: String, caFile: String?,
        leavingUnreadable: Bool
    ) throws -> CommandResult {
        let text = try InputFile.text(tokenFile, limit: 16 << 10)
        let words = text.split(whereSeparator: \.isWhitespace)
        guard words.count == 1, words[0].count <= 4096 else {
            throw LaunchError("\(tokenFile) must hold only the token")
        }
        var request = RootKeyRequest()
        request.transit = TransitKey { transit in
            transit.url = url
            transit.key = key
            transit.mount = mount
            transit.namespace = namespace
        }
        request.token = String(words[0])
        request.caCertificate = try caFile.map { String(decoding: try CertificateTrust.read($0), as: UTF8.self) }
        try session.submit(.keyManager, "PUT", Self.rootPath(leavingUnreadable), request)
        return try showRoot()
    }

    package func useClusterKey(leavingUnreadable: Bool) throws -> CommandResult {
        try session.send(.keyManager, "DELETE", Self.rootPath(leavingUnreadable))
        return try showRoot()
    }

    private static func rootPath(_ leavingUnreadable: Bool) -> String {
        CloudSession.target("/v1/root-key", leavingUnreadable ? [("leave_unreadable", "true")] : [])
    }

    private func all(_ filter: [(name: String, value: String)]) throws -> [Received<KeyView>] {
        var keys: [Received<KeyView>] = []
        let scope: [(name: String, value: String)] = session.scope == .own ? [] : [("all_projects", "true")]
        while true {
            let query = scope + filter + [("limit", "\(Self.pageSize)"), ("offset", "\(keys.count)")]
            let page = try session.get([Received<KeyView>].self, .keyManager, CloudSession.target("/v1/keys", query))
            keys += page
            if page.count < Self.pageSize { return keys.filter { session.scope.includes($0.view.projectID) } }
        }
    }

    private func path(of key: String) throws -> String {
        if let id = key.split(separator: "/").last?.lowercased(), UUIDText.isOne(id) { return "/v1/keys/\(id)" }
        let found = try all([("name", key)]).map { (id: $0.view.id, name: $0.view.name, project: $0.view.projectID) }
        // The key manager knows the other spellings, such as ARNs.
        let spelled = "/v1/keys/" + RequestTarget.encoded(key)
        if found.isEmpty, session.scope == .own,
            let view = try session.ifFound({ try session.get(KeyView.self, .keyManager, spelled) })
        {
            return "/v1/keys/\(view.id)"
        }
        return try "/v1/keys/" + session.choose(key, among: found, "key")
    }

    private func state(of key: KeyView) -> String {
        key.deleteAt.map { "pending deletion until \(Moment.text($0.microseconds / Moment.second))" }
            ?? key.state.rawValue
    }

    private func result(_ key: Received<KeyView>) -> CommandResult {
        let view = key.view
        var lines = ["Key \(view.name ?? "-") (\(view.id)), version \(view.versions), is \(state(of: view))."]
        if view.deleteAt != nil {
            lines.append("All data that it encrypts is then lost. To cancel: ringfort kms enable \(view.id)")
        } else if view.state == .disabled {
            lines.append("To use it again: ringfort kms enable \(view.id)")
        }
        return CommandResult(key.document, lines: lines)
    }
}
