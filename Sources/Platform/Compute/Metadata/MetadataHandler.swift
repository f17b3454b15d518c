import HostNetwork
import JSON
import Logging
import PlatformKit
import SQL

/// The metadata service: OpenStack's documents below `/openstack`, and EC2's beside them.
struct MetadataHandler {
    private static let maxPasswordSize = 1020

    let context: Context
    let copies: MetadataCopies

    func respond(to request: MetadataRequest) -> MetadataResponse {
        do {
            do {
                let server = try context.read { try Server.find(request.deviceID, in: $0) }
                return try respond(to: request, from: server.map { MetadataDocuments(context: context, server: $0) })
            } catch {
                guard request.method != "POST", let copy = copies.documents(of: request.deviceID, context) else {
                    throw error
                }
                return try respond(to: request, from: copy)
            }
        } catch {
            context.logger.warning("A metadata request has failed", metadata: ["reason": "\(error)"])
            return MetadataResponse(status: 503)
        }
    }

    private func respond(to request: MetadataRequest, from documents: MetadataDocuments?) throws -> MetadataResponse {
        // Users can set a port's device_id to anything, so the server itself must have the port.
        guard let documents, documents.server.deletedAt == nil, documents.server.projectID == request.projectID,
            documents.server.portIDs.contains(request.portID)
        else { return MetadataResponse(status: 404) }
        let path = request.path.split(separator: "/").map(String.init)
        let isPassword = path.count == 3 && path[0] == "openstack" && path[2] == "password"
        if isPassword, request.method == "POST" { return try store(request.body, for: documents.server) }
        guard ["GET", "HEAD"].contains(request.method) else { return MetadataResponse(status: 405) }
        let body =
            path.first == "openstack" ? try openStack(Array(path.dropFirst()), documents) : try ec2(path, documents)
        let type = request.path.hasSuffix(".json") ? "application/json" : "text/plain"
        return body.map { MetadataResponse(contentType: type, body: $0) } ?? MetadataResponse(status: 404)
    }

    private func lines(_ names: [String]) -> [UInt8] { Array(names.joined(separator: "\n").utf8) }

    private func openStack(_ path: [String], _ documents: MetadataDocuments) throws -> [UInt8]? {
        guard let version = path.first else { return lines(MetadataDocuments.versions) }
        guard MetadataDocuments.versions.contains(version), path.count <= 2 else { return nil }
        guard path.count == 2 else { return lines(documents.names + ["password"]) }
        return path[1] == "password" ? Array((documents.server.postedPassword ?? "").utf8) : try documents.file(path[1])
    }

    private func ec2(_ path: [String], _ documents: MetadataDocuments) throws -> [UInt8]? {
        guard let version = path.first else { return lines(MetadataDocuments.ec2Versions) }
        guard MetadataDocuments.ec2Versions.contains(version) else { return nil }
        guard path.count > 1 else { return lines(["meta-data/"] + (documents.userData == nil ? [] : ["user-data"])) }
        guard path[1] == "meta-data" else {
            return path.count == 2 && path[1] == "user-data" ? documents.userData : nil
        }
        var server = documents.server
        if path.last == "public-ipv4", documents.known == nil {
            try NetworkCache(context: context).refresh(id: server.id)
            server = try context.read { [id = server.id] in try Server.find(id, in: $0) } ?? server
        }
        var node = try MetadataDocuments(context: context, server: server, known: documents.known).ec2()
        for name in path.dropFirst(2) {
            guard let child = node[name] else { return nil }
            node = child
        }
        guard let members = node.members else { return Array((node.string ?? "").utf8) }
        guard path.last != "public-keys" else { return Array("0=\(server.keyName ?? "")".utf8) }
        return lines(members.map { $0.name + ($0.value.members == nil ? "" : "/") })
    }

    /// A guest can post its encrypted password once.
    private func store(_ password: [UInt8], for server: Server) throws -> MetadataResponse {
        guard password.count <= Self.maxPasswordSize, password.allSatisfy({ (0x20..<0x7F).contains($0) || $0 == 10 })
        else {
            return MetadataResponse(status: 400)
        }
        let changed = try context.write { change in
            try change.rows.run(
                "UPDATE server SET posted_password = ? WHERE id = ? AND posted_password IS NULL",
                [.text(String(decoding: password, as: UTF8.self)), .text(server.id)])
        }
        return MetadataResponse(status: changed == 0 ? 409 : 200)
    }
}
