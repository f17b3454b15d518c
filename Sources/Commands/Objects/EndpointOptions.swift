import ArgumentParser
import JSON
import Login
import ObjectClient

/// How a command finds its endpoint and keys, and its output format.
struct EndpointOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Use the credentials.env in this node's data directory.",
            discussion: "Defaults to the AWS_* variables, RINGFORT_DATA, the saved login, or the default AWS profile.",
            valueName: "dir"),
        completion: .directory)
    var data: String?

    @Option(help: ArgumentHelp("Use this profile of ~/.aws/config and ~/.aws/credentials.", valueName: "name"))
    var profile: String?

    @Option(help: ArgumentHelp("The S3 endpoint. (default: AWS_ENDPOINT_URL, or the profile's)", valueName: "url"))
    var endpoint: String?

    @Option(help: ArgumentHelp("Use this saved login.", valueName: "name"))
    var login: String?

    @Flag(help: "Print JSON.") var json = false

    func validate() throws {
        guard data != "" else { throw ValidationError("--data must not be empty") }
        guard data == nil || profile == nil else { throw ValidationError("Give either --data or --profile.") }
        guard login == nil || (data ?? profile ?? endpoint) == nil else {
            throw ValidationError("--login cannot be combined with --data, --profile or --endpoint.")
        }
    }

    func resolve() throws -> S3Endpoint {
        var settings = try settings()
        // Another server must not get what it could replay to this one.
        if endpoint != nil, endpoint != settings.url { settings.operatorHeaders = [] }
        settings.url = endpoint ?? settings.url
        return try S3Endpoint(settings)
    }

    func show(_ document: JSONValue, or text: String) { print(json ? document.text : text.escapedForTerminal) }

    /// Options come before variables, and variables before files. A login's keys never go to another endpoint.
    private func settings() throws -> EndpointSettings {
        let environment = EndpointSettings(variable: environmentVariable)
        if let login { return try Self.store(of: SavedLogin.named(login)).completed(by: environment.preferences) }
        if let data { return try .node(in: data).completed(by: environment.preferences) }
        if let profile { return try .profile(profile).completed(by: environment.withoutKeys) }
        let named = environmentVariable("AWS_PROFILE")
        if endpoint == nil, named == nil, environment.url == nil, !environment.hasKeys, let own = try Self.ownStore() {
            return own.completed(by: environment.preferences)
        }
        let found = try environment.completed(by: .profile(named))
        guard endpoint == nil, named == nil, found.url == nil, !found.hasKeys else { return found }
        let service = try? EndpointSettings.node(in: DataOptions.serviceDirectory)
        return service?.completed(by: environment.preferences) ?? found
    }

    private static func ownStore() throws -> EndpointSettings? {
        if let data = try CommandEnvironment.value(of: "RINGFORT_DATA") { return try .node(in: data) }
        guard let login = try SavedLogin.current() else { return nil }
        // The server commands would act on another cloud or project than these.
        if let variable = ["OS_AUTH_URL", "OS_CLOUD"].first(where: { environmentVariable($0) != nil }) {
            throw CommandError("\(variable) gives no S3 keys. Pass --profile NAME, or unset it to use the saved login.")
        }
        return try store(of: login)
    }

    private static func store(of login: SavedLogin) throws -> EndpointSettings {
        guard let store = login.s3 else {
            throw CommandError("the saved login has no S3 keys. Pass --data DIR or --profile NAME.")
        }
        var settings = EndpointSettings()
        settings.url = store.endpoint
        settings.accessKey = store.accessKey
        settings.secretKey = store.secretKey
        settings.caFile = login.caFile
        settings.sessionToken = store.sessionToken
        settings.renewalAdvice = login.renewalAdvice
        // A session is for another account than the login's token.
        if store.sessionToken == nil { settings.swiftSignIn = { try login.signIn().swiftAccess() } }
        return settings
    }
}
