import HostNetwork
import PlatformKit
import SQL
import ServiceAPI

/// The metadata service.
struct MetadataHandler {
    private static let maxPasswordSize = 1020
    /// In one response to a host.
    private static let maxCopies = 16

    let context: Context

    func respond(to request: MetadataRequest) throws -> MetadataResponse {
        guard var documents = try documents(of: request.deviceID), documents.belongs(to: request) else {
            return MetadataResponse(status: 404)
        }
        let path = request.path.split(separator: "/")
        if request.method == "POST", path.count == 3, path[0] == "openstack", path[2] == "password" {
            return try store(request.body, for: documents.server)
        }
        if path.last == "public-ipv4" {
            try NetworkCache(context: context).refresh(id: documents.server.id)
            documents = try self.documents(of: request.deviceID) ?? documents
        }
        return try documents.respond(to: request)
    }

    func copies(for host: String, known: [String: String]) throws -> CopyChanges<DocumentsCopy> {
        let rows = try context.read {
            try $0.rows("SELECT id, updated_at FROM server WHERE deleted_at IS NULL AND host = ?", [.text(host)])
        }
        let generations = Dictionary(rows.map { ($0.text("id") ?? "", "\($0.integer("updated_at") ?? 0)") }) { $1 }
        return try CopyChanges(generations, known: known, limit: Self.maxCopies) {
            try documents(of: $0).map(DocumentsCopy.init)
        }
    }

    private func documents(of id: String) throws -> MetadataDocuments? {
        guard let server = try context.read({ try Server.find(ServerID(id), in: $0) }), server.deletedAt == nil else {
            return nil
        }
        return MetadataDocuments(context: context, server: server)
    }

    /// A guest can post its encrypted password once.
    private func store(_ password: [UInt8], for server: Server) throws -> MetadataResponse {
        guard password.count <= Self.maxPasswordSize, password.allSatisfy({ (0x20..<0x7F).contains($0) || $0 == 10 })
        else {
            return MetadataResponse(status: 400)
        }
        let changed = try context.write(locking: [.server(server.id)]) { change in
            try change.rows.run(
                "UPDATE server SET posted_password = ? WHERE id = ? AND posted_password IS NULL",
                [.text(String(decoding: password, as: UTF8.self)), server.id.sql])
        }
        return MetadataResponse(status: changed == 0 ? 409 : 200)
    }
}
