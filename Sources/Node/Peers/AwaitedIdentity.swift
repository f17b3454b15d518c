package import Access

/// Stands in for the identity service as long as that can't be asked: requests with its tokens are told to come again.
package struct AwaitedIdentity: DistantIdentityProvider {
    package let revision: UInt64 = 0

    package init() {}

    package func verify(_ token: UnsafeRawBufferPointer, now: UInt64) -> Identity? { nil }
    package func signer(_ accessKey: [UInt8], now: UInt64) -> (identity: Identity, secret: [UInt8])? { nil }
    package func expiry(of token: [UInt8]) -> UInt64 { 0 }
    package func acceptsNames(in account: [UInt8], now: UInt64) -> Bool { false }
    package func has(_ principal: IdentityPrincipal, now: UInt64) -> Bool { false }
    package func knows(_ question: IdentityQuestion, now: UInt64) -> Bool { false }
    package func ask(_ question: IdentityQuestion, now: UInt64, then: @escaping @Sendable (Bool) -> Void) {
        then(false)
    }
}
