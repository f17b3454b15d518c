/// The response to `GET /v3/types`.
package struct VolumeTypePage: Decodable, Sendable {
    /// One volume type.
    package struct Entry: Decodable, Sendable {
        package let id, name: String
    }

    package let volumeTypes: [Entry]
}
