import Access
private import Glibc
import HTTPServer
import NIOCore
import S3Protocol

/// Who has signed requests of late, found again by what their clients say before each signature. Bound to its event loop.
final class KnownSigners {
    private final class Entry<Line> {
        let line: Line
        /// Of the users that it was learned from.
        let revision: UInt64
        let signer: Signer
        let policies: CallerPolicies?
        /// In seconds. Roles from the identity service can expire without a new revision, so they are soon checked again.
        let expiry: UInt64

        init(_ line: Line, _ revision: UInt64, _ signer: Signer, _ policies: CallerPolicies?, now: UInt64) {
            expiry = signer.isOfIdentityService ? now + 1 : .max
            self.line = line
            self.revision = revision
            self.signer = signer
            self.policies = policies
        }

        func identify(_ call: S3Call, signed: CallSignature) {
            call.signed = signed
            call.signer = signer
            call.identity = signer.identity
            call.policies = policies
        }
    }

    /// Each has one place, and a new one takes that of the old.
    private var entries = [Entry<SignedLine>?](repeating: nil, count: 256)
    private var urls = [Entry<SignedURL>?](repeating: nil, count: 256)

    /// Finds out who has signed a request. False where that takes more.
    func identify(_ call: S3Call, _ head: RequestHead, _ gateway: Gateway) -> Bool {
        let now = gateway.now()
        // All pointers are into these bytes.
        let found = head.bytes.withUnsafeReadableBytes { _ in
            head.withFirst(.authorization) { value -> (Entry<SignedLine>, PayloadPromise)? in
                guard let value, value.count > SignedLine.signatureLength else { return nil }
                let end = value.count - SignedLine.signatureLength
                let line = UnsafeRawBufferPointer(rebasing: value[..<end])
                guard let entry = entries[place(of: line)], Self.isSame(entry.line.text, line),
                    now < entry.expiry, entry.revision == gateway.users.revision(now: now)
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
        entry.identify(call, signed: CallSignature(payload: payload))
        return true
    }

    /// The call of a validly presigned request whose query is only a signature; `nil` where that takes more.
    func presignedCall(_ head: RequestHead, _ gateway: Gateway) -> S3Call? {
        guard !head.contains(.authorization), head.method != .options else { return nil }
        // All pointers are into these bytes.
        let found = head.bytes.withUnsafeReadableBytes { _ in
            head.withPathAndQuery { target -> (Entry<SignedURL>, Int64)? in
                guard let query = PresignedQuery(target: target), let entry = urls[place(of: query.lead)] else {
                    return nil
                }
                let now = gateway.now()
                guard now < entry.expiry, entry.revision == gateway.users.revision(now: now) else { return nil }
                return head.withMethod {
                    entry.line.signingTime(method: $0, query, now: now, fields: head.forEachField)
                }
                .map { (entry, $0) }
            }
        }
        guard let (entry, time) = found else { return nil }
        let call = S3Call()
        entry.identify(call, signed: CallSignature(payload: .unsigned, isPresigned: true, signingTime: time))
        return call
    }

    /// To be told of each signer that was found out in another way.
    ///
    /// - Parameter revision: of the users before they were asked.
    func remember(_ call: S3Call, _ head: RequestHead, _ gateway: Gateway, revision: UInt64) {
        guard let signed = call.signed?.whole, let signer = call.signer, signer.session == nil,
            // Another node has to be asked again and again whether he is still one.
            !signer.isOfIdentityService || gateway.users.distantIdentity == nil
        else { return }
        let now = gateway.now()
        if signed.signature.isPresigned {
            return head.withPathAndQuery { target in
                guard let query = PresignedQuery(target: target) else { return }
                let index = place(of: query.lead)
                if let known = urls[index], now < known.expiry, known.revision == revision, known.line.matches(query) {
                    return
                }
                guard let url = SignedURL(query, signed.signature, secret: signed.secret, keys: gateway.signingKeys)
                else { return }
                urls[index] = Entry(url, revision, signer, call.policies, now: now)
            }
        }
        guard let authorization = head.first(.authorization).map({ Array($0) }),
            let line = SignedLine(authorization, signed.signature, secret: signed.secret, keys: gateway.signingKeys)
        else { return }
        let index = line.text.withUnsafeBytes { place(of: $0) }
        entries[index] = Entry(line, revision, signer, call.policies, now: now)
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
