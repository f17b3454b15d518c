import Daemon
import DeviceLog
import NIOCore
import StorageWire

extension ObjectServer {
    func readRange(_ read: ReadRange, call: ServerCall) {
        guard let log = device(read.address.device, call: call) else { return }
        shares.admitRead(bytes: read.totalLength, on: call.eventLoop) { [self] in
            read.further.isEmpty ? send(read, from: log, call: call) : ScatteredRead(read, from: log).respond(to: call)
        }
    }

    private func send(_ read: ReadRange, from log: DeviceLog, call: ServerCall) {
        do throws(DeviceLogError) {
            let state = try Self.state(for: read, in: log, mayBlock: false)
            if read.length >= OpenBody.shortestUncopied, case .live(let object) = state,
                case .blob(let reader) = object.body,
                let outlet = call.outlet(for: Self.response(to: read, state, body: ByteBuffer())),
                reader.send(offset: read.offset, length: read.length, to: outlet)
            {
                return
            }
            call.reply(try Self.response(to: read, state, mayBlock: false))
        } catch .wouldBlock {
            log.reply(to: call, as: DiskWork(reading: read.length)) {
                try Self.response(to: read, Self.state(for: read, in: log, mayBlock: true), mayBlock: true)
            }
        } catch {
            call.reply(.failed(StorageFailure(error)))
        }
    }

    /// An object that lacks the range counts as absent.
    private static func state(for read: ReadRange, in log: DeviceLog, mayBlock: Bool) throws(DeviceLogError)
        -> ObjectState
    {
        let key = ObjectKey(policy: read.address.policy, hash: read.address.hash)
        guard case .live(let object) = try log.object(key, body: .inline, mayBlock: mayBlock), read.length > 0,
            read.offset >= 0, read.offset <= object.bodyLength - Int64(read.length)
        else { return .absent }
        return .live(object)
    }

    private static func response(to read: ReadRange, _ state: ObjectState, mayBlock: Bool) throws(DeviceLogError)
        -> StorageReply
    {
        guard case .live(let object) = state else { return .absent }
        let bytes = try object.bytes(at: read.offset, length: read.length, mayBlock: mayBlock)
        return response(to: read, state, body: bytes)
    }

    private static func response(to read: ReadRange, _ state: ObjectState, body: ByteBuffer?) -> StorageReply {
        guard case .live(let object) = state, let body else { return .absent }
        return .object(
            ObjectReply(
                timestamp: Timestamp(rawValue: object.timestamp),
                dataTimestamp: Timestamp(rawValue: object.dataTimestamp), head: ByteBuffer(),
                bodyLength: Int64(read.length), body: body))
    }
}
