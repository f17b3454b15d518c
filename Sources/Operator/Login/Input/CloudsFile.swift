import Glibc
import Yams

/// The `clouds.yaml` of OpenStack's clients, with the secrets of a `secure.yaml`.
package struct CloudsFile {
    private struct Document: Decodable {
        let clouds: [String: Cloud]
    }

    private struct Cloud: Decodable {
        private enum CodingKeys: String, CodingKey {
            case auth, interface, cacert
            case authType = "auth_type"
            case regionName = "region_name"
        }

        let auth: [String: String]?
        let authType, regionName, interface, cacert: String?

        /// Each setting has the name of an `OS_*` variable.
        var variables: [String: String] {
            var variables: [String: String] = [:]
            variables["OS_AUTH_TYPE"] = authType
            variables["OS_REGION_NAME"] = regionName
            variables["OS_INTERFACE"] = interface
            variables["OS_CACERT"] = cacert
            for (key, value) in auth ?? [:] {
                variables["OS_" + key.uppercased().replacing("-", with: "_").replacing("TENANT", with: "PROJECT")] =
                    value
            }
            return variables.filter { !$0.value.isEmpty }
        }
    }

    private static let maxFileBytes = 256 << 10
    private static let authTypes = ["password", "v3password", "v3applicationcredential"]

    private let path: String
    private let clouds: [String: Cloud]

    /// Reads the first file in the places where OpenStack's clients look.
    package init() throws {
        guard let path = Self.find("clouds", variable: "OS_CLIENT_CONFIG_FILE") else {
            throw LaunchError("there is no clouds.yaml in this directory, ~/.config/openstack or /etc/openstack")
        }
        self.path = path
        clouds = try Self.read(path)
    }

    package var names: [String] { clouds.keys.sorted() }

    /// A password that neither file has comes from `OS_PASSWORD`, or else from the terminal.
    package func credentials(of name: String) throws -> CloudCredentials {
        guard var variables = clouds[name]?.variables else {
            throw LaunchError("\(path) has no cloud \(name); it has: \(names.joined(separator: ", "))")
        }
        if let secrets = try Self.find("secure", variable: "OS_CLIENT_SECURE_FILE").map(Self.read)?[name] {
            variables.merge(secrets.variables) { $1 }
        }
        if let type = variables["OS_AUTH_TYPE"], !Self.authTypes.contains(type) {
            throw LaunchError(
                "the auth_type of \(name) in \(path) is none of \(Self.authTypes.joined(separator: ", "))")
        }
        if let file = variables["OS_CACERT"], file.hasPrefix("~/"), let home = environmentVariable("HOME") {
            variables["OS_CACERT"] = home + file.dropFirst()
        }
        // `domain_name` and `domain_id` stand for both the user's and the project's.
        for prefix in ["OS_USER_DOMAIN", "OS_PROJECT_DOMAIN"]
        where !variables.keys.contains(where: { $0.hasPrefix(prefix) }) {
            for suffix in ["_ID", "_NAME"] { variables[prefix + suffix] = variables["OS_DOMAIN" + suffix] }
        }
        if variables["OS_PASSWORD"] == nil, variables["OS_APPLICATION_CREDENTIAL_ID"] == nil,
            let user = variables["OS_USERNAME"] ?? variables["OS_USER_ID"]
        {
            variables["OS_PASSWORD"] =
                try environmentVariable("OS_PASSWORD")
                ?? (Prompt.isInteractive ? Prompt.secret("password", of: user) : nil)
        }
        return try CloudCredentials(
            variable: { variables[$0] }, label: { "clouds.\(name).auth.\($0.dropFirst(3).lowercased()) in \(path)" })
    }

    private static func find(_ stem: String, variable: String) -> String? {
        let directories = [".", SavedLogin.configurationHome.map { $0 + "/openstack" }, "/etc/openstack"]
        let paths = directories.compactMap { $0 }.flatMap { ["\($0)/\(stem).yaml", "\($0)/\(stem).yml"] }
        return environmentVariable(variable) ?? paths.first { access($0, R_OK) == 0 }
    }

    private static func read(_ path: String) throws -> [String: Cloud] {
        let text = try InputFile.text(path, limit: maxFileBytes)
        try InputFile.checkYAML(Array(text.utf8), from: path)
        do {
            return try YAMLDecoder().decode(Document.self, from: text).clouds
        } catch DecodingError.typeMismatch(_, let context) where !context.codingPath.isEmpty {
            let key = context.codingPath.map(\.stringValue).joined(separator: ".")
            throw LaunchError("\(key) in \(path) has the wrong type; check its indentation and quotes")
        } catch DecodingError.dataCorrupted {
            throw LaunchError("\(path) has a repeated key, an undefined alias or several documents")
        } catch {
            throw LaunchError("\(path) has no section `clouds:`")
        }
    }
}
