import Daemon
import HTTPServer
import NIOCore
import PlatformKit
import Proxy
import StorageWire

/// Sends a part of an object on the event loop of the client's connection, from the page cache where it can.
final class DirectDownload: CachedBytesOutlet, @unchecked Sendable {
    // Unchecked: it is bound to that event loop, and `sent` does not change after the gate has ended.

    private let output: ResponseOutput
    private let gate = Gate(isOpen: false)
    private var object: OpenRecord?
    private var transfer: (any BodyStream)?
    private var sent: Int64 = 0
    /// A device may still offer a piece after this, which the caller has begun to send in another way.
    private var isOver = false

    private init(to output: ResponseOutput) { self.output = output }

    /// Blocks. Returns the bytes that were sent, which are fewer than the range after a failure.
    static func send(
        _ name: String, _ range: Range<Int64>, in container: String, policy: UInt8, to output: ResponseOutput,
        on loop: NIOLoopBound<ProxyLoop>
    ) -> Int64 {
        let (download, eventLoop) = (DirectDownload(to: output), output.exchange.eventLoop)
        eventLoop.execute {
            loop.value.spawn {
                let objects = OwnObjects(loop.value, container: container, policy: policy)
                download.begin(range, of: try? await objects.open(name))
            }
        }
        try? download.gate.waitForEnd()
        // Not in `end`, which the transfer itself may be calling.
        eventLoop.execute { download.close() }
        return download.sent
    }

    private func begin(_ range: Range<Int64>, of object: OpenRecord?) {
        self.object = object
        guard let object, object.reply.body == nil, !output.isGone else { return end() }
        transfer = object.stream(
            range, outlet: self, onChunk: { [self] in write($0) }, onEnd: { [self] _ in end() })
        output.onChange = { [self] isWritable in
            guard !output.isGone else { return end() }
            if isWritable { transfer?.resume() } else { transfer?.pause() }
        }
        transfer?.resume()
    }

    private func write(_ bytes: ByteBuffer) {
        sent += Int64(bytes.readableBytes)
        output.exchange.write(bytes)
        if !output.exchange.isWritable { transfer?.pause() }
    }

    func prepareToSend() -> Bool { !isOver && output.exchange.prepareToSend() }

    func send(_ bytes: CachedBytes) {
        sent += Int64(bytes.bytes.count)
        output.exchange.send(bytes)
    }

    private func end() {
        isOver = true
        output.onChange = nil
        transfer?.cancel()
        gate.end()
    }

    private func close() {
        transfer = nil
        object.take()?.close()
    }
}
