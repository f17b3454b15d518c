import JSON
package import PlatformKit

/// What a secret's payload is.
package enum SecretType: String, FieldChoice {
    case symmetric, `public`, `private`, passphrase, certificate, opaque
}

/// A new secret, whose payload may also be uploaded later.
package struct CreateSecretRequest: Document {
    @Field([.emptyIsNil, .keyManagerText]) package var name: String?
    @Field(.ignoresNull) package var secretType = SecretType.opaque
    @Field(.keyManagerText) package var algorithm: String?
    @Field(.range(1...32_767)) package var bitLength: Int?
    @Field(.keyManagerText) package var mode: String?
    @Field(.emptyIsNil) package var expiration: Moment?
    package var payload, payloadContentType, payloadContentEncoding: String?
    @Field([.ignoresNull, .secretMetadata]) package var metadata: [String: String] = [:]

    package init() {}
}

/// A secret without its payload.
package struct SecretView: Document {
    /// The media type of the payload.
    package struct ContentTypes: Document {
        package var `default` = ""

        package init() {}
    }

    package static let envelope = Envelope(nil, list: "secrets")

    package var secretRef = ""
    package var name = ""
    package var secretType = SecretType.opaque
    package var algorithm, mode: String?
    package var bitLength: Int?
    package var expiration: Moment?
    package var creatorID = ""
    @Field(.inline) package var state: KeyManagerState
    @Field(.since(1)) package var consumers: [SecretConsumer] = []
    @Field(.omitsNil) package var contentTypes: ContentTypes?
    @Field(.omitsNil) package var metadata: [String: String]?

    package init() {}
}

/// The address of a new secret.
package struct SecretReference: Document {
    package var secretRef = ""

    package init() {}
}

/// A resource that has registered as using a secret.
package struct SecretConsumer: Document, Equatable {
    @Field(.consumerText) package var resourceID: String
    @Field(.consumerText) package var resourceType: String
    @Field(.consumerText) package var service: String

    package init() {}
}

/// What the views of secrets, containers and consumers have in common.
package struct KeyManagerState: Document {
    package var status = "ACTIVE"
    package var created = Moment(0)
    package var updated = Moment(0)

    package init() {}
}

extension FieldOption {
    /// The key manager counts bytes.
    package static let keyManagerText = require(String.self, "It has at most 255 bytes.", keywords: ["maxLength": 255])
    {
        $0.utf8.count <= 255
    }
    package static let secretMetadata: Self = [
        .maxCount(100), .keys([.length(1...255), .keyManagerText, .lowercased]), .each(.keyManagerText),
    ]
    static let consumerText: Self = [.length(1...255), .keyManagerText]
}
