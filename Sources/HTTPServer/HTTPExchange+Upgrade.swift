package import NIOCore

extension HTTPConnection: RemovableChannelHandler {}

extension HTTPExchange {
    /// Ends HTTP on this connection without a response, and hands it to another protocol; `nil` if the client is gone.
    ///
    /// The listener no longer counts, times out or drains the channel, and its `autoRead` is off. Not to be called
    /// from within `HTTPApplication.accept`.
    package func takeOverConnection() -> (any Channel)? {
        eventLoop.assertInEventLoop()
        guard let connection, !connection.isInputClosed, let context = connection.context else { return nil }
        let channel = context.channel
        connection.endRequest(.closed)
        channel.pipeline.syncOperations.removeHandler(context: context, promise: nil)
        return channel
    }
}
