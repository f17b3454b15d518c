internal import DeviceLog
internal import NIOCore
internal import StorageWire

extension ProcessorShare {
    /// Tells the budget of a request that a client may be waiting for.
    func note(_ request: StorageRequest, on eventLoop: any EventLoop) {
        switch request {
        case .readObject(let read) where read.isRepair: return
        case .deleteObject(let deletion) where deletion.isPatient: return
        case .putObject, .readObject, .readRange, .deleteObject, .updateObject, .listTable: noteRequest(on: eventLoop)
        // The repair of a read asks for one object.
        case .replication(.fetch(let fetch)) where fetch.hashes.count == 1: noteAwaitedRepair()
        default: return
        }
    }
}
