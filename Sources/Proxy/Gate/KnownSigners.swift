import Access
private import Glibc
package import HTTPServer
import NIOCore
import S3Protocol
import Throttling

/// Who has signed requests of late, found again by what their clients say before each signature. Bound to its event loop.
package final class KnownSigners {
    /// Of the users file alone, and together with the identity service.
    private typealias Revisions = (file: UInt64, all: UInt64)

    private final class Entry<Line> {
        let line: Line
        /// Of the users that it was learned from.
        let revision: UInt64
        /// The store's own users do not depend on the identity service, whose revision takes a shared lock.
        let needsIdentityService: Bool
        let isGuessable: Bool
        let user: Requester.User
        /// In seconds. A session, its parent key and roles from the identity service can expire without a new revision,
        /// so they are remembered only for the second in which they were checked.
        let expiry: UInt64
        /// Of a session. Each request has to bring it.
        let token: [UInt8]?

        /// - Parameter now: before the signer was checked.
        init(_ line: Line, _ revisions: Revisions, _ user: Requester.User, now: UInt64) {
            token = user.signer?.token
            let isBrief = user.signer?.isOfIdentityService == true || user.signer?.session != nil
            expiry = isBrief ? now + 1 : user.signer?.keyTerms?.expiry ?? .max
            self.line = line
            needsIdentityService = user.signer?.needsIdentityService ?? true
            revision = needsIdentityService ? revisions.all : revisions.file
            isGuessable = user.signer?.isGuessable ?? false
            self.user = user
        }

        func isCurrent(in users: UserDirectory, now: UInt64) -> Bool {
            now < expiry && revision == (needsIdentityService ? users.revision(now: now) : users.fileRevision(now: now))
        }

        /// Whether a request has the token of the session, if this is one.
        func hasToken(in head: RequestHead) -> Bool {
            guard let token else { return true }
            guard let sent = head.first("x-amz-security-token") else { return false }
            return token.withUnsafeBytes { token in sent.withUnsafeBytes { equalInConstantTime(token, $0) } }
        }

        /// A match here would tell a guesser who has to wait that the guess is right.
        func needsThrottle(_ gateway: Gateway) -> Bool { isGuessable && gateway.signIns.hasRecentFailures }
    }

    /// Each has one place, and a new one takes that of the old.
    private var entries = [Entry<SignedLine>?](repeating: nil, count: 256)
    private var urls = [Entry<SignedURL>?](repeating: nil, count: 256)

    package init() {}

    /// Verifies the signature in a request's head; anonymous if there is none.
    ///
    /// - Parameter bucket: that the host names, which version 2 signs.
    package func requester(
        of head: RequestHead, _ parameters: QueryParameters, bucketOfHost bucket: [UInt8]?, from exchange: HTTPExchange,
        _ gateway: Gateway
    )
        throws(Requester.Refusal) -> Requester
    {
        if let known = knownSigner(of: head, gateway) { return known }
        let signature: S3Signature?
        do { signature = try S3Signature(SignableRequest(head), bucketOfHost: bucket, now: gateway.now()) } catch {
            throw Requester.Refusal(error: error, signIn: nil)
        }
        guard let signature else { return .anonymous }
        let token = head.value(of: "x-amz-security-token") ?? parameters.all(from: "x-amz-security-token").first?.value
        let now = gateway.now()
        let revisions = (gateway.users.fileRevision(now: now), gateway.users.revision(now: now))
        let requester = try Requester(
            verifying: signature, token: token, from: exchange, gateway,
            acceptsRecovery: !signature.isPresigned && token?.isEmpty ?? true)
        remember(requester, head, gateway, revisions: revisions, now: now)
        return requester
    }

    private func knownSigner(of head: RequestHead, _ gateway: Gateway) -> Requester? {
        let now = gateway.now()
        // All pointers are into these bytes.
        let found = head.bytes.withUnsafeReadableBytes { _ in
            head.withFirst(.authorization) { value -> (Entry<SignedLine>, PayloadPromise)? in
                guard let value, value.count > SignedLine.signatureLength else { return nil }
                let end = value.count - SignedLine.signatureLength
                let line = UnsafeRawBufferPointer(rebasing: value[..<end])
                guard let entry = entries[place(of: line)], Self.isSame(entry.line.text, line),
                    entry.isCurrent(in: gateway.users, now: now), !entry.needsThrottle(gateway),
                    entry.hasToken(in: head)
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
        guard let (entry, payload) = found else { return nil }
        return Requester(entry.user, signature: RequestSignature(payload: payload))
    }

    /// The signer of a validly presigned request whose query is only a signature; `nil` where that takes more.
    package func presigner(of head: RequestHead, _ gateway: Gateway) -> Requester? {
        guard !head.contains(.authorization), head.method != .options else { return nil }
        // All pointers are into these bytes.
        let found = head.bytes.withUnsafeReadableBytes { _ in
            head.withPathAndQuery { target -> (Entry<SignedURL>, Int64)? in
                guard let query = PresignedQuery(target: target), let entry = urls[place(of: query.lead)] else {
                    return nil
                }
                let now = gateway.now()
                guard entry.isCurrent(in: gateway.users, now: now), !entry.needsThrottle(gateway) else { return nil }
                return head.withMethod {
                    entry.line.signingTime(method: $0, query, now: now, fields: head.forEachField)
                }
                .map { (entry, $0) }
            }
        }
        guard let (entry, time) = found else { return nil }
        return Requester(
            entry.user, signature: RequestSignature(payload: .unsigned, isPresigned: true, signingTime: time))
    }

    /// To be told of each signer that was found out in another way.
    ///
    /// - Parameter revisions: of the users before they were asked, at `now`.
    private func remember(
        _ requester: Requester, _ head: RequestHead, _ gateway: Gateway, revisions: Revisions, now: UInt64
    ) {
        guard let signed = requester.signature?.whole, let user = requester.user, let signer = user.signer,
            !signer.isRecovery, signer.siteBucket == nil,
            // Another node has to be asked again and again whether they still exist.
            !signer.isOfIdentityService || gateway.users.distantIdentity == nil
        else { return }
        if signer.session != nil {
            let asksAnotherNode = signer.needsIdentityService && gateway.users.distantIdentity != nil
            guard !signed.signature.isPresigned, !asksAnotherNode else { return }
        }
        if signed.signature.isPresigned {
            return head.withPathAndQuery { target in
                guard let query = PresignedQuery(target: target) else { return }
                let index = place(of: query.lead)
                if let known = urls[index], known.isCurrent(in: gateway.users, now: now), known.line.matches(query) {
                    return
                }
                guard let url = SignedURL(query, signed.signature, secret: signed.secret, keys: gateway.signingKeys)
                else { return }
                urls[index] = Entry(url, revisions, user, now: now)
            }
        }
        guard let authorization = head.first(.authorization).map({ Array($0) }),
            let line = SignedLine(authorization, signed.signature, secret: signed.secret, keys: gateway.signingKeys)
        else { return }
        let index = line.text.withUnsafeBytes { place(of: $0) }
        entries[index] = Entry(line, revisions, user, now: now)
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

extension Signer {
    /// Whether a change in the identity service can end their rights.
    fileprivate var needsIdentityService: Bool { isOfProject || session?.origin?.needsIdentityService == true }
}
