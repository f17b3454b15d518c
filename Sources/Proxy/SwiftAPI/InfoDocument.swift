internal import Access
internal import NIOCore
package import Proxy

/// The body of `GET /info`: what this cluster can do. Clients and test suites skip what is not listed, so
/// only what works is.
package struct InfoDocument: Sendable {
    /// A storage policy as clients see it.
    package struct Policy: Sendable, Equatable {
        package var name: String
        package var aliases: [String]
        package var isDefault: Bool

        package init(name: String, aliases: [String] = [], isDefault: Bool = false) {
            self.name = name
            self.aliases = aliases
            self.isDefault = isDefault
        }
    }

    /// Version of this software.
    package var version: String
    package var policies: [Policy]
    package var constraints: Constraints
    /// Whether accounts come into being with their first write.
    package var autocreatesAccounts: Bool
    /// Whether the v1 users are in force.
    package var hasUsers: Bool
    /// What operators have set.
    package var settings: ProxySettings?

    package init(
        version: String, policies: [Policy], constraints: Constraints, autocreatesAccounts: Bool = true,
        hasUsers: Bool = true, settings: ProxySettings? = nil
    ) {
        self.version = version
        self.policies = policies
        self.constraints = constraints
        self.autocreatesAccounts = autocreatesAccounts
        self.hasUsers = hasUsers
        self.settings = settings
    }

    /// The JSON document.
    package func json() -> [UInt8] {
        var sections = ["\"swift\":{" + swiftSection.joined(separator: ",") + "}"]
        sections.append(
            "\"slo\":{\"max_manifest_segments\":\(constraints.maxManifestSegments),"
                + "\"max_manifest_size\":\(constraints.maxManifestSize),\"yield_frequency\":10,\"min_segment_size\":1,"
                + "\"allow_async_delete\":true}")
        sections.append(
            "\"bulk_delete\":{\"max_deletes_per_request\":\(constraints.maxDeletesPerRequest),"
                + "\"max_failed_deletes\":\(constraints.maxFailedDeletes)}")
        sections.append(
            "\"bulk_upload\":{\"max_containers_per_extraction\":\(constraints.maxContainersPerExtraction),"
                + "\"max_failed_extractions\":\(constraints.maxFailedExtractions)}")
        sections.append("\"staticweb\":{}")
        sections.append(
            "\"object_versioning\":{},"
                + "\"versioned_writes\":{\"allowed_flags\":[\"x-versions-location\",\"x-history-location\"]}")
        sections.append("\"etag_quoter\":{\"enable_by_default\":\(settings?.quotesETags ?? false)}")
        sections.append("\"container_quotas\":{},\"account_quotas\":{}")
        sections.append("\"symlink\":{\"symloop_max\":\(LinkWalk.longest),\"static_links\":true}")
        let digests = KeyedDigest.allCases.map { "\"\($0)\"" }.joined(separator: ",")
        sections.append(
            "\"tempurl\":{\"methods\":[\"GET\",\"HEAD\",\"PUT\",\"POST\",\"DELETE\"],"
                + "\"incoming_remove_headers\":[],\"incoming_allow_headers\":[],"
                + "\"outgoing_remove_headers\":[\"x-object-meta-*\"],"
                + "\"outgoing_allow_headers\":[\"x-object-meta-public-*\"],\"allowed_digests\":[\(digests)],"
                + "\"deprecated_digests\":[\"sha1\"]}")
        sections.append("\"formpost\":{\"allowed_digests\":[\(digests)],\"deprecated_digests\":[\"sha1\"]}")
        sections.append(
            "\"s3api\":{\"max_bucket_listing\":\(Constraints.maxS3Listing),\"max_parts_listing\":\(Constraints.maxS3Listing),"
                + "\"max_upload_part_num\":10000,"
                + "\"max_multi_delete_objects\":1000,\"allow_multipart_uploads\":true,"
                + "\"min_segment_size\":5242880,\"s3_acl\":true}")
        if hasUsers { sections.append("\"tempauth\":{\"account_acls\":true}") }
        sections += settings?.info ?? []
        return Array("{\(sections.joined(separator: ","))}".utf8)
    }

    private var swiftSection: [String] {
        let numbers: [(String, Int)] = [
            ("max_file_size", Int(clamping: constraints.maxFileSize)),
            ("max_meta_name_length", constraints.maxMetaNameLength),
            ("max_meta_value_length", constraints.maxMetaValueLength),
            ("max_meta_count", constraints.maxMetaCount),
            ("max_meta_overall_size", constraints.maxMetaOverallSize),
            ("max_header_size", constraints.maxHeaderSize),
            ("max_object_name_length", constraints.maxObjectNameLength),
            ("container_listing_limit", constraints.containerListingLimit),
            ("account_listing_limit", constraints.accountListingLimit),
            ("max_account_name_length", constraints.maxAccountNameLength),
            ("max_container_name_length", constraints.maxContainerNameLength),
            ("extra_header_count", constraints.extraHeaderCount),
        ]
        return [
            "\"version\":\(ByteCursor.quoted(version))", "\"strict_cors_mode\":true",
            "\"policies\":[\(policies.map(json).joined(separator: ","))]",
            "\"allow_account_management\":true", "\"account_autocreate\":\(autocreatesAccounts)",
            "\"allow_open_expired\":\(settings?.opensExpired ?? false)",
        ] + numbers.map { "\"\($0.0)\":\($0.1)" } + ["\"valid_api_versions\":[\"v1\",\"v1.0\"]"]
    }

    private func json(_ policy: Policy) -> String {
        // Same as OpenStack Swift: the name itself is the first alias.
        let aliases = ([policy.name] + policy.aliases.filter { $0 != policy.name }).joined(separator: ", ")
        let mark = policy.isDefault ? ",\"default\":true" : ""
        return "{\"name\":\(ByteCursor.quoted(policy.name)),\"aliases\":\(ByteCursor.quoted(aliases))\(mark)}"
    }
}

extension Gateway {
    /// The body of `/info`.
    func infoDocument(_ cluster: Cluster, _ settings: ProxySettings?) -> [UInt8] {
        // Closed ones are nothing that a client could ask for.
        let policies = cluster.policies.filter { !$0.isDeprecated }
        return InfoDocument(
            version: version,
            policies: policies.map {
                InfoDocument.Policy(name: $0.name, aliases: $0.aliases, isDefault: $0.isDefault)
            },
            constraints: constraints, autocreatesAccounts: true, hasUsers: true, settings: settings
        ).json()
    }
}
