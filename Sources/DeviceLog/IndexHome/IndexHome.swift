internal import Glibc
internal import Logging
internal import Synchronization

/// Decides where an open device keeps its index, in its own directory or in an `ExternalIndex`, and moves it there.
///
/// An index in the device's directory always counts. One elsewhere counts only if the device's `IndexTie` vouches for
/// it and it fits the log. If neither counts, recovery finds an empty index and rebuilds it.
package final class IndexHome: Sendable {
    private let device: DeviceDirectory
    private let configuration: Configuration
    private let logger: Logger
    let blockCache: BlockMemory
    /// Nil while the index is in the device's directory.
    private let inUse = Mutex<ExternalIndex?>(nil)

    init(_ device: DeviceDirectory, _ configuration: Configuration, _ logger: Logger) {
        self.device = device
        self.configuration = configuration
        self.logger = logger
        blockCache = BlockMemory(limit: configuration.indexMemory)
    }

    /// Whether the index is on the device although it was asked to be elsewhere, or is about to return there.
    package var isMisplaced: Bool { configuration.externalIndex?.failure != nil }

    /// Whether the other disk has failed under the index. Opening the device again brings the index back to it.
    package var needsReopening: Bool { inUse.withLock { $0 }?.failure != nil }

    private var local: IndexFolder { IndexFolder(path: device.index, fileSystem: device.fileSystem) }

    private func folder(_ directory: String) -> IndexFolder {
        IndexFolder(path: "\(directory)/index", fileSystem: configuration.externalFileSystem)
    }

    // MARK: Opening

    /// Opens the index and passes it to `recover`. If the other disk fails meanwhile, does so again on the device.
    ///
    /// - Parameter watch: of the device's own disk.
    func open(
        watch: DiskWatch, recover: (any IndexStore) throws(DeviceLogError) -> DeviceLog
    ) throws(DeviceLogError) -> DeviceLog {
        let index = try place()
        do {
            return try recover(index)
        } catch {
            guard inUse.withLock({ $0 }) != nil, watch.takeSample().errors == 0 else { throw error }
            note(error)
            guard needsReopening else { throw error }
            try? index.close(erasing: error == .corrupt)
            return try recover(try place())
        }
    }

    private func place() throws(DeviceLogError) -> RunIndex {
        inUse.withLock { $0 = nil }
        let tie = try IndexTie(in: device)
        guard tie != nil || configuration.externalIndex != nil else { return try openIndex(in: local) }
        let tied = tie.flatMap { $0.isHeld(on: configuration.externalFileSystem) ? $0.directory : nil }
        let log = try LogOutline(device, configuration)
        var source: IndexFolder?
        if try local.hasManifest() {
            source = local
        } else if let tie {
            let state = tied.flatMap { folder($0).manifest?.state }
            try log.requireSegments(for: state, tie: tie)
            if let tied, let state, try log.continues(state) { source = folder(tied) }
        }
        if let wanted = configuration.externalIndex, let (index, token) = moveOut(source, to: wanted) {
            try IndexTie(directory: wanted.directory, token: token, hadSegments: !log.isEmpty).write(to: device)
            try local.clear()
            // If it is the same directory, by whatever path, it has the new token now.
            if let tie, tie.isHeld(on: configuration.externalFileSystem) {
                ExternalIndex.remove(tie.directory, on: configuration.externalFileSystem)
            }
            inUse.withLock { $0 = wanted }
            return index
        }
        if let source, source.path != local.path {
            do { try copy(source, to: local) } catch {
                logger.warning("Failed to copy the index back to its device", metadata: ["error": "\(error)"])
            }
        }
        // Before the log changes without the other index.
        try IndexTie.remove(from: device)
        if let tied { ExternalIndex.remove(tied, on: configuration.externalFileSystem) }
        return try openIndex(in: local)
    }

    /// Opens the index on the other disk under a new token. Nil if that disk cannot be used.
    private func moveOut(_ source: IndexFolder?, to wanted: ExternalIndex) -> (RunIndex, String)? {
        guard wanted.failure == nil else { return nil }
        let target = folder(wanted.directory)
        let isThere = source?.path == target.path
        do throws(DeviceLogError) {
            try wanted.create(target)
            if !isThere {
                try target.clear()
                let space = SpaceGauge(
                    directory: target.path, fileSystem: target.fileSystem, reserve: configuration.reserve)
                guard space.room() > source?.size ?? 0 else { throw .full }
                if let source { try copy(source, to: target) }
            }
            let token = try wanted.renewToken(on: target.fileSystem)
            return (try openIndex(in: target), token)
        } catch {
            fail(wanted, error)
            if !isThere { ExternalIndex.remove(wanted.directory, on: target.fileSystem) }
            return nil
        }
    }

    private func copy(_ source: IndexFolder, to target: IndexFolder) throws(DeviceLogError) {
        logger.notice("Moving an index", metadata: ["from": "\(source.path)", "to": "\(target.path)"])
        try source.copy(to: target)
    }

    /// A damaged index is removed: the log has everything.
    private func openIndex(in folder: IndexFolder) throws(DeviceLogError) -> RunIndex {
        func open() throws(DeviceLogError) -> RunIndex {
            try RunIndex(
                directory: folder.path, fileSystem: folder.fileSystem,
                policy: MergePolicy(smallest: configuration.indexRunSize), reserve: configuration.reserve,
                memory: blockCache)
        }
        do {
            return try open()
        } catch {
            switch error {
            case .corrupt: logger.error("The index is damaged and is rebuilt from the log")
            case .unknownFormat(let reason):
                logger.notice("The index is rebuilt from the log", metadata: ["reason": "\(reason)"])
            // A full disk, say, is no damage.
            case .wouldBlock, .quarantined, .full, .busy, .tooLarge, .io, .refused, .inUse, .unresponsive, .closed:
                throw error
            }
            do { try RunIndex.destroy(folder.path, folder.fileSystem) } catch { throw DeviceLogError(error) }
            return try open()
        }
    }

    // MARK: Failures of the other disk

    /// Notices a disk that has gone while nothing is written to it. Blocks.
    func probe() {
        guard let external = inUse.withLock({ $0 }), external.failure == nil else { return }
        do { try external.readToken(on: configuration.externalFileSystem) } catch { note(DeviceLogError(error)) }
    }

    /// Takes note of an error of the index. Only those that a disk can cause count against it.
    func note(_ error: DeviceLogError) {
        guard let external = inUse.withLock({ $0 }) else { return }
        switch error {
        case .io(let code): if ![EMFILE, ENFILE, ENOMEM].contains(code) { fail(external, error) }
        case .full, .corrupt: fail(external, error)
        case .wouldBlock, .quarantined, .busy, .tooLarge, .refused, .unknownFormat, .inUse, .unresponsive, .closed:
            break
        }
    }

    private func fail(_ external: ExternalIndex, _ error: DeviceLogError) {
        let reason = if case .io(let code) = error { String(cString: strerror(code)) } else { "\(error)" }
        external.fail(reason, logger: logger)
    }
}
