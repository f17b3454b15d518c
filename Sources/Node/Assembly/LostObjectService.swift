import Daemon
import DeviceLog
import Diagnostics
import Faults
import NIOCore
import ObjectServer
import RemoteCalls
import Ring
import Storage
import StorageWire

/// A node's side of `LossHealth`.
enum LostObjectService {
    private static func fault(_ error: any Error) -> any Error {
        Fault.conflict((error as? StorageFailure)?.detail ?? "\(error)")
    }

    static func serve(on calls: CallTable, storage: StorageAssembly, hasher: PathHasher, group: any EventLoopGroup) {
        calls.serveLater(LossHealth.survey) { [weak storage] _, respond in
            guard let survey = storage?.handler.lostObjects() else { return respond(.failure(Fault.ending)) }
            survey.map { lost in
                let unique = Dictionary(lost.map { ($0.hash, $0.name) }) { $0 ?? $1 }
                return unique.sorted { $0.key < $1.key }.prefix(LossHealth.maxObjects)
                    .map { LossHealth.Object($0.key, name: $0.value) }
            }.whenComplete(respond)
        }
        calls.serveLater(LossHealth.discard) { [weak storage] device, respond in
            guard let lost = storage?.handler.discardLostObjects(on: UInt16(truncatingIfNeeded: device)) else {
                return respond(.failure(Fault.ending))
            }
            lost.map { $0.map { LossHealth.Object($0.hash, name: $0.name) } }.whenComplete {
                respond($0.mapError(fault))
            }
        }
        calls.serveLater(LossHealth.accept) { [weak storage] device, respond in
            guard let log = storage?.logs[UInt16(truncatingIfNeeded: device)] else {
                return respond(.failure(Fault.ending))
            }
            log.workers.run(on: group.next(), inBackground: false) {
                try log.lostRecords.accept(on: log)
                return Nothing()
            }.whenComplete { respond($0.mapError(fault)) }
        }
        calls.serveLater(LossHealth.names) { [weak storage] objects, respond in
            let (hashes, eventLoop) = (Set(objects.compactMap(\.hash)), group.next())
            let deadline = ContinuousClock.now + LossHealth.searchTime
            let searches = (storage?.logs ?? [:]).values.map { log in
                log.workers.run(on: eventLoop, inBackground: false) {
                    try LostObjectNames.search(log, for: hashes, by: hasher) { ContinuousClock.now > deadline }
                }.recover { _ in [:] }
            }
            EventLoopFuture.whenAllSucceed(searches, on: eventLoop)
                .map { $0.joined().map { LossHealth.Object($0.key, name: $0.value) } }.whenComplete(respond)
        }
    }
}
