import JSON
import LocalNode

/// `mc alias`, and the older `mc config host`
enum MCAliases {
    private static let pathStyles = ["auto": "auto", "on": "on", "off": "off", "path": "on", "dns": "off"]

    /// Scripts repeat it until the server is up. With `--api`, MinIO's `mc` does not ask the server either.
    static func set(_ call: MCCall) throws {
        let (name, url) = (MCCall.aliasName(in: call.arguments[0]), call.arguments[1])
        guard AliasFile.isName(name) else {
            throw CommandError("an alias begins with a letter, and has only letters, digits, dashes and underscores")
        }
        let api = call.line["api"] ?? call.arguments.dropFirst(4).first
        guard ["s3v4", "s3v2", nil].contains(api?.lowercased()) else { throw CommandError("the API is S3v4 or S3v2") }
        guard let style = pathStyles[call.line["path"]?.lowercased() ?? "auto"] else {
            throw CommandError("--path is auto, on or off")
        }
        let (file, (key, secret)) = (try AliasFile(call.line), try call.keys(at: 2))
        guard key.isEmpty == secret.isEmpty else { throw CommandError("give both keys, or leave both empty") }
        let alias = EndpointSettings.Alias(url: url, accessKey: key, secretKey: secret, path: style)
        let client = try call.client(file.settings(of: alias))
        if api == nil {
            // Keys without the right to list buckets are still valid.
            do { _ = try client.buckets() } catch let failure as S3Failure where failure.code == "AccessDenied" {}
        }
        let fields = JSONValue(fields: ["accessKey": key, "secretKey": secret, "api": "s3v4", "path": style])
        let address = url.hasSuffix("/") ? String(url.dropLast()) : url
        try file.save(JSONValue(fields: ["url": address]).merging(fields), as: name)
        call.report(["Added the alias `\(name)`."], JSONValue(fields: ["alias": name, "URL": address]).merging(fields))
    }

    static func list(_ call: MCCall) throws {
        var aliases = try AliasFile(call.line).aliases()
        if let name = call.arguments.first.map(MCCall.aliasName) {
            guard let alias = aliases[name] else { throw CommandError("there is no alias '\(name)'") }
            aliases = [name: alias]
        }
        for (name, alias) in aliases.sorted(by: { $0.key < $1.key }) {
            let fields = JSONValue(omittingNil: [
                "alias": name, "URL": alias.url, "accessKey": alias.accessKey, "secretKey": alias.secretKey,
                "api": "s3v4", "path": alias.path ?? "auto",
            ])
            let labels = [
                ("URL", "URL"), ("AccessKey", "accessKey"), ("SecretKey", "secretKey"), ("API", "api"),
                ("Path", "path"),
            ]
            call.report([name] + labels.map { "  \($0.padded(9)) : \(String(listing: fields[$1]))" }, fields)
        }
    }

    static func remove(_ call: MCCall) throws {
        let name = MCCall.aliasName(in: call.arguments[0])
        try AliasFile(call.line).save(nil, as: name)
        call.report("Removed the alias `\(name)`.", ["alias": name])
    }
}
