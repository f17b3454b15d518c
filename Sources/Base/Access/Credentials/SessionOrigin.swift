/// When a session began, and who asked for it. A token carries it as a claim, which earlier releases ignore.
package struct SessionOrigin: Equatable, Sendable {
    static let claim = "ringfort-origin"

    /// In seconds since 1970.
    package let issued: UInt64
    /// The access key that asked for the session; empty for a web identity.
    let parentKey: [UInt8]
    /// See `Session.generation(of:secret:)`.
    let parentGeneration: UInt64
    let maker: CredentialChain?

    init(_ parent: Signer?, now: UInt64) {
        issued = now
        parentKey = parent?.accessKey ?? []
        parentGeneration = parent.map { Session.generation(of: $0.identity, secret: $0.secret) } ?? 0
        maker = parent?.identity.credential
    }

    init?(values: [[UInt8]]) {
        guard values.count >= 4, let issued = UInt64(String(decoding: values[0], as: UTF8.self)),
            let generation = UInt64(String(decoding: values[2], as: UTF8.self))
        else { return nil }
        self.issued = issued
        parentKey = values[1]
        parentGeneration = generation
        maker = values[3].isEmpty ? nil : CredentialChain(text: values[3])
    }

    var values: [[UInt8]] {
        [Array("\(issued)".utf8), parentKey, Array("\(parentGeneration)".utf8), Array((maker?.text ?? "").utf8)]
    }

    /// Whether the key that asked is one of the identity service.
    package var needsIdentityService: Bool { maker?.holder.flatMap { CredentialChain.Prefix.user.rest(of: $0) } != nil }
}
