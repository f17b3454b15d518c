import Access
import NIOCore
import StorageWire

/// Finds and opens the segments of one `SegmentStream`.
struct SegmentOpener {
    /// Why a segment cannot be sent.
    struct Failure: Error {
        /// For the log.
        let reason: String
        /// Whether it could not be read just now, as opposed to being missing or changed.
        var isTemporary = false
    }

    let loop: ProxyLoop
    /// The account that the segments are in.
    let account: [UInt8]
    /// Ends the reads that are under way.
    let interruption = Interruption()

    /// Opens a segment with its body, if it is the object that the manifest means.
    func open(_ segment: SegmentObject, _ locator: ObjectLocator) async throws(Failure) -> OpenRecord {
        var isTemporary = false
        do throws(OperationError) {
            let found = try await read(segment, locator)
            if segment.isMet(by: found.head) { return found }
        } catch {
            // No client can delete a part by its name, so its loss is the store's fault.
            let isLostPart = error.kind == .notFound && segment.object.starts(with: UploadName.parts)
            isTemporary = error.kind == .unavailable || isLostPart
        }
        throw Failure(reason: "\(segment.label) is not there as it was", isTemporary: isTemporary)
    }

    /// Reads a segment that is a manifest itself, and returns how its own segments are located.
    func openManifest(_ segment: SegmentObject, _ locator: ObjectLocator) async throws(Failure) -> (
        segments: StaticSegments, locator: ObjectLocator
    ) {
        let reason = "the manifest \(segment.label) is not there as it was"
        let found: OpenRecord
        do { found = try await read(segment, locator) } catch {
            throw Failure(reason: reason, isTemporary: error.kind == .unavailable)
        }
        guard segment.isMet(by: found.head) else { throw Failure(reason: reason) }
        guard let text = await found.readAll() else {
            throw Failure(reason: reason, isTemporary: true)
        }
        let place = found.target
        let nested = locator.renaming(for: found.head).includingParts(of: found.head.upload, at: place)
            .preferringCopies(found.head.segmentCopies, at: place, loop)
        return (StaticSegments(Array(text.readableBytesView)), nested)
    }

    private func read(_ segment: SegmentObject, _ locator: ObjectLocator) async throws(OperationError)
        -> OpenRecord
    {
        var read = LinkedRead(loop, locator, wantsBody: true, client: interruption)
        return try await read.open(segment.name(in: account))
    }
}

/// The segments of a manifest that is a segment itself. It is read when its turn comes.
final class NestedSegments: SegmentSource {
    /// Finds the manifest at first, and its segments once it is loaded.
    private(set) var locator: ObjectLocator
    private let manifest: SegmentObject
    private let opener: SegmentOpener
    private var segments: StaticSegments?
    private var failure: SegmentOpener.Failure?

    init(_ manifest: SegmentObject, _ opener: SegmentOpener, _ locator: ObjectLocator) {
        self.manifest = manifest
        self.opener = opener
        self.locator = locator
    }

    func next() -> SegmentStep {
        if let failure { return .failed(failure.reason, isTemporary: failure.isTemporary) }
        return segments?.next() ?? .wait
    }

    func load() async {
        do {
            let opened = try await opener.openManifest(manifest, locator)
            segments = opened.segments
            locator = opened.locator
        } catch {
            failure = error
        }
    }
}

extension SegmentObject {
    /// Its path, for the log.
    var label: String { String(decoding: path, as: UTF8.self) }
}
