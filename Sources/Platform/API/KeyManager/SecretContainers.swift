package import PlatformKit

/// What the secrets of a container make up.
package enum SecretContainerType: String, FieldChoice {
    case generic, rsa, certificate
}

/// A secret in a container.
package struct SecretContainerEntry: Document {
    @Field(.keyManagerText) package var name: String?
    @Field package var secretRef: String

    package init() {}
}

/// A new container.
package struct CreateSecretContainerRequest: Document {
    @Field(.keyManagerText) package var name: String?
    @Field package var type: SecretContainerType
    @Field(.ignoresNull) package var secretRefs: [SecretContainerEntry] = []

    package init() {}
}

/// Named references to secrets.
package struct SecretContainerView: Document {
    package static let envelope = Envelope(nil, list: "containers")

    package var containerRef = ""
    package var name: String?
    package var type = SecretContainerType.generic
    package var secretRefs: [SecretContainerEntry] = []
    package var creatorID = ""
    @Field(.inline) package var state: KeyManagerState
    package var consumers: [SecretContainerConsumer] = []

    package init() {}
}

/// The address of a new or changed container.
package struct SecretContainerReference: Document {
    package var containerRef = ""

    package init() {}
}

/// Something that has registered as using a container.
package struct SecretContainerConsumer: Document, Equatable {
    @Field(["URL", .consumerText]) package var url: String
    @Field(.consumerText) package var name: String

    package init() {}
}
