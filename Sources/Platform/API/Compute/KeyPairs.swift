package import PlatformKit

/// What a key pair's public part is: an SSH key, or a certificate.
package enum KeyPairKind: String, FieldChoice { case ssh, x509 }

/// What every response says about a key pair.
package struct KeyPairView: Document {
    package static let envelope: Envelope = "keypair"

    package var name = ""
    package var publicKey = ""
    package var fingerprint = ""
    @Field(.since(2)) package var type = KeyPairKind.ssh

    package init() {}
}

/// A key pair in a list.
package struct ListedKeyPairView: Document {
    package static let envelope = Envelope(nil, list: "keypairs")

    @Field package var keypair: KeyPairView

    package init() {}
}

/// `POST /os-keypairs`.
package struct CreateKeyPairRequest: Document {
    package static let envelope: Envelope = "keypair"

    @Field([.printableName, .keyPairName]) package var name: String
    /// Without one, a key pair is generated.
    @Field([.maxLength(16384), .ignoresNull, .required(since: 92)]) package var publicKey: String?
    @Field([.since(2), .ignoresNull]) package var type = KeyPairKind.ssh
    @Field([.since(10), .emptyIsNil]) package var userID: String?

    package init() {}
}

extension FieldOption {
    fileprivate static let keyPairName = word(or: "_- .@").otherwise(
        .invalid("Keypair data is invalid: Keypair name contains unsafe characters"))
}
