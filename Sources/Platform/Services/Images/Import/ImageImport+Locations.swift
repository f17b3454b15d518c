import DiskImages
import JSON
import PlatformKit
import SQL

/// Where the bytes of images are, as other services ask for it. An address that one of them adds is fetched: images are always in a store of ours.
extension ImageImport {
    var locationRoutes: [Route] {
        let path = "/v2/images/{id}/locations"
        return [
            Route("POST", path, .member("add_image_location"), addLocation),
            Route("GET", path, Rule("fetch_image_location") { $0.isService || $1.isByService }) { call in
                // A service finds all images, and for a user those that he sees.
                let image = try data.images.database.read { rows in
                    let any = try call.caller?.isService == true ? data.images.image(call["id"], rows) : nil
                    return try any ?? data.images.find(call, .see, rows)
                }
                let file = "\(call.base)/v2/images/\(image.id)/file"
                let places = data.images.backends.places
                let copies = try data.images.backends.sorted(image.locations, preferred: nil)
                return Reply(
                    200,
                    .array(
                        copies.map { copy in
                            let name = places.first { $0.number == copy.store }?.name ?? ""
                            return [
                                "url": .string(places.count > 1 ? "\(file)?prefer=\(name)" : file),
                                "metadata": ["store": .string(name)],
                            ]
                        }))
            },
        ]
    }

    private func addLocation(_ call: Call) throws -> Reply {
        let address = try address(call.body["url"]?.string)
        let input: JSONValue = ["loc_url": .string(address)]
        let hash = try expectedHash(call)
        _ = try fetch(.web(address: address, checksum: hash), input, as: "location_import") { _ in call }
        return Reply(202)
    }

    /// The SHA-512 that a client has found; `nil`: none.
    private func expectedHash(_ call: Call) throws(Fault) -> ImageChecksum? {
        let facts = call.body["validation_data"]
        guard let members = facts?.members, !members.isEmpty else { return nil }
        let value = facts?["os_hash_value"]?.string.flatMap { ImageChecksum(hex: $0) }
        guard facts?["os_hash_algo"] == "sha512", value?.algorithm == .sha512 else {
            throw .invalid("validation_data has os_hash_algo, which is sha512, and os_hash_value, of 128 digits.")
        }
        return value
    }
}
