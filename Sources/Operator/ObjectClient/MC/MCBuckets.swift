import Daemon
import HTTPClient
import JSON
import LocalNode
import S3Protocol

/// `mc mb`, `rb`, `anonymous`, `version`, `retention`, `encrypt`, `cors` and `tag`
enum MCBuckets {
    /// A folder after the bucket becomes an empty object, and its bucket may exist already.
    static func make(_ call: MCCall) {
        call.forEachArgument { argument in
            let (client, location) = try call.object(argument)
            let bucket = Bucket(location, client)
            do { try bucket.create(withLock: call.line.has("with-lock")) } catch {
                guard call.line.has("ignore-existing") || !location.key.isEmpty, !(error is HTTPClientError),
                    (try? client.send(S3Request("HEAD", location.root))) != nil
                else { throw error }
                if call.line.has("with-lock"), try BucketConfiguration(of: bucket).lock() == nil {
                    call.warn("The bucket \(bucket.name) exists already, and has no object lock.")
                }
            }
            if call.line.has("with-versioning") { try bucket.setVersioning(true) }
            if !location.key.isEmpty { try client.send(S3Request("PUT", location.asFolder).with(body: [])) }
            call.report("Bucket created successfully `\(argument)`.", ["bucket": argument])
        }
    }

    static func remove(_ call: MCCall) {
        call.forEachArgument { argument in
            let bucket = try call.bucket(argument)
            do {
                if call.line.has("force") {
                    let context = MCTransfers.context(call, bucket.client)
                    let plan = try Plan.remove([bucket.location], recursive: true, allVersions: true, context)
                    let report = try PlanRun(plan, context).run()
                    guard report.isSuccess else { throw CommandError(report.summary) }
                }
                try bucket.client.send(S3Request("DELETE", bucket.location))
            } catch let failure as S3Failure where failure.code == "NoSuchBucket" && call.line.has("force") {
                return
            }
            call.report("Removed `\(argument)`.", ["bucket": argument])
        }
    }

    // MARK: Anonymous access

    /// The oldest form has the permission as its command.
    static func setAccess(_ call: MCCall) throws {
        let argument = call.arguments[call.arguments.count - 1]
        guard let access = Bucket.AnonymousAccess(named: call.arguments.count == 1 ? call.line.verb : call.arguments[0])
        else { throw CommandError("the permission is private, download, upload or public") }
        let (client, location) = try call.object(argument)
        let (bucket, prefix) = (Bucket(location, client), prefix(of: location))
        try bucket.setAnonymousAccess(access, prefix: prefix)
        let result = try bucket.anonymousAccess(prefix: prefix)
        let isPublic = try bucket.policy().statements.contains(where: Bucket.isPublic)
        if try isPublic && result != access || bucket.hasOtherAnonymousGrants() {
            call.warn("Other statements of the policy also allow anonymous access; see `mc anonymous get-json`.")
        }
        report(result, of: argument, call)
    }

    static func showAccess(_ call: MCCall) throws {
        let (client, location) = try call.object(call.arguments[0])
        try report(Bucket(location, client).anonymousAccess(prefix: prefix(of: location)), of: call.arguments[0], call)
    }

    static func listAccess(_ call: MCCall) throws {
        for (pattern, reads, writes) in try call.bucket(call.arguments[0]).anonymousPatterns() {
            let allowed = reads && writes ? "readwrite" : reads ? "readonly" : writes ? "writeonly" : "custom"
            call.report("\(pattern) => \(allowed)", ["resource": pattern, "allow": allowed])
        }
    }

    static func setPolicy(_ call: MCCall) throws {
        let argument = call.arguments[1]
        try BucketConfiguration(of: call.bucket(argument)).setPolicy(call.json(inFile: call.arguments[0]))
        call.report("Set the policy of `\(argument)`.", ["operation": "set-json", "bucket": argument])
    }

    static func showPolicy(_ call: MCCall) throws {
        let policy = try BucketConfiguration(of: call.bucket(call.arguments[0])).policy()
        call.report(
            String(compact: policy ?? .object([])),
            ["operation": "get-json", "bucket": call.arguments[0], "anonymous": policy])
    }

