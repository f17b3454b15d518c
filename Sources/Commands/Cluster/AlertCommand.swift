import Alerts
import ArgumentParser
import Encoding
import JSON

/// `ringfort alert`: the channels that the findings of `doctor` are sent to.
struct AlertCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "alert", abstract: "Send problems and failed schedules by mail or to a webhook.",
        discussion: """
            The cluster reports each problem of `ringfort doctor` once, and again when it is over. Passwords, tokens \
            and the paths of webhooks are stored encrypted, and are never shown.

            Example: ringfort alert list --data ./data
            """,
        subcommands: [Add.self, List.self, Test.self, Remove.self], defaultSubcommand: List.self)

    struct Add: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Create a channel for mail or for a webhook.",
            discussion: """
                Examples:
                  ringfort alert create ops --smtp smtp://mail.example.com:587 --from ringfort@example.com \\
                      --to ops@example.com --user ringfort --password-file ./password
                  ringfort alert create chat --webhook https://chat.example.com/hooks/KEY
                """)

        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "The name of the channel: lower-case letters, digits and hyphens.") var name: String
        @Option(help: ArgumentHelp("smtp://HOST:PORT for STARTTLS, or smtps://HOST:PORT.", valueName: "url"))
        var smtp: String?
        @Option(help: ArgumentHelp("The sender of the mail.", valueName: "address")) var from: String?
        @Option(help: ArgumentHelp("A recipient; repeat for several.", valueName: "address")) var to: [String] = []
        @Option(help: "The user at the mail server.") var user: String?
        @Option(help: ArgumentHelp("A file with that user's password; - is standard input.", valueName: "file"))
        var passwordFile: String?
        @Option(help: ArgumentHelp("The OAuth token endpoint, to sign in with XOAUTH2 instead.", valueName: "url"))
        var oauthUrl: String?
        @Option(help: ArgumentHelp("The OAuth client's id.", valueName: "id")) var oauthClient: String?
        @Option(help: ArgumentHelp("A file with the OAuth client's secret; - is standard input.", valueName: "file"))
        var oauthSecretFile: String?
        @Option(help: ArgumentHelp("The OAuth scope. Defaults to that of Microsoft 365.", valueName: "scope"))
        var oauthScope: String?
        @Option(help: ArgumentHelp("The fully qualified name for EHLO. Defaults to each node's.", valueName: "name"))
        var helo: String?
        @Flag(help: "Send mail unencrypted, as to a relay on the same machine.") var noTls = false
        @Option(help: ArgumentHelp("A URL to POST JSON to; - reads it from standard input.", valueName: "url"))
        var webhook: String?
        @Option(help: ArgumentHelp("A file with a bearer token for the webhook.", valueName: "file"))
        var tokenFile: String?
        @Option(help: "The webhook's format: json, discord, google-chat or slack. By default the URL decides.")
        var format: String?
        @Flag(help: "Replace the channel of this name as a whole.") var replace = false

        func run() throws {
            let channel = try channel()
            try options.changeChannels("Added channel \(name). Try it with `ringfort alert test`.") { state in
                guard replace || state.channels[name] == nil else {
                    throw CommandError("there already is a channel \(name); use --replace to change it")
                }
                state.removeChannel(named: name)
                guard state.channels.values.count < AlertState.maxChannels else {
                    throw CommandError("a cluster has at most \(AlertState.maxChannels) channels")
                }
                state.channels[name] = channel
            }
        }

        private func channel() throws -> AlertChannel {
            func read(_ file: String) throws -> String {
                try ProcessEnvironment.contents(ofFile: file == "-" ? "/dev/stdin" : file)
            }
            let usesOAuth = [oauthUrl, oauthClient, oauthSecretFile, oauthScope].contains { $0 != nil }
            let mailOptions = [smtp, from, to.first, user, passwordFile, helo]
            if let webhook, mailOptions.allSatisfy({ $0 == nil }), !noTls, !usesOAuth {
                let chosen = format.flatMap { WebhookFormat(rawValue: $0) }
                guard chosen != nil || format == nil else {
                    throw ValidationError("--format is json, discord, google-chat or slack")
                }
                let url = try webhook == "-" ? read(webhook) : webhook
                return try AlertChannel(name: name, url: url, secret: tokenFile.map(read), mail: nil, format: chosen)
            }
            guard let smtp, let from, !to.isEmpty, webhook == nil, tokenFile == nil, format == nil else {
                throw ValidationError(
                    "give either --smtp, --from and --to, or --webhook, each with only its own options")
            }
            let recipients = to.flatMap { $0.split(separator: /, */) }.map { String($0) }
            let mail = AlertChannel.MailSettings(
                sender: from, recipients: recipients, user: usesOAuth ? user ?? from : user, isPlaintext: noTls,
                helo: helo, oauth: usesOAuth ? try oauth() : nil)
            return try AlertChannel(
                name: name, url: smtp, secret: (oauthSecretFile ?? passwordFile).map(read), mail: mail)
        }

        private func oauth() throws -> OAuthClient {
            guard let oauthUrl, let oauthClient, oauthSecretFile != nil, passwordFile == nil else {
                throw ValidationError(
                    "OAuth needs --oauth-url, --oauth-client and --oauth-secret-file, and no --password-file")
            }
            return try OAuthClient(endpoint: oauthUrl, id: oauthClient, scope: oauthScope ?? OAuthClient.microsoftScope)
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the channels, and why any of them fails.",
            discussion: "Example: ringfort alert list --data ./data --json")
        @OptionGroup var options: RunningStoreOptions

        func run() throws {
            let state = try options.askAlerts { try $0.state() }
            guard !options.json else {
                let list = state.channels.values.map { channel -> JSONValue in
                    JSONValue(fields: [
                        "name": channel.name, "kind": channel.kind, "destination": channel.destination,
                        "failure": state.failures[channel.id],
                    ])
                }
                return print(JSONValue(fields: ["channels": list]).text)
            }
            var table = TextTable("NAME", "KIND", "DESTINATION")
            for channel in state.channels.values {
                table.add(channel.name, channel.kind, channel.destination)
                if let failure = state.failures[channel.id] { table.add("    Failing: \(failure)") }
            }
            print(table)
        }
    }

    struct Test: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "test",
            abstract: "Have the running node send a test message; exit with 1 if that fails.",
            discussion: "Example: ringfort alert test ops --all-nodes --data ./data")
        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "The name of the channel. Defaults to all.") var name: String?
        @Flag(help: "Send one from every node, since any of them may have to send alerts.") var allNodes = false

        func run() throws {
            let results = try options.askAlerts { client in
                let state = try client.state()
                return try (name.map { [try state.channel(named: $0)] } ?? state.channels.values).flatMap { channel in
                    try client.test(channel, fromAllNodes: allNodes).map {
                        TestResult(channel: channel.name, node: $0.node, failure: $0.failure)
                    }
                }
            }
            guard !results.isEmpty else {
                throw CommandError("there is no channel: create one with `ringfort alert create`")
            }
            if options.json {
                print(JSONValue(fields: ["tests": results]).text)
            } else {
                for result in results {
                    print("\(result.channel), from \(result.node): \(result.failure.map { "failed: \($0)" } ?? "sent")")
                }
            }
            if results.contains(where: { $0.failure != nil }) { throw ExitCode.failure }
        }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete",
            abstract: "Delete a channel.", discussion: "Example: ringfort alert delete ops --data ./data")
        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "The name of the channel.") var name: String

        func run() throws {
            try options.changeChannels("Removed channel \(name).") { state in
                state.removeChannel(named: try state.channel(named: name).name)
            }
        }
    }
}

/// How one test message has fared.
private struct TestResult: StoredValue {
    let channel, node: String
    let failure: String?
}

extension AlertState {
    fileprivate func channel(named name: String) throws -> AlertChannel {
        guard let channel = channels[name] else {
            throw CommandError("there is no channel \(name): `ringfort alert list` shows them")
        }
        return channel
    }
}

extension RunningStoreOptions {
    fileprivate func askAlerts<Result>(_ body: (AlertClient) throws -> Result) throws -> Result {
        try ask { try body(AlertClient($0, in: ClusterDirectory(data))) }
    }

    fileprivate func changeChannels(_ done: String, _ change: (inout AlertState) throws -> Void) throws {
        let missed = try askAlerts { client in
            var state = try client.state()
            try change(&state)
            return try client.store(state)
        }
        guard !json else { return print(JSONValue(fields: ["pending_nodes": missed]).text) }
        print(done)
        if !missed.isEmpty { print("These nodes have not received the change yet: \(missed.joined(separator: ", ")).") }
    }
}
