import NIOCore

/// A call from an event loop that has no link of its own to the peer, through that of another loop.
final class HandedOverCall: StorageCall, CallReceiver, @unchecked Sendable {
    // Unchecked: `receiver` is used on `home` only, and `call` on the link's loop only.
    private let home: any EventLoop
    private let link: RemoteLink
    private let mayContinue: Bool
    private var receiver: (any CallReceiver)?
    private var call: (any StorageCall)?

    init(
        _ request: StorageRequest, deadline: NIODeadline, on home: any EventLoop, through link: RemoteLink,
        receiver: any CallReceiver, tag: Int
    ) {
        self.home = home
        self.link = link
        self.receiver = receiver
        mayContinue = request.mayContinue
        link.eventLoop.execute { [self] in call = link.call(request, deadline: deadline, receiver: self, tag: tag) }
    }

    func received(_ reply: StorageReply, tag: Int) {
        // The call refers to its receiver.
        if !mayContinue { link.eventLoop.execute { [self] in call = nil } }
        home.execute { [self] in
            let receiver = receiver
            if !mayContinue { self.receiver = nil }
            receiver?.received(reply, tag: tag)
        }
    }

    func send(_ request: StorageRequest) { link.eventLoop.execute { [self] in call?.send(request) } }

    func end() {
        guard receiver.take() != nil else { return }
        link.eventLoop.execute { [self] in call.take()?.end() }
    }
}
