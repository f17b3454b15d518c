import JSON
import PlatformKit

extension ResourceType {
    private static let purgeBatch = 100

    static let container = ResourceType(
        "OS::Swift::Container", "A container in the project's object store account.",
        [
            .string("name"), .string("X-Container-Read").updatable, .string("X-Container-Write").updatable,
            .map("X-Container-Meta").updatable, .boolean("PurgeOnDelete").or(false).updatable,
        ], attributes: "ObjectCount BytesUsed HeadContainer DomainName RootURL WebsiteURL"
    ).with { type in
        (type.service, type.hasNaturalKey) = ("object-store", true)
        type.claims = { [$0.key(values: [.string($0.row.physicalID ?? $0.name)])] }
        type.yielding = { container, _ in
            guard container.isEstablished, try container.callStore("HEAD") != nil else { return .delete }
            throw container.cannotMakeRoom("Both have the same name, and a container cannot be renamed.")
        }
        type.validate = {
            if $0["name"]?.plainText.utf8.contains(UInt8(ascii: "/")) == true {
                throw Fault.invalid("A name has no \"/\".")
            }
        }
        type.find = { try $0.callStore("HEAD") == nil ? nil : $0.name }
        type.create = { container in
            try container.callStore("PUT")
            return container.name
        }
        type.converge = { container in
            let old = try container.show().entries.map(\.name).filter { $0.hasPrefix("x-container-meta-") }
            var headers = Dictionary(old.map { ("x-remove" + $0.dropFirst(), "x") }) { $1 }
            for entry in container["X-Container-Meta"]?.entries ?? [] {
                headers["x-remove-container-meta-\(entry.name.lowercased())"] = nil
                headers["x-container-meta-\(entry.name)"] = entry.value.plainText
            }
            for access in ["Read", "Write"] {
                let list = container.string("X-Container-\(access)")
                headers["X-\(list == nil ? "Remove-" : "")Container-\(access)"] = list ?? "x"
            }
            return try container.callStore("POST", headers: headers) != nil || container.type.check(container)
        }
        type.check = { container in
            guard try container.callStore("HEAD") != nil else { throw Fault.unhealthy("The container does not exist.") }
            return true
        }
        type.delete = { container in
            let listing =
                try container["PurgeOnDelete"] == true
                ? container.callStore("GET", "?format=json&limit=\(purgeBatch)")?.body ?? [] : []
            let names =
                try listing.isEmpty ? [] : JSONValue(parsing: listing).elements.compactMap { $0["name"]?.string }
            for name in names { try container.callStore("DELETE", "/" + RequestTarget.encoded(name)) }
            if names.isEmpty { try container.callStore("DELETE") }
            return names.isEmpty
        }
        type.show = {
            try $0.callStore("HEAD").map {
                JSONValue(pairs: $0.headers.sorted { $0.key < $1.key }.map { ($0.key, .string($0.value)) })
            }
        }
        type.attribute = { container, name, path in
            if ["DomainName", "RootURL", "WebsiteURL"].contains(name) { return try container.address(name) }
            let header = ["ObjectCount": "x-container-object-count", "BytesUsed": "x-container-bytes-used"][name]
            // The stack's trust sees headers that the store withholds from a reader.
            let withheld = [
                "x-container-meta-temp-url-key", "x-container-read", "x-container-write", "x-container-sync",
            ]
            let shown = try container.show().entries.filter { entry in !withheld.contains { entry.name.hasPrefix($0) } }
            return JSONValue.object(shown).following(header.map { [JSONValue.string($0)] } ?? path) ?? .null
        }
    }
}

extension Resource {
    /// A part of the container's public URL, from the service catalog.
    fileprivate func address(_ attribute: String) throws -> JSONValue {
        let catalog = try session.send("GET", .identityRoot, ["auth", "catalog"])["catalog"]?.elements ?? []
        let endpoints = catalog.first { $0["type"] == "object-store" }?["endpoints"]?.elements ?? []
        guard let listed = endpoints.first(where: { $0["interface"] == "public" })?["url"]?.string else { return .null }
        func host(of url: String) -> Substring {
            let authority = url.split(separator: "/").dropFirst().first ?? ""
            return authority.hasSuffix("]")
                ? authority : authority[..<(authority.lastIndex(of: ":") ?? authority.endIndex)]
        }
        // A node that listens on every address lists the one that its client has used, which here is a local one.
        let account = listed.replacing("://127.0.0.1:", with: "://\(host(of: cloudURL)):")
        let values = [
            "DomainName": String(host(of: account)),
            "RootURL": account.split(separator: "/").prefix(2).joined(separator: "//"),
            "WebsiteURL": "\(account)/\(RequestTarget.encoded(id))",
        ]
        return JSONValue(values[attribute])
    }

    /// A request about the container, or `nil` for a 404.
    @discardableResult
    fileprivate func callStore(_ method: String, _ suffix: String = "", headers: [String: String] = [:]) throws
        -> OrchestrationConfiguration.StoreResponse?
    {
        let path = "/v1/AUTH_\(context.stack.projectID)/\(RequestTarget.encoded(row.physicalID ?? name))\(suffix)"
        let token = try session.token(rootID: context.stack.rootID)
        let response = try session.request(method, [path]) {
            try session.engine.configuration.objectStore(method, path, headers.merging(["X-Auth-Token": token]) { $1 })
        }
        guard response.status >= 300 else { return response }
        guard response.status != 404 else { return nil }
        let reason =
            response.status == 409
            ? "The container is not empty. Set PurgeOnDelete, or empty it."
            : "The object store responded with \(response.status)."
        throw Fault(UInt16(clamping: response.status), reason)
    }
}
