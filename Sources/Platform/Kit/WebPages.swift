package import NIOCore

/// What other web servers have.
package protocol WebPages: Sendable {
    /// Whether something can be asked for by this address.
    func isAddress(_ text: String) -> Bool

    /// Takes what is there. Blocks.
    ///
    /// - Parameters:
    ///   - token: for who has it; nobody else is shown it.
    ///   - take: is given what gives the bytes piece by piece, and `nil` behind the last. That throws a `Fault` where they can't be had.
    func read<Result>(
        _ address: String, token: String?, _ take: (_ next: @escaping () throws -> ByteBuffer?) throws -> Result
    ) throws -> Result
}
