import Access
import ArgumentParser
import Daemon
import Glibc
import Identity
import Ring

/// `ringfort identity openid`
struct OpenIDCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "openid", abstract: "Configure how an OpenID Connect identity provider's tokens are validated.",
        discussion: """
            The provider's remote id is the issuer URL, from which the server discovers its endpoints and keys. \
            Without options, prints the current settings. A running server applies changes immediately.

            Example:
              openstack identity provider create --remote-id https://login.example.org corporate
              openstack mapping create --rules rules.json corporate
              openstack federation protocol create --identity-provider corporate --mapping corporate openid
              ringfort identity openid --data /srv/ringfort --provider corporate --audience cloud
            """)

    @OptionGroup var location: DataOptions
    var data: String { location.path }

    @Option(help: "The identity provider's id.")
    var provider: String

    @Option(name: .customLong("protocol"), help: "The protocol's id.")
    var way = "openid"

    @Option(help: "The audience (`aud`) that tokens must have. Other tokens are rejected.")
    var audience: String?

    @Option(
        help:
            "This cloud's client id at the provider. Needed to introspect opaque tokens; empty clears it.")
    var clientID: String?

    @Option(help: "A file with the client secret.")
    var clientSecretFile: String?

    @Option(
        help:
            "A file with the provider's public keys (JSON Web Key Set), to use instead of the published ones; empty clears it."
    )
    var keys: String?

    @Option(
        help:
            "A trusted dashboard URL for browser sign-in, such as https://dashboard/auth/websso/; repeat for several. Empty clears the list."
    )
    var dashboard: [String] = []

    @Flag(help: "Remove these settings, which disables sign-in through this provider and protocol.")
    var forget = false

    @Flag(help: "Print the result as JSON.")
    var json = false

    private static let largestFile = 1 << 20

    func run() throws {
        let path = try CloudAssembly.identityDatabase(of: data)
        let client: OpenIDClient?
        do {
            client = try OpenIDClient.use(
                path: path, secrets: CloudFiles.secrets(ClusterDirectory(data)), provider: provider, protocol: way,
                now: WallClock.system.seconds, change: change)
        } catch let error as CommandError { throw error } catch {
            throw CommandError("the settings can't be read or written: \(error)")
        }
        print(json ? document(client).text : text(client))
    }

    private func change(_ client: inout OpenIDClient?) throws {
        guard !forget else {
            client = nil
            return
        }
        let hasOthers = !dashboard.isEmpty || [clientID, clientSecretFile, keys].contains { $0 != nil }
        if client == nil, let audience { client = OpenIDClient(audience: audience) }
        guard var changed = client else {
            guard !hasOthers else { throw CommandError("set --audience to the audience of the provider's tokens") }
            return
        }
        changed.audience = audience ?? changed.audience
        guard !changed.audience.isEmpty else { throw CommandError("--audience can't be empty") }
        if let clientID {
            changed.id = clientID.isEmpty ? nil : clientID
            if clientID.isEmpty { changed.secret = nil }
        }
        if let clientSecretFile {
            let secret = try ProcessEnvironment.text(ofFile: clientSecretFile, limit: Self.largestFile)
            changed.secret = String(secret.reversed().drop { $0.isNewline }.reversed())
        }
        if let keys {
            let text = keys.isEmpty ? [] : Array(try ProcessEnvironment.text(ofFile: keys, limit: Self.largestFile).utf8)
            do { changed.keys = keys.isEmpty ? JSONValue?.none : try JSONValue(parsing: text) } catch {
                let position = SavedText.position(of: error.offset, in: text)
                throw CommandError("\(keys) is not valid JSON: \(position): \(error.reason)")
            }
        }
        if !dashboard.isEmpty {
            changed.dashboards = dashboard.filter { !$0.isEmpty }
            let isAddress = changed.dashboards.allSatisfy { address in
                ["http://", "https://"].contains { address.hasPrefix($0) } && !address.contains { $0.isWhitespace }
            }
            guard isAddress else {
                throw CommandError("--dashboard must be a URL such as https://dashboard/auth/websso/")
            }
        }
        client = changed
    }

    /// Without the secret.
    private func document(_ client: OpenIDClient?) -> JSONValue {
        JSONValue(fields: [
            "provider": provider, "protocol": way, "audience": client?.audience, "client_id": client?.id,
            "has_client_secret": client?.secret != nil, "has_own_keys": client?.keys != nil,
            "dashboards": client?.dashboards ?? [],
        ])
    }

    private func text(_ client: OpenIDClient?) -> String {
        guard let client else {
            return "Sign-in through protocol \(way) of \(provider) is not configured: set --audience."
        }
        let keys = client.keys == nil ? "the provider's published keys" : "the keys from the --keys file"
        let question =
            client.id != nil && client.secret != nil
            ? "Opaque tokens are introspected as client \(client.id ?? "")."
            : "Opaque tokens are rejected: introspection requires --client-id and --client-secret-file."
        let places = client.dashboards.joined(separator: ", ")
        let browsers = places.isEmpty ? "Browser sign-in is off." : "Users sign in with a browser at \(places)."
        return "Tokens from \(provider) must have the audience \(client.audience) and be signed with \(keys).\n\(question)\n\(browsers)"
    }
}
