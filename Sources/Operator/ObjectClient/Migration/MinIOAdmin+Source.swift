import JSON

extension MinIOAdmin: MinIOSource {
    func quota(of bucket: S3Location) throws -> JSONValue? { try read("get-bucket-quota", ["bucket": bucket.bucket]) }

    func identities() throws -> MinIOIdentities {
        let (archive, endpoint) = (try ZipArchive(send("GET", "export-iam")), client.endpoint)
        return try MinIOIdentities(
            exportedBy: endpoint.sessionToken == nil ? endpoint.accessKey : nil, now: .now,
            describe: { try readIfAvailable("info-service-account", ["accessKey": $0], isSealed: true) },
            file: archive.file)
    }

    func serverNotes() throws -> [String] {
        func hasProvider(_ type: String) throws -> Bool {
            let providers = try readIfAvailable("idp-config/" + type, isSealed: true)
            return providers?.array?.contains { $0["enabled"] == .bool(true) } == true
        }
        let features = try [
            ("the sign-in through LDAP", hasProvider("ldap")), ("the sign-in through OpenID", hasProvider("openid")),
            ("remote tiers", readIfAvailable("tier")?.array?.isEmpty == false),
            ("site replication", readIfAvailable("site-replication/info")?["enabled"] == .bool(true)),
        ]
        return features.filter(\.1).map(\.0)
    }
}
