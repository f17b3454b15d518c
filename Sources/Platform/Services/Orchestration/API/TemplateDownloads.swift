import NIOCore
import PlatformKit
import Synchronization

/// Fetches `template_url`. A download holds a request thread, so only a few run at a time.
final class TemplateDownloads: Sendable {
    private static let maxRunning = 2
    private static let timeout = Duration.seconds(30)

    private let pages: any WebPages
    private let world: World
    private let running = Atomic<Int>(0)

    init(pages: any WebPages, world: World) {
        self.pages = pages
        self.world = world
    }

    func text(at url: String) throws -> String {
        guard pages.isAddress(url) else { throw Fault.invalid("template_url must be an http or https URL.") }
        defer { running.subtract(1, ordering: .relaxed) }
        guard running.add(1, ordering: .relaxed).newValue <= Self.maxRunning else {
            throw Fault(503, "Too many templates are being downloaded. Try again later.")
        }
        let deadline = world.now + Self.timeout.microseconds
        let bytes = try at("template_url") {
            try pages.read(url, token: nil) { next in
                var bytes: [UInt8] = []
                while let piece = try next() {
                    bytes += piece.readableBytesView
                    guard bytes.count <= Limits.documentBytes else {
                        throw Fault.invalid("A template has at most \(Limits.documentBytes >> 10) KiB.")
                    }
                    guard world.now < deadline else { throw Fault.invalid("The download took too long.") }
                }
                return bytes
            }
        }
        guard !bytes.contains(0), let text = String(validating: bytes, as: UTF8.self) else {
            throw Fault.invalid("template_url: The template is not UTF-8 text.")
        }
        return text
    }
}
