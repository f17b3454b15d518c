import Access
private import Glibc
import HTTPServer
import NIOCore
import S3Protocol

/// Who has signed requests of late, found again by what their clients say before each signature. Bound to its event loop.
final class KnownSigners {
    private final class Entry {
        let line: SignedLine
        /// Of the users that it was learned from.
        let revision: UInt64
        let signer: Signer
        let policies: CallerPolicies?

        init(_ line: SignedLine, _ revision: UInt64, _ signer: Signer, _ policies: CallerPolicies?) {
            self.line = line
            self.revision = revision
            self.signer = signer
            self.policies = policies
        }
    }

    /// Each has one place, and a new one takes that of the old.
    private var entries = [Entry?](repeating: nil, count: 256)

    /// Finds out who has signed a request. False where that takes more.
    func identify(_ call: S3Call, _ head: RequestHead, _ gateway: Gateway) -> Bool {
        let now = gateway.now()
        // All pointers are into these bytes.
        let found = head.bytes.withUnsafeReadableBytes { _ in
            head.withFirst(.authorization) { value -> (Entry, PayloadPromise)? in
                guard let value, value.count > SignedLine.signatureLength else { return nil }
                let end = value.count - SignedLine.signatureLength
                let line = UnsafeRawBufferPointer(rebasing: value[..<end])
                guard let entry = entries[place(of: line)], Self.isSame(entry.line.text, line),
                    entry.revision == gateway.users.revision(now: now)
                else { return nil }
                return head.withMethod { method in
                    head.withPathAndQuery { path in
                        entry.line.payload(
                            method: method, path: path, provided: UnsafeRawBufferPointer(rebasing: value[end...]),
                            now: now, fields: head.forEachField)
                    }
                }.map { (entry, $0) }
            }
        }
        guard let (entry, payload) = found else { return false }
        call.signed = CallSignature(payload: payload)
        call.signer = entry.signer
        call.identity = entry.signer.identity
        call.policies = entry.policies
        return true
    }

    /// To be told of each signer that was found out in another way.
    ///
    /// - Parameter revision: of the users before they were asked.
    func remember(_ call: S3Call, _ head: RequestHead, _ gateway: Gateway, revision: UInt64) {
        guard let signed = call.signed?.whole, let signer = call.signer, signer.session == nil,
            // Another node has to be asked again and again whether he is still one.
            !signer.isOfIdentityService || gateway.users.distantIdentity == nil,
            let authorization = head.first(.authorization).map({ Array($0) }),
            let line = SignedLine(authorization, signed.signature, secret: signed.secret, keys: gateway.signingKeys)
        else { return }
        let index = line.text.withUnsafeBytes { place(of: $0) }
        entries[index] = Entry(line, revision, signer, call.policies)
    }

    private static func isSame(_ text: [UInt8], _ line: UnsafeRawBufferPointer) -> Bool {
        text.withUnsafeBytes { text in
            text.count == line.count && memcmp(text.baseAddress!, line.baseAddress!, line.count) == 0
        }
    }

    private func place(of line: UnsafeRawBufferPointer) -> Int {
        var hash = UInt64(line.count)
        for start in stride(from: 0, to: line.count - 7, by: 8) {
            hash = (hash ^ line.loadUnaligned(fromByteOffset: start, as: UInt64.self)) &* 0x9E37_79B9_7F4A_7C15
            hash ^= hash >> 32
        }
        return Int(hash % UInt64(entries.count))
    }
}
