import ArgumentParser
import Bench
import Daemon
import Glibc
import HTTPClient

/// Where `ringfort bench` sends its requests, and with which keys.
struct BenchEndpointOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Take the endpoint and keys from this node's credentials.env, instead of the AWS_* variables.",
            valueName: "dir"),
        completion: .directory)
    var data: String?

    @Option(help: ArgumentHelp("The S3 endpoint. (default: AWS_ENDPOINT_URL)", valueName: "url"))
    var endpoint: String?

    @Option(help: ArgumentHelp("The access key. (default: AWS_ACCESS_KEY_ID)", valueName: "id"))
    var accessKey: String?

    @Option(
        name: .customLong("secret-key-file"),
        help: ArgumentHelp("A file with the secret key. (default: AWS_SECRET_ACCESS_KEY)", valueName: "file"),
        completion: .file())
    var secretFile: String?

    @Option(help: "The region to sign for. (default: AWS_REGION, AWS_DEFAULT_REGION or us-east-1)")
    var region: String?

    @Option(
        help: ArgumentHelp("The certificate authorities to trust. (default: AWS_CA_BUNDLE)", valueName: "file"),
        completion: .file())
    var caFile: String?

    @Option(help: "Work under a new prefix of this existing bucket, instead of in a new bucket.")
    var bucket: String?

    func resolve() throws -> BenchEndpoint {
        let saved = try data.map(Self.credentials)
        func variable(_ names: String...) -> String? {
            let values = names.compactMap { name in
                saved == nil ? getenv(name).map { String(cString: $0) } : saved?[name]
            }
            return values.first { !$0.isEmpty }
        }
        guard let text = endpoint ?? variable("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL") else {
            throw ValidationError("No endpoint: pass --data DIR or --endpoint URL, or set AWS_ENDPOINT_URL.")
        }
        guard let url = HTTPURL(text), url.query == nil, url.path == "/" else {
            throw ValidationError("The endpoint must be an http or https URL without credentials, a path or a query.")
        }
        guard let accessKey = accessKey ?? variable("AWS_ACCESS_KEY_ID"),
            let secret = try secretFile.map(ProcessEnvironment.secret(inFile:)) ?? variable("AWS_SECRET_ACCESS_KEY")
        else {
            throw ValidationError(
                "No keys: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or pass --access-key and --secret-key-file.")
        }
        let region = region ?? variable("AWS_REGION", "AWS_DEFAULT_REGION") ?? "us-east-1"
        guard Self.isName(region), Self.isName(bucket ?? "new") else {
            throw ValidationError("A bucket or region name has 1 to 63 letters, digits, dots, dashes and underscores.")
        }
        return BenchEndpoint(
            url: String(url.description.dropLast()),
            signing: .init(accessKey: accessKey, secretKey: secret, region: region),
            sessionToken: self.accessKey == nil ? variable("AWS_SESSION_TOKEN") : nil,
            caFile: caFile ?? variable("AWS_CA_BUNDLE"), existingBucket: bucket)
    }

    private static func isName(_ text: String) -> Bool {
        (1...63).contains(text.utf8.count) && text.first != "."
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
    }

    private static func credentials(in directory: String) throws -> [String: String] {
        guard let values = try ClusterDirectory(directory).exportedVariables(in: "credentials.env") else {
            throw CommandError("\(directory)/credentials.env does not exist")
        }
        return values
    }
}
