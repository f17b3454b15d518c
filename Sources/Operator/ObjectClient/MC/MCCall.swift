import Daemon
import Glibc
import JSON
import LocalNode

/// One run of `mc`: its command line, the clients of its aliases, and its output.
package final class MCCall {
    /// An argument of the form `ALIAS/BUCKET/KEY`.
    struct Target {
        let client: S3Client
        /// `nil` for an alias alone.
        let location: S3Location?
    }

    let line: MCCommandLine
    private var clients: [String: S3Client] = [:]
    private var hasFailed = false

    /// A policy that comes with this user agent is read as MinIO would.
    private static let userAgent = "MinIO (compatible) ringfort-mc"
    /// About five seconds, in which a server beside a script can finish its start.
    private static let maxAttempts = "6"
    static let maxInputBytes = 1 << 20

    private init(_ line: MCCommandLine) { self.line = line }

    /// Runs the words after `mc`, and prints any error. Returns whether all has succeeded.
    package static func run(_ words: [String], version: String) -> Bool {
        do {
            let call = MCCall(try MCCommandLine(words))
            if call.line.has("version") {
                print("mc version Ringfort \(version)")
            } else if let route = call.line.route, !call.line.has("help") {
                call.attempt { try route.run(call) }
            } else {
                print("Ringfort's mc has these commands. All take --config-dir, --insecure, --json and --quiet.\n")
                for route in call.line.candidates { print("  " + route.usage) }
            }
            try FileError.check("write", "standard output") { fflush(nil) }
            return !call.hasFailed
        } catch {
            printError("\(error)", asJSON: words.contains("--json"))
            return false
        }
    }

    var arguments: [String] { line.arguments }
    var printsJSON: Bool { isOn("json") }

    /// A global switch, which a variable such as `MC_INSECURE` can also set.
    func isOn(_ flag: Substring) -> Bool {
        line.has(flag) || ["1", "t", "true"].contains(environmentVariable("MC_" + flag.uppercased())?.lowercased())
    }

    // MARK: Output

    /// Prints the lines, or one line of JSON.
    func report(_ lines: [String], _ fields: JSONValue) {
        guard printsJSON else { return lines.forEach { print($0.escapedForTerminal) } }
        print(String(compact: JSONValue(fields: ["status": "success"]).merging(fields)))
    }

    func report(_ text: String, _ fields: KeyValuePairs<String, any Encodable> = [:]) {
        report([text], JSONValue(omittingNil: fields))
    }

    func warn(_ text: String) {
        Terminal.flush()
        Terminal.say("mc: " + text.escapedForTerminal)
    }

    /// An error is printed, and fails the run at its end.
    func attempt(_ subject: String? = nil, _ work: () throws -> Void) {
        do { try work() } catch {
            Self.printError((subject.map { "`\($0)`: " } ?? "") + "\(error)", asJSON: printsJSON)
            hasFailed = true
        }
    }

    /// One argument's failure does not stop the others.
    func forEachArgument(_ work: (String) throws -> Void) {
        for argument in arguments { attempt(argument) { try work(argument) } }
    }

    private static func printError(_ message: String, asJSON: Bool) {
        Terminal.flush()
        guard asJSON else { return Terminal.say("mc: <ERROR> " + message.escapedForTerminal) }
        let error = JSONValue(fields: ["message": message, "cause": ["message": message], "type": "error"])
        print(String(compact: JSONValue(fields: ["status": "error", "error": error])))
    }

    // MARK: Targets

    /// `nil` unless the argument begins with an alias.
    func remote(_ argument: String) throws -> Target? {
        let name = Self.aliasName(in: argument)
        if clients[name] == nil, let settings = try AliasFile(line).settings(of: name) {
            clients[name] = try client(settings)
        }
        guard let client = clients[name] else { return nil }
        let path = argument.utf8.dropFirst(name.utf8.count).drop { $0 == ObjectKey.slash }.text
        return Target(client: client, location: path.isEmpty ? nil : try S3Location(parsing: S3Location.scheme + path))
    }

    func target(_ argument: String) throws -> Target {
        guard let target = try remote(argument) else {
            throw CommandError("there is no alias '\(Self.aliasName(in: argument))'. Add it with `mc alias set`.")
        }
        return target
    }

    /// A bucket, and perhaps a key in it.
    func object(_ argument: String) throws -> (client: S3Client, location: S3Location) {
        let target = try target(argument)
        guard let location = target.location else { throw CommandError("expected ALIAS/BUCKET") }
        return (target.client, location)
    }

    func bucket(_ argument: String) throws -> Bucket {
        let (client, location) = try object(argument)
        guard location.key.isEmpty else { throw CommandError("expected ALIAS/BUCKET, without a folder") }
        return Bucket(location, client)
    }

    /// The server that the first argument names.
    func admin() throws -> MinIOAdmin { MinIOAdmin(try target(arguments[0]).client) }

    func client(_ settings: EndpointSettings) throws -> S3Client {
        var settings = settings
        settings.verifiesCertificates = !isOn("insecure")
        settings.waitsForServer = true
        settings.maxAttempts = Self.maxAttempts
        settings.region = line["region"].flatMap { $0.isEmpty ? nil : $0 } ?? environmentVariable("MC_REGION")
        settings.operatorHeaders = [("User-Agent", Self.userAgent)]
        return S3Client(try S3Endpoint(settings))
    }

    static func aliasName(in argument: String) -> String { argument.utf8.prefix { $0 != ObjectKey.slash }.text }

    // MARK: Input

    /// The name and the secret at this position of the arguments. Those that are missing are lines of standard input.
    func keys(at index: Int) throws -> (name: String, secret: String) {
        var keys = Array(arguments.dropFirst(index).prefix(2))
        if keys.count < 2, isatty(STDIN_FILENO) == 0 {
            keys += try Self.standardInput().text.split(whereSeparator: \.isNewline).map(String.init)
        }
        guard keys.count == 2 else { throw CommandError("give both keys, as arguments or as lines of standard input") }
        return (keys[0], keys[1])
    }

    static func standardInput() throws -> [UInt8] {
        let bytes = try StandardStreams.read(maxInputBytes + 1)
        guard bytes.count <= maxInputBytes else { throw CommandError("the input exceeds \(maxInputBytes) bytes") }
        return bytes
    }

    func json(inFile path: String) throws -> JSONValue {
        do { return try BucketConfiguration.json(at: path) } catch { throw CommandError("\(path): \(error)") }
    }

    /// Reads `a=1&b=2`.
    static func pairs(_ text: String, separator: Character) -> [(key: String, value: String)] {
        text.split(separator: separator).map { pair in
            let key = pair.prefix { $0 != "=" }
            return (String(key), String(pair.dropFirst(key.count + 1)))
        }
    }
}

extension String {
    /// Without spaces, because scripts search for text such as `"status":"success"`.
    init(compact json: JSONValue) { self = json.bytes(in: .compactASCII).text }

    /// A string, or a list of them with commas. Empty if the value is missing.
    init(listing json: JSONValue?) { self = [String](json: json).joined(separator: ",") }
}
