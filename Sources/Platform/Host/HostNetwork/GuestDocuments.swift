package import JSON
import PlatformKit

/// What the metadata service tells one guest: OpenStack's documents below `/openstack`, and EC2's beside them.
package protocol GuestDocuments {
    var projectID: String { get }
    var portIDs: [String] { get }
    var keyName: String? { get }
    var postedPassword: String? { get }
    var userData: [UInt8]? { get }

    /// One of `names`, or else `nil`.
    func file(_ name: String) throws -> [UInt8]?
    /// The tree below `VERSION/meta-data`.
    func ec2() throws -> JSONValue
}

extension GuestDocuments {
    /// All versions have the same documents. cloud-init takes the newest that it knows.
    private static var versions: [String] {
        [
            "2012-08-10", "2013-04-04", "2013-10-17", "2015-10-15", "2016-06-30", "2016-10-06", "2017-02-22",
            "2018-08-27", "latest",
        ]
    }

    private static var ec2Versions: [String] {
        ["1.0", "2007-01-19", "2008-02-01", "2008-09-01", "2009-04-04", "latest"]
    }

    /// The names of the files below `openstack/VERSION`.
    package var names: [String] {
        ["meta_data.json", "network_data.json", "vendor_data.json", "vendor_data2.json"]
            + (userData == nil ? [] : ["user_data"])
    }

    /// Users can set a port's device_id to anything, so the server itself must have the port.
    package func belongs(to request: MetadataRequest) -> Bool {
        projectID == request.projectID && portIDs.contains(request.portID)
    }

    /// For requests that change nothing.
    package func respond(to request: MetadataRequest) throws -> MetadataResponse {
        guard belongs(to: request) else { return MetadataResponse(status: 404) }
        guard ["GET", "HEAD"].contains(request.method) else { return MetadataResponse(status: 405) }
        let path = request.path.split(separator: "/").map(String.init)
        let body = try path.first == "openstack" ? openStack(Array(path.dropFirst())) : ec2(path)
        let type = request.path.hasSuffix(".json") ? "application/json" : "text/plain"
        return body.map { MetadataResponse(contentType: type, body: $0) } ?? MetadataResponse(status: 404)
    }

    private func lines(_ names: [String]) -> [UInt8] { Array(names.joined(separator: "\n").utf8) }

    private func openStack(_ path: [String]) throws -> [UInt8]? {
        guard let version = path.first else { return lines(Self.versions) }
        guard Self.versions.contains(version), path.count <= 2 else { return nil }
        guard path.count == 2 else { return lines(names + ["password"]) }
        return path[1] == "password" ? Array((postedPassword ?? "").utf8) : try file(path[1])
    }

    private func ec2(_ path: [String]) throws -> [UInt8]? {
        guard let version = path.first else { return lines(Self.ec2Versions) }
        guard Self.ec2Versions.contains(version) else { return nil }
        guard path.count > 1 else { return lines(["meta-data/"] + (userData == nil ? [] : ["user-data"])) }
        guard path[1] == "meta-data" else { return path.count == 2 && path[1] == "user-data" ? userData : nil }
        var node = try ec2()
        for name in path.dropFirst(2) {
            guard let child = node[name] else { return nil }
            node = child
        }
        guard let members = node.members else { return Array((node.string ?? "").utf8) }
        guard path.last != "public-keys" else { return Array("0=\(keyName ?? "")".utf8) }
        return lines(members.map { $0.name + ($0.value.members == nil ? "" : "/") })
    }
}

/// A guest's documents as its host keeps them.
package struct DocumentsCopy: GuestDocuments, StoredValue {
    package let projectID: String
    package let portIDs: [String]
    package let keyName, postedPassword: String?
    package let userData: [UInt8]?
    private var files: [String: [UInt8]] = [:]
    private let tree: JSONValue

    package init(_ documents: some GuestDocuments) throws {
        (projectID, portIDs) = (documents.projectID, documents.portIDs)
        (keyName, postedPassword) = (documents.keyName, documents.postedPassword)
        userData = documents.userData
        tree = try documents.ec2()
        for name in documents.names where name != "user_data" { files[name] = try documents.file(name) }
    }

    package func file(_ name: String) -> [UInt8]? { name == "user_data" ? userData : files[name] }
    package func ec2() -> JSONValue { tree }
}
