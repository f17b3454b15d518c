import Access
import Daemon
import HTTPServer
import JSON
import Logging
import NIOCore
import Proxy

/// `mc admin config` for webhooks, and the `mc admin service restart` that scripts send after it.
///
/// The webhooks are entries of the setting `notifications.targets`.
enum AdminConfiguration {
    /// What policies and the audit log call a change.
    static let updateAction = "UpdateServerConfiguration"
    private static let subsystem = "notify_webhook"
    /// A change is in force within a moment. The response waits for that so often, and so long each time.
    private static let wait = (attempts: 250, interval: TimeAmount.milliseconds(20))

    /// `notify_webhook:NAME KEY=VALUE…`, without the tokens.
    static func get(_ request: AdminRequest) async throws -> [UInt8]? {
        _ = try controls(request, "GetServerConfiguration", or: "ConfigUpdate")
        let key = String(decoding: request["key"], as: UTF8.self)
        let name = try name(in: key[...])
        let targets = request.proxy.settings?.notifications
        let (stored, given) = (MinIOWebhook.all(in: targets?.stored ?? ""), MinIOWebhook.all(in: targets?.given ?? ""))
        var names = Set((stored + given).map(\.name) + [MinIOWebhook.defaultName])
        if key != subsystem { names.formIntersection([name]) }
        guard !names.isEmpty else { throw unknown(name) }
        let lines = names.sorted().flatMap { name in
            describe(name, stored: stored.first { $0.name == name }, given: given.first { $0.name == name })
        }
        return Array((lines.joined(separator: "\n") + "\n").utf8)
    }

    /// What variables have set comes first, as comments.
    private static func describe(_ name: String, stored: MinIOWebhook?, given: MinIOWebhook?) -> [String] {
        let isDefault = name == MinIOWebhook.defaultName
        var lines: [String] = []
        if let given {
            let (prefix, suffix) = ("# MINIO_NOTIFY_WEBHOOK_", isDefault ? "" : "_" + name)
            lines = [
                "\(prefix)ENABLE\(suffix)=\(given.isEnabled ? "on" : "off")",
                "\(prefix)ENDPOINT\(suffix)=\(given.endpoint)",
            ]
        }
        let (key, state) = (isDefault ? subsystem : "\(subsystem):\(name)", stored?.isEnabled == true ? "on" : "off")
        return lines + ["\(key) enable=\(state) endpoint=\(stored?.endpoint ?? "")"]
    }

    /// Keys that are not named keep their values, but a target is enabled unless `enable` says otherwise.
    static func set(_ request: AdminRequest) async throws -> [UInt8]? {
        let controls = try controls(request, updateAction, or: "ConfigUpdate")
        let (name, words) = try line(of: request)
        let values = try values(in: words).merging(["enable": "on"]) { given, _ in given }
        try await edit(name, request, controls) { old in
            var webhook = old ?? MinIOWebhook(name: name)
            try webhook.apply(values)
            return webhook
        }
        return nil
    }

    /// Removes a target, or only the values of the keys that are named.
    static func reset(_ request: AdminRequest) async throws -> [UInt8]? {
        let controls = try controls(request, updateAction, or: "ConfigUpdate")
        let (name, keys) = try line(of: request)
        guard keys.allSatisfy({ MinIOWebhook.keys.contains(String($0)) }) else { throw unknownKey }
        let given = MinIOWebhook.all(in: request.proxy.settings?.notifications?.given ?? "")
        let alwaysExists = name == MinIOWebhook.defaultName || given.contains { $0.name == name }
        try await edit(name, request, controls) { old in
            guard old != nil || alwaysExists else { throw unknown(name) }
            guard var webhook = old, !keys.isEmpty, !keys.contains("endpoint") else { return nil }
            if keys.contains("auth_token") { try webhook.apply(["auth_token": ""]) }
            if keys.contains("enable") { try webhook.apply(["enable": "off"]) }
            return webhook
        }
        return nil
    }

    /// Whatever this API sets is in force at once, so the node goes on serving.
    static func restart(_ request: AdminRequest) async throws -> JSONValue? {
        guard request["action"].elementsEqual("restart".utf8) else {
            throw IAMError.unsupported("Of `mc admin service`, Ringfort has only restart.")
        }
        _ = try controls(request, "RestartServer", or: "ServiceRestart")
        request.proxy.gateway.logger.notice(
            "Not restarting for `mc admin service restart`: settings apply at once, and variables at the next start")
        return JSONValue(fields: [
            "action": "restart", "dryRun": request["dry-run"].elementsEqual("true".utf8),
            "results": [JSONValue(fields: ["host": JSONValue(text: request.proxy.head.host ?? [])])],
        ])
    }

