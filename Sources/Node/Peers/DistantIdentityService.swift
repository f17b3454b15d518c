package import Access
package import Membership
import NIOCore
import NIOPosix
import StorageWire
import Synchronization

/// OpenStack's identity service as nodes use it that it does not run on.
package final class DistantIdentityService: DistantIdentityProvider {
    private struct State {
        /// The node that has answered last.
        var place: String?
        /// Until when nobody is asked: no node has the service.
        var rests: UInt64 = 0
        /// Who waits for which answer.
        var waiting: [IdentityQuestion: [@Sendable (Bool) -> Void]] = [:]
    }

    private let map: MapService
    private let envelope: IdentityEnvelope
    private let answers = DistantAnswers()
    private let state = Mutex(State())

    /// Seconds.
    private static let rest: UInt64 = 10
    private static let patience = TimeAmount.seconds(2)
    private static let mostWaiting = 1000

    package init(map: MapService, clusterKey: Access.ClusterKey) {
        self.map = map
        envelope = IdentityEnvelope(clusterKey: clusterKey)
    }

    // MARK: What is known

    package var revision: UInt64 { answers.revision }

    package func verify(_ token: UnsafeRawBufferPointer, now: UInt64) -> Identity? {
        answers.answer(.token(Array(token)), now: now)?.identity
    }

    package func expiry(of token: [UInt8]) -> UInt64 { answers.expiry(of: .token(token)) }

    package func signer(_ accessKey: [UInt8], now: UInt64) -> (identity: Identity, secret: [UInt8])? {
        let answer = answers.answer(.accessKey(accessKey), now: now)
        return answer.flatMap { answer in answer.identity.map { ($0, answer.secret) } }
    }

    package func acceptsNames(in account: [UInt8], now: UInt64) -> Bool {
        answers.answer(.namesInAccount(account), now: now)?.identity != nil
    }

    package func has(_ principal: IdentityPrincipal, now: UInt64) -> Bool {
        answers.answer(.principal(principal), now: now)?.identity != nil
    }

    package func knows(_ question: IdentityQuestion, now: UInt64) -> Bool {
        answers.isFresh(question, now: now) || state.withLock { now < $0.rests }
    }

    // MARK: Asking

    package func ask(_ question: IdentityQuestion, now: UInt64, then: @escaping @Sendable (Bool) -> Void) {
        enum Turn {
            case ask(String?)
            case wait
            case refuse
        }
        let turn = state.withLock { state -> Turn in
            if state.waiting[question] != nil {
                state.waiting[question]?.append(then)
                return .wait
            }
            guard state.waiting.count < Self.mostWaiting else { return .refuse }
            state.waiting[question] = [then]
            return .ask(state.place)
        }
        switch turn {
        case .wait: break
        case .refuse: then(answers.keep(question, now: now))
        case .ask(let place):
            let peers = map.peers
            // Where it was it mostly is.
            ask(question, place.flatMap { id in peers[id].map { [id: $0] } } ?? peers, now)
        }
    }

    private func ask(_ question: IdentityQuestion, _ peers: [String: MapService.Peer], _ now: UInt64) {
        guard let sealed = try? envelope.seal(question), !peers.isEmpty else { return end(question, now, peers, []) }
        let replies = Mutex<[String: Reply]>([:])
        let eventLoop = map.eventLoop
        for (id, peer) in peers {
            map.ask(peer.remote, .identity(ByteBuffer(bytes: sealed)), on: eventLoop, timeout: Self.patience) {
                [self, envelope] reply in
                let said = Reply(reply, envelope)
                let all = replies.withLock { replies in
                    replies[id] = said
                    return replies
                }
                if case .answer(let answer) = said {
                    answers.note(answer, to: question, now: now)
                    state.withLock { $0.place = id }
                }
                // The first answer counts; without one all have to be heard.
                let isFirst = said.isAnswer && all.values.filter(\.isAnswer).count == 1
                if isFirst || all.count == peers.count { end(question, now, peers, Array(all.values)) }
            }
        }
    }

    /// What a node has said.
    private enum Reply: Sendable {
        case answer(IdentityAnswer)
        /// The service is not there.
        case hasNone
        case nothing

        init(_ reply: StorageReply, _ envelope: IdentityEnvelope) {
            self =
                switch reply {
                case .identity(let sealed) where sealed.readableBytes == 0: .hasNone
                case .identity(let sealed):
                    envelope.answer(Array(sealed.readableBytesView)).map { .answer($0) } ?? .nothing
                default: .nothing
                }
        }

        var isAnswer: Bool { if case .answer = self { true } else { false } }
        var isNothing: Bool { if case .nothing = self { true } else { false } }
    }

    private func end(
        _ question: IdentityQuestion, _ now: UInt64, _ peers: [String: MapService.Peer], _ replies: [Reply]
    ) {
        let isAnswered = replies.contains(where: \.isAnswer)
        let isNowhere = !isAnswered && !replies.contains(where: \.isNothing)
        let waiting = state.withLock { state in
            if !isAnswered { state.place = nil }
            // Of one node alone that is only known for itself.
            if isNowhere, replies.count == map.peers.count { state.rests = now + Self.rest }
            return state.waiting.removeValue(forKey: question)
        }
        let isKnown = isAnswered || isNowhere || answers.keep(question, now: now)
        for then in waiting ?? [] { then(isKnown) }
    }
}
