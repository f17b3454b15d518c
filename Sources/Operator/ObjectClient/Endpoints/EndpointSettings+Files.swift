import Daemon
import Encoding
import LocalNode

extension EndpointSettings {
    /// Reads the `credentials.env` that a node writes.
    package static func node(in directory: String) throws -> EndpointSettings {
        let node = ClusterDirectory(directory)
        guard let variables = try node.exportedVariables(in: "credentials.env") else {
            try node.refuseVolume()
            throw CommandError(
                "\(node.file("credentials.env")) does not exist. Pass --data DIR of a node that has been started.")
        }
        var settings = EndpointSettings { variables[$0] }
        settings.operatorHeaders = node.operatorHeaders
        settings.dataDirectory = directory
        return settings
    }

    /// Reads an AWS profile. A named one must exist; the default one, for `nil`, need not.
    package static func profile(_ requested: String?) throws -> EndpointSettings {
        let name = requested ?? "default"
        let config = try ProfileFile(path: expanded(environmentVariable("AWS_CONFIG_FILE") ?? "~/.aws/config"))
        let credentials = try ProfileFile(
            path: expanded(environmentVariable("AWS_SHARED_CREDENTIALS_FILE") ?? "~/.aws/credentials"))
        let sections = [credentials.sections[name], config.sections["profile " + name], config.sections[name]]
            .compactMap { $0 }
        if let requested, sections.isEmpty { throw CommandError("there is no AWS profile named '\(requested)'") }
        func value(_ setting: String) -> String? { sections.compactMap { $0[setting] }.first }

        var settings = EndpointSettings()
        if let services = value("services") {
            guard let section = config.sections["services " + services] else {
                throw CommandError("the AWS profile '\(name)' refers to [services \(services)], which does not exist")
            }
            settings.url = section["s3.endpoint_url"]
        }
        settings.url = settings.url ?? value("s3.endpoint_url") ?? value("endpoint_url")
        // Keys beside a role are only for assuming it, and may have more rights than the user means to use.
        if value("role_arn") == nil, let keys = sections.first(where: { $0["aws_access_key_id"] != nil }) {
            settings.accessKey = keys["aws_access_key_id"]
            settings.secretKey = keys["aws_secret_access_key"]
            settings.sessionToken = keys["aws_session_token"]
        }
        settings.region = value("region")
        settings.caFile = value("ca_bundle").flatMap(expanded)
        settings.maxAttempts = value("max_attempts")
        settings.checksumCalculation = value("request_checksum_calculation")
        settings.addressingStyle = value("s3.addressing_style")
        return settings
    }

    /// `nil` for a path in the home directory of a process that has none.
    private static func expanded(_ path: String) -> String? {
        path.hasPrefix("~/") ? environmentVariable("HOME").map { $0 + path.dropFirst() } : path
    }
}
