import Access
import ClusterMap
import Daemon
package import KeyManager
package import Membership
package import Node
import Proxy

extension KeyLookup {
    /// The key manager's side. Blocks.
    package static func respond(to request: Request, from keys: KeyStore, in map: MapService) throws -> Response {
        // After a rollback, keys that nobody has asked for would use up the project's quota of secrets.
        let creates = use(in: map) != .required || request.creates == true
        var response = Response.empty
        func describe(_ key: KeyStore.Description) {
            (response.id, response.name, response.project) = (key.id, key.name, key.project)
            (response.creator, response.readers, response.isNew) = (key.creator, key.readers, key.isNew)
        }
        do {
            let key =
                try request.project.map {
                    try keys.key(forObjectsOf: $0, named: request.key, creates: creates, describe: describe)
                } ?? keys.key(request.key, version: request.version, describe: describe)
            response.material = String(decoding: ByteText.hex(key.material), as: UTF8.self)
            response.version = key.version
        } catch let refusal as KeyRefusal { response.refusal = refusal.rawValue }
        return response
    }
}
