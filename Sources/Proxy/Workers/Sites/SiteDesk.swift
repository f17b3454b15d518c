package import Access
import Daemon
import NIOCore
import StorageWire

/// Responds to one request of another site. Bound to its event loop.
package struct SiteDesk {
    private let loop: ProxyLoop
    private let users: UserDirectory
    private let cluster: ClusterControls
    private let operation: SiteOperation
    private let secret: SiteSecret

    private static let wrongToken = OperationError(.forbidden, "the token has expired, or is not from this site")
    private static let notLinked = OperationError(.forbidden, "it is not linked with this site")
    private static let replay = OperationError(
        .forbidden, "it has had this request to link already, or a later one. Run `ringfort site link` again")
    private static let ownRequest = OperationError(
        .forbidden, "the request has come back to the site that sent it, so the link's URL leads to the wrong site")

    /// Throws unless the request names a secret that counts here. Only its body proves that the sender has it.
    ///
    /// - Parameter cluster: `nil` without a cluster map.
    package init(
        _ operation: SiteOperation, secretID: String, _ loop: ProxyLoop, _ users: UserDirectory,
        cluster: ClusterControls?
    ) throws {
        guard let cluster else { throw OperationError(.unavailable, "it is starting, or has no cluster map") }
        if operation == .survey || operation == .link {
            let now = loop.timestamps.wallTicks() / SwiftTimestamp.ticksPerSecond
            guard let token = users.site.tokens.token(id: secretID, now: now) else { throw Self.wrongToken }
            secret = token
        } else {
            guard let link = users.site.secret, link.id == secretID else { throw Self.notLinked }
            secret = link
        }
        self.operation = operation
        self.loop = loop
        self.users = users
        self.cluster = cluster
    }

    /// Both are encrypted.
    package func respond(to body: [UInt8]) async throws -> [UInt8] {
        func read<Message: Decodable>(_ type: Message.Type) throws -> Message {
            let context = Array(operation.rawValue.utf8)
            do { return try secret.decrypt(body, context: context) } catch is CryptographyError {
                let outgoing = SiteLink(among: loop.settings?.remotes, loop.objectKeys)?.secret
                if let outgoing, (try? outgoing.decrypt(body, context: context) as Message) != nil {
                    throw Self.ownRequest
                }
                throw operation == .survey || operation == .link ? Self.wrongToken : Self.notLinked
            } catch {
                throw OperationError(.invalid, "it cannot read the request. Run the same release at both sites")
            }
        }
        func reply(_ message: some Encodable) throws -> [UInt8] {
            try secret.encrypt(message, context: SiteSecret.context(ofResponseTo: body))
        }
        let exchange = SiteExchange(loop, users)
        switch operation {
        case .index: return try reply(await exchange.respond(to: read(SiteExchange.IndexQuery.self)))
        case .exchange: return try reply(await exchange.respond(to: read(SiteExchange.Message.self)))
        case .status:
            _ = try read(Bool.self)
            return try reply(await SiteStatus.read(loop) ?? SiteStatus())
        case .survey:
            _ = try read(Bool.self)
            let (bound, file) = (
                NIOLoopBound(loop, eventLoop: loop.eventLoop), users.users(now: exchange.seconds) { $0 }
            )
            var survey = try await loop.onWorker { [cluster] in
                try SiteSurvey(bound, users: file, settings: cluster.settings())
            }
            survey.lastOffer = try await SiteLedger.lastOffer(loop)
            return try reply(survey)
        case .link:
            let offer = try read(SiteOffer.self)
            let value = try setting(for: offer)
            guard try await exchange.ledger.accept(offer) else { throw Self.replay }
            try await change(to: value)
        case .unlink:
            _ = try read(Bool.self)
            try await change(to: "")
        }
        return try reply(true)
    }

    private func setting(for offer: SiteOffer) throws -> String {
        guard loop.cluster.formats >= .release1Point1, let keys = loop.objectKeys else {
            throw OperationError(.conflict, "it needs `ringfort upgrade finish` first")
        }
        let present = try SiteLink.remote(in: cluster.settings())?.site
        guard present?.peer ?? offer.terms.peer == offer.terms.peer else {
            throw OperationError(.conflict, "it is linked with another site")
        }
        let secret = SiteSecret(id: offer.id, secret: offer.secret)
        do { return try SiteLink(url: offer.url, terms: offer.terms, secret: secret, keys: keys).remote.stored } catch {
            throw OperationError(.invalid, "\(error)")
        }
    }

    private func change(to value: String) async throws {
        do { try await loop.onWorker { [cluster] in try cluster.change([SiteLink.setting: value]) } } catch {
            throw OperationError(.unavailable, "it cannot change its cluster map: \(error)")
        }
    }

    /// The status and the text of a response.
    package static func refusal(for error: any Error) -> (status: UInt16, reason: String) {
        guard let error = error as? OperationError else { return (503, "it has failed: \(error)") }
        guard error != .contended else { return (UInt16(SiteExchange.contendedStatus), "it is changing the same") }
        return (error.kind == .forbidden ? 403 : error.kind == .unavailable ? 503 : 400, error.summary)
    }
}