    /// Scripts also write `photos/*` for a prefix.
    private static func prefix(of location: S3Location) -> String {
        location.key.bytes.dropLast(location.key.bytes.last == UInt8(ascii: "*") ? 1 : 0).text
    }

    private static func report(_ access: Bucket.AnonymousAccess?, of argument: String, _ call: MCCall) {
        let name = access?.rawValue ?? "custom"
        call.report(
            "Access permission for `\(argument)` is `\(name)`",
            ["operation": call.line.verb == "get" ? "get" : "set", "bucket": argument, "permission": name])
    }

    // MARK: Settings

    /// `enable`, `suspend` or `info`
    static func versioning(_ call: MCCall) throws {
        let (argument, verb) = (call.arguments[0], call.line.verb)
        let bucket = try call.bucket(argument)
        if verb != "info" { try bucket.setVersioning(verb == "enable") }
        let state = verb == "enable" ? .on : try bucket.versioning()
        let status = state == .on ? "Enabled" : state == .suspended ? "Suspended" : ""
        call.report(
            argument + (state == .off ? " is un-versioned" : " versioning is \(status.lowercased())"),
            ["Op": verb, "url": argument, "versioning": ["status": status]])
    }

    static func setRetention(_ call: MCCall) throws {
        let (mode, validity) = (call.arguments[0].lowercased(), call.arguments[1].lowercased())
        guard call.line.has("default") else { throw CommandError("only `mc retention set --default` is supported") }
        guard ["governance", "compliance"].contains(mode) else {
            throw CommandError("the mode is governance or compliance")
        }
        guard let count = UInt16(validity.dropLast()), let unit = ["d": 1, "y": 365][validity.suffix(1)] else {
            throw CommandError("the validity is days or years, such as 30d or 1y")
        }
        let configuration = BucketConfiguration(of: try call.bucket(call.arguments[2]))
        // Turning it on cannot be undone.
        guard try configuration.lock() != nil else { throw CommandError("the bucket has no object lock") }
        try configuration.setLock(BucketConfiguration.Lock(mode: mode, days: Int(count) * unit))
        call.report("New versions are locked for \(validity), in \(mode) mode.", ["mode": mode.uppercased()])
    }

    static func setEncryption(_ call: MCCall) throws {
        let (argument, key) = (call.arguments[call.arguments.count - 1], call.arguments.dropFirst().dropLast().first)
        guard call.arguments[0].lowercased() == (key == nil ? "sse-s3" : "sse-kms") else {
            throw CommandError("give sse-s3, or sse-kms and a key")
        }
        try BucketConfiguration(of: call.bucket(argument)).setEncryption(true, kmsKey: key)
        call.report("New objects in `\(argument)` are encrypted.", ["url": argument])
    }

    /// The file has S3's XML, and `-` is standard input.
    static func setCORS(_ call: MCCall) throws {
        let (bucket, path) = (try call.bucket(call.arguments[0]), call.arguments[1])
        let body = try path == "-" ? MCCall.standardInput() : AtomicFile.read(path, limit: MCCall.maxInputBytes)
        guard let body else { throw CommandError("\(path) does not exist") }
        try bucket.client.send(bucket.request("PUT", "cors").with(body: body))
        call.report("Set the CORS rules of `\(call.arguments[0])`.")
    }

    static func setTags(_ call: MCCall) throws {
        let (client, location) = try call.object(call.arguments[0])
        let request = S3Request("PUT", location, query: ["tagging": ""]).with(document: "Tagging") { xml in
            xml.add("TagSet") { set in
                for (key, value) in tags(call.arguments[1]) {
                    set.add("Tag") { tag in
                        tag.add("Key", Array(key.utf8))
                        tag.add("Value", Array(value.utf8))
                    }
                }
            }
        }
        try client.send(request)
        call.report("Set the tags of `\(call.arguments[0])`.", ["name": call.arguments[0]])
    }

    static func tags(_ text: String) -> [(key: String, value: String)] { MCCall.pairs(text, separator: "&") }
}