    // MARK: Rights and changes

    /// Targets serve the whole cluster, so only the root user's account has a say.
    private static func controls(_ request: AdminRequest, _ action: String, or alias: String) throws -> MinIOControls {
        guard let controls = request.proxy.gateway.minio.value else {
            throw IAMError.unsupported(
                "Only a node of `minio server` has `mc admin config` and `service`. Use `ringfort settings`.")
        }
        guard request.account == MinIORootUser.account else { throw IAMError.accessDenied }
        _ = try request.gate(action, or: [alias]).permit(on: Array("*".utf8))
        return controls
    }

    /// - Parameter change: gets the webhook if there is one, and returns `nil` to remove it.
    private static func edit(
        _ name: String, _ request: AdminRequest, _ controls: MinIOControls,
        _ change: @escaping @Sendable (MinIOWebhook?) throws -> MinIOWebhook?
    ) async throws {
        request.audit("Target", [Array(name.utf8)])
        let edit: MinIOControls.Edit = { setting in
            let old = MinIOWebhook.all(in: setting).first { $0.name == name }
            let others = MinIOWebhook.entries(in: setting, without: name)
            guard old != nil || others == MinIOWebhook.entries(in: setting, without: "") else {
                throw invalid("The target \(name) is a message broker. Change it with `ringfort settings`.")
            }
            return (others + [try change(old)?.entry].compactMap { $0 }).joined(separator: ";")
        }
        let result: Result<String, any Error> = await request.proxy.waitForOtherThread {
            controls.editTargets(edit, $0)
        }
        let setting: String
        do { setting = try result.get() } catch { throw error as? IAMError ?? invalid("\(error)") }
        for _ in 0..<wait.attempts {
            if request.proxy.settings?.notifications?.stored ?? "" == setting { return }
            await request.proxy.sleep(wait.interval)
        }
    }

    // MARK: Parsing

    private static func line(of request: AdminRequest) throws(IAMError) -> (name: String, words: [Substring]) {
        let lines = String(decoding: request.body, as: UTF8.self).split(whereSeparator: \.isNewline)
        guard lines.count == 1, case let words = lines[0].split(separator: " "), let key = words.first else {
            throw invalid("The body must have one line, such as `notify_webhook:NAME endpoint=URL`.")
        }
        return (try name(in: key), Array(words.dropFirst()))
    }

    private static func name(in key: Substring) throws(IAMError) -> String {
        let parts = key.split(separator: ":", maxSplits: 1)
        guard parts.first == subsystem[...] else {
            throw .unsupported(
                "Of `mc admin config`, Ringfort has only notify_webhook. See `ringfort settings`, whose "
                    + "notifications.targets also takes AMQP brokers.")
        }
        let name = parts.count == 2 ? String(parts[1]) : MinIOWebhook.defaultName
        guard NotificationTargets.isName(name) else { throw invalid("A target's name has letters, digits, - and _.") }
        return name
    }

    /// A shell has removed the quotes around a value with spaces, so only a known key begins a new one.
    private static func values(in words: [Substring]) throws(IAMError) -> [String: String] {
        var pairs: [(key: String, value: String)] = []
        for word in words {
            if let key = MinIOWebhook.keys.first(where: { word.hasPrefix($0 + "=") }) {
                pairs.append((key, String(word.dropFirst(key.count + 1))))
            } else if let last = pairs.last, last.key == "auth_token" || last.key == "comment" {
                pairs[pairs.count - 1].value += " " + word
            } else {
                throw unknownKey
            }
        }
        let unquoted = pairs.map { key, value in
            let isQuoted = value.count >= 2 && value.first == value.last && (value.first == "\"" || value.first == "'")
            return (key, isQuoted ? String(value.dropFirst().dropLast()) : value)
        }
        return Dictionary(unquoted) { _, later in later }
    }

    private static func invalid(_ message: String) -> IAMError { IAMError("XMinioConfigError", 400, message) }
    private static func unknown(_ name: String) -> IAMError { invalid("There is no webhook \(name).") }
    private static var unknownKey: IAMError {
        invalid("The keys of notify_webhook are \(MinIOWebhook.keys.joined(separator: ", ")).")
    }
}
