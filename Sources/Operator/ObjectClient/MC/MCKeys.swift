import Daemon
import JSON
import LocalNode
import S3Protocol

/// `mc admin accesskey` and `mc admin user svcacct`
enum MCKeys {
    static func create(_ call: MCCall) throws {
        let (admin, line) = (try call.admin(), call.line)
        let body = try JSONValue(omittingNil: [
            "targetUser": call.arguments.dropFirst().first, "accessKey": line["access-key"],
            "secretKey": line["secret-key"], "policy": line["policy"].map { try policy(inFile: $0, call) },
            "name": line["name"], "description": line["description"], "expiration": expiry(line),
        ])
        let route = "add-service-account"
        let response = try admin.parse(admin.send("PUT", route, sealing: body), of: route, isSealed: true)
        guard let key = response["credentials"] else { throw CommandError("the response has no keys") }
        call.report(
            [
                "Access Key: \(String(listing: key["accessKey"]))", "Secret Key: \(String(listing: key["secretKey"]))",
                "Expiration: \(expiry(of: key))",
            ],
            key.adding(["accountStatus": "enabled"]))
    }

    static func edit(_ call: MCCall) throws {
        let (name, line) = (call.arguments[1], call.line)
        let body = try JSONValue(omittingNil: [
            "newSecretKey": line["secret-key"], "newPolicy": line["policy"].map { try call.json(inFile: $0) },
            "newName": line["name"], "newDescription": line["description"], "newExpiration": expiry(line),
        ])
        try call.admin().send("POST", "update-service-account", ["accessKey": name], sealing: body)
        call.report("Changed the key `\(name)`.", ["accessKey": name])
    }

    static func show(_ call: MCCall) throws {
        let name = call.arguments[1]
        let key = try call.admin().document("info-service-account", ["accessKey": name], isSealed: true)
        let lines = [
            "AccessKey: \(name)", "ParentUser: \(String(listing: key["parentUser"]))",
            "Status: \(String(listing: key["accountStatus"]))",
            "Name: \(String(listing: key["name"]))", "Description: \(String(listing: key["description"]))",
            "Policy: \(key["impliedPolicy"] == .bool(true) ? "implied" : "embedded")", "Expiration: \(expiry(of: key))",
        ]
        let policy = (try? JSONValue(parsing: String(listing: key["policy"]).utf8)) ?? .null
        call.report(lines, key.adding(["accessKey": name, "policy": policy]))
    }

    static func list(_ call: MCCall) throws {
        let list = try call.admin().document("list-service-accounts", ["user": call.arguments[1]], isSealed: true)
        for key in list["accounts"]?.array ?? [] {
            call.report(
                "\(String(listing: key["accessKey"]).padded(20)) | \(expiry(of: key))",
                ["accessKey": String(listing: key["accessKey"])])
        }
    }

    static func remove(_ call: MCCall) throws {
        try call.admin().send("DELETE", "delete-service-account", ["accessKey": call.arguments[1]])
        call.report("Removed the key `\(call.arguments[1])`.", ["accessKey": call.arguments[1]])
    }

    /// A document without statements would give the new key all rights of its user.
    private static func policy(inFile path: String, _ call: MCCall) throws -> JSONValue {
        let document = try call.json(inFile: path)
        guard let statements = document["Statement"], statements != .null, statements != .array([]) else {
            throw CommandError("\(path) has no statements")
        }
        return document
    }

    private static func expiry(_ line: MCCommandLine) throws -> String? {
        switch (line["expiry"], line["expiry-duration"]) {
        case (nil, nil): return nil
        case (let time?, nil):
            if let seconds = S3Date.seconds(Array(time.utf8)) { return ObjectTime(seconds: seconds).description }
        case (nil, let duration?):
            if let seconds = Quantities.wholeSeconds(duration) {
                return ObjectTime(seconds: ObjectTime.now.seconds + seconds).description
            }
        case (_?, _?): break
        }
        throw CommandError("give either --expiry, such as 2030-01-31T14:05:00Z, or --expiry-duration, such as 24h")
    }

    /// The API writes "never" as 1970 or as the year 1.
    private static func expiry(of key: JSONValue) -> String {
        String(listing: key["expiration"]) < "1971" ? "no-expiry" : String(listing: key["expiration"])
    }
}
